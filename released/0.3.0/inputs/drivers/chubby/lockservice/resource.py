"""A server that the lock protects. It knows nothing about sessions or time."""


class Resource:
    def __init__(self, host):
        self.host = host
        if not host.disk or "resource-forgets-sequencer" in host.bugs:
            host.disk["newest"] = 0  # The highest sequencer so far.
        self.served = []

    def on_use(self, client, sequencer):
        checks = self.host.config["checksSequencers"]
        if "no-sequencer-check" in self.host.bugs:
            checks = False
        if checks and sequencer < self.host.disk["newest"]:
            return
        self.host.disk["newest"] = max(self.host.disk["newest"], sequencer)
        self.served.append(client)
