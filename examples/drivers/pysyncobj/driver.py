"""A Counterpoint driver for one node of PySyncObj.

The library runs unmodified. The driver replaces its clock, sockets and journal file,
so that a node is a function of the lines on stdin.
"""

import json
import sys
from types import SimpleNamespace

from pysyncobj import FAIL_REASON, SyncObj, SyncObjConf, pickle, replicated, syncobj
from pysyncobj.journal import MemoryJournal
from pysyncobj.node import Node
from pysyncobj.transport import Transport
from pysyncobj.version import VERSION

ROLES = ["follower", "candidate", "leader"]

# Guides recognize messages by these standard names.
KINDS = {
    "request_vote": "requestVote",
    "response_vote": "requestVoteResult",
    "append_entries": "appendEntries",
    "next_node_idx": "appendEntriesResult",
}

# The clock is frozen at 0. A timer fires when its deadline is moved into the past.
DEADLINES = {"election": "raftElectionDeadline", "heartbeat": "newAppendEntriesTime"}
syncobj.monotonicTime = lambda: 0
syncobj.createPoller = lambda _type: SimpleNamespace(poll=lambda _timeout: None)


class Register(SyncObj):
    """The replicated state machine."""

    @replicated
    def write(self, value):
        self.value = value


class Network(Transport):
    """A transport that collects outgoing messages instead of sending them."""

    def __init__(self, peers):
        super().__init__(None, None, peers)
        self.sent = []

    def send(self, node, wire):
        message = {"kind": KINDS.get(wire["type"], wire["type"]), "wire": dict(wire)}
        if "term" in wire:
            message["term"] = wire["term"]
        if "success" in wire:
            message["ok"] = wire["success"]
        if "entries" in wire:
            message["entries"] = len(wire["entries"])
            message["wire"]["entries"] = [
                (command.hex(), index, term) for command, index, term in wire["entries"]
            ]
        self.sent.append({"to": node.id, "message": message})
        return True

    def deliver(self, sender, wire):
        if "entries" in wire:
            wire["entries"] = [
                (bytes.fromhex(command), index, term)
                for command, index, term in wire["entries"]
            ]
        self._onMessageReceived(Node(sender), wire)


class Server:
    """One node. Only its journal survives a restart, as a journal file would."""

    def __init__(self, number, count):
        self.me = Node(number)
        self.peers = [Node(other) for other in range(count) if other != number]
        self.journal = MemoryJournal()
        self.answers = []
        self.boot()

    def boot(self):
        syncobj.createJournal = lambda _file: self.journal
        self.network = Network(self.peers)
        self.raft = Register(
            self.me,
            self.peers,
            SyncObjConf(autoTick=False),
            nodeClass=Node,
            transport=self.network,
        )
        for peer in self.peers:
            self.network._onNodeConnected(peer)

    def handle(self, line):
        """Applies one input, and returns the reply."""
        self.network.sent, self.answers = [], []
        if line["do"] == "restart":
            self.boot()
        elif line["do"] == "timer":
            setattr(self.raft, "_SyncObj__" + DEADLINES[line["name"]], -1)
        elif line["do"] == "receive":
            self.network.deliver(line["from"], line["message"]["wire"])
        elif line["do"] == "request":
            self.write(line["id"], line["value"])
        self.raft.doTick()

        state = self.state()
        return {
            "state": state,
            "sent": self.network.sent,
            "answers": self.answers,
            "timers": ["heartbeat" if state["role"] == "leader" else "election"],
            "key": self.key(),
        }

    def write(self, request, value):
        def answer(_result, error):
            # After an error, the entry may still be committed.
            outcome = "ok" if error == FAIL_REASON.SUCCESS else "info"
            self.answers.append({"id": request, "outcome": outcome})

        self.raft.write(value, callback=answer)

    def state(self):
        """Returns the fields that the properties read.

        Every journal begins with a placeholder, so indexes are reported one lower.
        """
        state = {
            "role": ROLES[self.private("raftState")],
            "term": self.private("raftCurrentTerm"),
            "vote": self.private("votedForNodeId"),
            "log": [[term, value_of(command)] for command, _, term in self.journal[1:]],
            "committed": self.private("raftCommitIndex") - 1,
        }
        if state["role"] == "leader":
            matched = self.private("raftMatchIndex")
            upcoming = self.private("raftNextIndex")
            state["match"] = [max(0, matched[peer] - 1) for peer in self.peers]
            state["next"] = [upcoming[peer] - 1 for peer in self.peers]
        return state

    def key(self):
        """Returns everything that affects the node's behaviour and is not in state()."""
        leader = self.private("raftLeader")
        return [
            self.private("votesCount"),
            leader and leader.id,
            self.private("raftLastApplied"),
            sorted(self.private("commandsWaitingCommit")),
        ]

    def private(self, name):
        return getattr(self.raft, "_SyncObj__" + name)


def value_of(command):
    """Returns the value that a log entry writes, or None for a new leader's no-op."""
    payload = command[1:]  # The first byte is the type of the command.
    if not payload:
        return None
    _method, (value,) = pickle.loads(payload)[:2]
    return value


def reply(value):
    print(json.dumps(value), flush=True)


def main():
    name = f"PySyncObj {VERSION}"
    reply({"driver": 1, "name": name, "network": "fifo", "requests": ["write"]})
    server = None
    for text in sys.stdin:
        line = json.loads(text)
        try:
            if line["do"] == "start":
                server = Server(line["node"], line["nodes"])
            reply(server.handle(line))
        except Exception as error:
            reply({"failed": repr(error)})


if __name__ == "__main__":
    main()
