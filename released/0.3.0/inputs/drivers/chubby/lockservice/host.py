"""The machine on which a node runs: its clock, disk and network."""


class Host:
    """Buffers a node's output. It outlives the node, which a crash destroys."""

    def __init__(self, node, nodes, config, bugs):
        self.node = node
        self.nodes = nodes
        self.config = config
        self.bugs = bugs
        self.now = 0  # The monotonic clock, in ticks.
        self.disk = {}  # Writes are synchronous.
        self.sent = []
        self.answers = []

    def send(self, to, kind, **fields):
        self.sent.append({"to": to, "message": {"kind": kind, **fields}})

    def answer(self, request, value=None, outcome="ok"):
        """Completes a request of the application."""
        self.answers.append({"id": request, "value": value, "outcome": outcome})
