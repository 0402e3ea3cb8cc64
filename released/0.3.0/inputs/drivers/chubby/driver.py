"""Connects the lock service to Counterpoint. Usage: python3 driver.py [BUG...]"""

import json
import sys
import traceback

from lockservice.client import Client
from lockservice.host import Host
from lockservice.master import Master
from lockservice.replica import Replica
from lockservice.resource import Resource

ROLES = {"client": Client, "master": Master, "resource": Resource, "replica": Replica}

BUGS = [
    "epoch-not-checked",
    "event-before-write",
    "invalidation-not-awaited",
    "late-fill",
    "lease-from-receipt",
    "lease-not-checked",
    "no-lock-delay",
    "no-sequencer-check",
    "promise-forgotten",
    "resource-forgets-sequencer",
    "sequencer-not-persisted",
]


class Driver:
    def __init__(self, bugs):
        self.bugs = bugs
        self.host = None
        self.node = None

    def handle(self, command):
        """Passes one input to the node, and returns the reply."""
        match command:
            case {"do": "start", "node": node, "nodes": nodes, "config": config}:
                self.host = Host(node, nodes, config, self.bugs)
                self.node = ROLES[config["role"]](self.host)
            case {"do": "restart"}:
                self.node = type(self.node)(self.host)
            case {"do": "receive", "from": sender, "message": {"kind": kind, **fields}}:
                getattr(self.node, f"on_{kind}")(sender, **fields)
            case {"do": "timer", "name": "tick"}:
                self.host.now += 1
                if hasattr(self.node, "tick"):
                    self.node.tick()
            case {"do": "timer", "name": "campaign"}:
                self.node.start_campaign()
            case {"do": "request", "f": "read", "id": request}:
                self.node.read(request)
            case {"do": "request", "f": "write", "id": request, "value": value}:
                self.node.write(request, value)
            case {"do": "request", "f": "acquire" | "release" | "use" as f}:
                getattr(self.node, f)()
            case _:
                raise ValueError(f"unknown command {command}")
        sent, self.host.sent = self.host.sent, []
        answers, self.host.answers = self.host.answers, []
        return {
            "state": self.state(),
            "sent": sent,
            "answers": answers,
            "timers": self.timers(),
            "key": self.key(),
        }

    def state(self):
        match self.node:
            case Client() as client:
                return {
                    "holdsLock": client.holds_lock(),
                    "notified": client.notified,
                    "hasLease": client.has_lease(),
                    "cache": client.cache,
                }
            case Master() as master:
                return {
                    "holder": master.holder(),
                    "sessions": sorted(master.sessions),
                    "file": self.host.disk["file"],
                }
            case Resource() as resource:
                return {"served": resource.served}
            case Replica() as replica:
                return {
                    "isMaster": replica.is_master(),
                    "ballot": self.host.disk["ballot"],
                    "value": self.host.disk["value"],
                }

    def timers(self):
        if isinstance(self.node, Resource):
            return []
        if isinstance(self.node, Replica) and self.node.can_campaign():
            return ["tick", "campaign"]
        return ["tick"]

    def key(self):
        """Returns the clock, the disk and every field, so nothing can be left out."""
        fields = [value for name, value in vars(self.node).items() if name != "host"]
        return repr([self.host.now, self.host.disk, fields])


def main():
    bugs = set(sys.argv[1:])
    if unknown := bugs.difference(BUGS):
        sys.exit(f"unknown bug {min(unknown)}; choose from {', '.join(BUGS)}")
    driver = Driver(bugs)
    greeting = {
        "driver": 2,
        "name": "example lock service",
        "network": "unordered",
        "requests": ["acquire", "release", "use", "read", "write"],
    }
    print(json.dumps(greeting), flush=True)
    for line in sys.stdin:
        try:
            reply = driver.handle(json.loads(line))
        except Exception as error:
            traceback.print_exc()
            reply = {"failed": repr(error)}
        print(json.dumps(reply), flush=True)


if __name__ == "__main__":
    main()
