"""The client library: a session, the lock and a cache of the file."""


class Client:
    """Keeps one KeepAlive outstanding, whose reply extends the session's lease.

    The client relies on its lock and its cache only while the lease is valid. After
    that, the session is in jeopardy for the grace period, and then it is closed.
    """

    def __init__(self, host):
        self.host = host
        self.epoch = 0  # The master's epoch, or 0 until the session is open.
        self.expires = host.now
        self.closed = "opened" in host.disk  # A restart abandons the session.
        self.invalidations = 0  # The number received in this epoch.
        self.calls = {}  # The unanswered calls by number, to repeat after a fail-over.
        self.last_call = 0
        self.sequencer = None
        self.cache = {}
        self.reads = {}  # The application's requests by call number.
        self.fills = set()  # The reads that no invalidation has overtaken.
        self.notified = None
        if not self.closed:
            host.disk["opened"] = True
            host.send(host.config["master"], "open", sent_at=host.now)

    def has_lease(self):
        return not self.closed and self.host.now < self.expires

    def holds_lock(self):
        return self.sequencer is not None and self.has_lease()

    # The application's interface.

    def acquire(self):
        self._call("acquire")

    def release(self):
        self._call("release", sequencer=self.sequencer)
        self.sequencer = None

    def use(self):
        """Sends a request to the resource that the lock protects."""
        self.host.send(self.host.config["resource"], "use", sequencer=self.sequencer)

    def read(self, request):
        if self.closed:
            self.host.answer(request, outcome="fail")
        elif self.has_lease() and "file" in self.cache:
            self.host.answer(request, self.cache["file"])
        else:
            call = self._call("read")
            self.reads[call] = request
            self.fills.add(call)

    # Events.

    def tick(self):
        if self.closed or self.epoch == 0 or self.has_lease():
            return
        self._flush()
        if self.host.now >= self.expires + self.host.config["grace"]:
            self._close()

    def on_extended(self, _master, epoch, sent_at, duration, held, invalidations):
        if self.closed or epoch < self.epoch:
            return
        self.epoch = epoch
        # The master granted the lease no earlier than this, by our clock.
        granted = sent_at + held
        if "lease-from-receipt" in self.host.bugs:
            granted = self.host.now
        margin = self.host.config["maxDrift"]
        self.expires = max(self.expires, granted + duration - margin)
        if invalidations > self.invalidations:
            self.invalidations = invalidations
            self._flush()
        self._keep_alive()

    def on_failover(self, _master, epoch):
        if self.closed or epoch <= self.epoch:
            return
        self.epoch = epoch
        self.invalidations = 0
        self._flush()  # The new master does not know what we have cached.
        self._keep_alive()
        for call in self.calls:
            self._transmit(call)

    def on_expired(self, _master):
        self._close()

    def on_acquired(self, _master, call, sequencer):
        if self.calls.pop(call, None):
            self.sequencer = sequencer

    def on_released(self, _master, call):
        self.calls.pop(call, None)

    def on_content(self, _master, call, value, cachable):
        if not self.calls.pop(call, None):
            return
        is_current = call in self.fills or "late-fill" in self.host.bugs
        if cachable and is_current and self.has_lease():
            self.cache["file"] = value
        self.fills.discard(call)
        self.host.answer(self.reads.pop(call), value)

    def on_modified(self, _master, value):
        if not self.closed:
            self.notified = value

    def _keep_alive(self):
        self._send("keep_alive", sent_at=self.host.now, seen=self.invalidations)

    def _call(self, kind, **arguments):
        self.last_call += 1
        if not self.closed:
            self.calls[self.last_call] = (kind, arguments)
            self._transmit(self.last_call)
        return self.last_call

    def _transmit(self, call):
        kind, arguments = self.calls[call]
        self._send(kind, call=call, **arguments)

    def _send(self, kind, **fields):
        self.host.send(self.host.config["master"], kind, epoch=self.epoch, **fields)

    def _flush(self):
        self.cache.clear()
        self.fills.clear()

    def _close(self):
        self.closed = True
        self.sequencer = None
        self._flush()
        for request in self.reads.values():
            self.host.answer(request, outcome="fail")
        self.reads.clear()
        self.calls.clear()
