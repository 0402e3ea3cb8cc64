"""The master: sessions, one lock and one file. Its disk stands for the database."""

from dataclasses import dataclass


@dataclass
class Session:
    expires: int
    knows_epoch: bool  # Whether the client has acknowledged the last fail-over.
    keep_alive: tuple | None = None  # The blocked call: when it was sent and received.
    may_cache: bool = False
    invalidations: int = 0
    acknowledged: int = 0

    def is_invalidating(self):
        return self.acknowledged < self.invalidations


class Master:
    """Queues each call, and serves it in `_advance` once nothing blocks it.

    A restart is a fail-over. The new master starts a new epoch, gives every session a
    full lease, and serves only KeepAlives until each session has acknowledged the
    fail-over or expired.
    """

    def __init__(self, host):
        self.host = host
        disk = host.disk
        if not disk:
            disk.update(epoch=0, sessions={}, file=None)
            disk.update(holder=None, sequencer=0, abandoned=False)
        disk["epoch"] += 1
        if "sequencer-not-persisted" in host.bugs:
            disk["sequencer"] = 0
        self.sessions = {}
        self.acquires = []
        self.reads = []
        self.writes = []
        self.write_begun = False  # Whether the first write has sent its invalidations.
        self.lock_delay_ends = self._lock_delay_end() if disk["abandoned"] else None
        for client, is_open in disk["sessions"].items():
            if is_open:
                self.sessions[client] = Session(self._lease_end(), knows_epoch=False)
                host.send(client, "failover", epoch=disk["epoch"])

    def holder(self):
        holder = self.host.disk["holder"]
        return holder and holder["client"]

    def write(self, request, value):
        self.writes.append((request, value))
        self._advance()

    def tick(self):
        for client, session in list(self.sessions.items()):
            if self.host.now >= session.expires:
                self._end_session(client)
        self._advance()

    def on_open(self, client, sent_at):
        if client not in self.host.disk["sessions"]:
            self.host.disk["sessions"][client] = True
            call = (sent_at, self.host.now)
            self.sessions[client] = Session(self.host.now, True, call)
            self._advance()

    def on_keep_alive(self, client, epoch, sent_at, seen):
        if "epoch-not-checked" in self.host.bugs:
            epoch = self.host.disk["epoch"]
        if self._admit(client, epoch):
            session = self.sessions[client]
            session.knows_epoch = True
            session.keep_alive = (sent_at, self.host.now)
            if session.is_invalidating() and seen >= session.invalidations:
                session.acknowledged = session.invalidations
                session.may_cache = False
            self._advance()

    def on_acquire(self, client, epoch, call):
        if not self._admit(client, epoch):
            return
        if self.host.disk["holder"] == {"client": client, "call": call}:
            self._confirm_lock()  # The previous master's reply may have been lost.
        elif (client, call) not in self.acquires:
            self.acquires.append((client, call))
            self._advance()

    def on_release(self, client, epoch, call, sequencer):
        if self._admit(client, epoch):
            if sequencer == self.host.disk["sequencer"]:
                self.host.disk["holder"] = None
            self.host.send(client, "released", call=call)
            self._advance()

    def on_read(self, client, epoch, call):
        if self._admit(client, epoch):
            self.reads.append((client, call))
            self._advance()

    def _admit(self, client, epoch):
        """Returns whether a call is valid. If it is not, tells the client why."""
        if client not in self.sessions:
            self.host.send(client, "expired")
            return False
        if epoch != self.host.disk["epoch"]:
            self.host.send(client, "failover", epoch=self.host.disk["epoch"])
            return False
        return True

    def _advance(self):
        if all(session.knows_epoch for session in self.sessions.values()):
            self._grant_lock()
            self._apply_writes()
            self._serve_reads()
        for client, session in self.sessions.items():
            self._extend_if_due(client, session)

    # Sessions.

    def _lease_end(self):
        return self.host.now + self.host.config["lease"]

    def _extend_if_due(self, client, session):
        """Replies to a KeepAlive to deliver an invalidation or renew an old lease."""
        now, config = self.host.now, self.host.config
        remaining = session.expires - now
        is_old = remaining < config["lease"] and remaining <= 1 + 2 * config["maxDrift"]
        if session.keep_alive is None or not (is_old or session.is_invalidating()):
            return
        sent_at, received_at = session.keep_alive
        session.keep_alive = None
        session.expires = self._lease_end()
        self.host.send(
            client,
            "extended",
            epoch=self.host.disk["epoch"],
            sent_at=sent_at,
            held=now - received_at,
            duration=config["lease"],
            invalidations=session.invalidations,
        )

    def _end_session(self, client):
        del self.sessions[client]
        self.host.disk["sessions"][client] = False
        self.acquires = [entry for entry in self.acquires if entry[0] != client]
        self.reads = [entry for entry in self.reads if entry[0] != client]
        if self.holder() == client:
            self.host.disk.update(holder=None, abandoned=True)
            self.lock_delay_ends = self._lock_delay_end()

    # The lock.

    def _lock_delay_end(self):
        """Returns when all requests of a failed holder have reached the resource."""
        delay = self.host.config.get("lockDelay", 0)
        if delay == 0 or "no-lock-delay" in self.host.bugs:
            return self.host.now
        return self.host.now + delay + self.host.config["maxDrift"]

    def _grant_lock(self):
        disk = self.host.disk
        if disk["abandoned"] and self.host.now >= self.lock_delay_ends:
            disk["abandoned"] = False
            self.lock_delay_ends = None
        if self.acquires and disk["holder"] is None and not disk["abandoned"]:
            client, call = self.acquires.pop(0)
            disk["holder"] = {"client": client, "call": call}
            disk["sequencer"] += 1
            self._confirm_lock()

    def _confirm_lock(self):
        holder, sequencer = self.host.disk["holder"], self.host.disk["sequencer"]
        self.host.send(
            holder["client"], "acquired", call=holder["call"], sequencer=sequencer
        )

    # The file.

    def _apply_writes(self):
        bugs = self.host.bugs
        while self.writes:
            request, value = self.writes[0]
            if not self.write_begun:
                self.write_begun = True
                for session in self.sessions.values():
                    if session.may_cache:
                        session.invalidations += 1
                if "event-before-write" in bugs:
                    self._announce(value)
            if self._is_invalidating() and "invalidation-not-awaited" not in bugs:
                return
            self.host.disk["file"] = value
            self.writes.pop(0)
            self.write_begun = False
            self.host.answer(request)
            if "event-before-write" not in bugs:
                self._announce(value)

    def _announce(self, value):
        if self.host.config.get("events"):
            for client in self.sessions:
                self.host.send(client, "modified", value=value)

    def _is_invalidating(self):
        return any(session.is_invalidating() for session in self.sessions.values())

    def _serve_reads(self):
        # Nothing is cached during a round of invalidations, so one round is enough.
        cachable = not self._is_invalidating()
        value = self.host.disk["file"]
        for client, call in self.reads:
            self.sessions[client].may_cache |= cachable
            self.host.send(client, "content", call=call, value=value, cachable=cachable)
        self.reads.clear()
