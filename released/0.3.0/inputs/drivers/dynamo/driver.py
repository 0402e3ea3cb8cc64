"""Connects store.py to Counterpoint. The arguments are the bugs to switch on."""

import json
import sys
import traceback

from store import BUGS, Config, Disk, Node, digest, values_of

KEY = "cart"
GREETING = {
    "driver": 2,
    "name": "example Dynamo store",
    "network": "unordered",
    "requests": ["read", "write", "update", "delete", "sync", "suspect", "trust", "wipe"],
}


def start(line, bugs):
    config = line["config"]
    tokens = config.get("tokens", 1)
    # The tokens follow the key in the order of the nodes, so its replicas are 0 to N - 1.
    ring = [(digest(KEY) + i, i // tokens) for i in range(line["nodes"] * tokens)]
    settings = Config(
        ring,
        n=config["N"],
        r=config["R"],
        w=config["W"],
        vector_clocks=config["versions"] == "vector",
        sloppy=config.get("quorum") == "sloppy",
        read_repair=config.get("readRepair", "none"),
        query_time=config.get("stamps") == "query",
        bugs=bugs,
    )
    return Node(line["node"], settings, Disk(serial=0))


def handle(node, line, bugs):
    """Applies one input, and returns the node, which is a new one after a crash."""
    match line:
        case {"do": "start"}:
            return start(line, bugs)
        case {"do": "restart"}:
            return Node(node.name, node.config, node.disk)
        case {"do": "receive", "from": sender, "message": message}:
            node.receive(sender, message["wire"])
        case {"do": "timer", "name": "disk"}:
            node.flush()
        case {"do": "timer", "name": "handoff"}:
            node.hand_off()
        case {"do": "timer", "name": "collect"}:
            node.collect()
        case {"f": "read", "id": request_id}:
            node.get(request_id, KEY)
        case {"f": "write" | "update", "id": request_id, "value": arguments}:
            node.put(request_id, KEY, **arguments)
        case {"f": "delete", "id": request_id, "value": arguments}:
            node.put(request_id, KEY, None, **arguments)
        case {"f": "sync", "value": peer}:
            node.synchronize(peer)
        case {"f": "suspect" | "trust" as f, "value": peer}:
            node.set_suspected(peer, f == "suspect")
        case {"f": "wipe", "value": serial}:
            return Node(node.name, node.config, Disk(serial))
        case _:
            raise ValueError(f"unknown input {line}")
    return node


def describe(node):
    """Returns the reply to an input, and empties the node's output queues."""
    sent, node.outbox = node.outbox, []
    completed, node.completed = node.completed, []
    timers = {
        "disk": node.is_dirty(),
        "handoff": node.deliverable_hints(),
        "collect": node.collectable_keys(),
    }
    return {
        "state": {
            "values": values_of(node.data.get(KEY, [])),
            # Reports show the remaining fields, but no property reads them.
            "versions": node.data.get(KEY, []),
            "hints": {str(row[0]): versions for row, versions in node.hints.items()},
        },
        "sent": [{"to": to, "message": wrap(message)} for to, message in sent],
        "answers": [
            {"id": request_id, "value": result, "outcome": "fail" if result is None else "ok"}
            for request_id, result in completed
        ],
        "timers": [name for name, is_due in timers.items() if is_due],
        # Taking every attribute keeps the key complete when the store gains one.
        "key": canonical({**vars(node), "config": None}),
    }


def wrap(message):
    """Adds the fields that reports show to a message."""
    shown = {"values": values_of(message["versions"])} if "versions" in message else {}
    return {"kind": message["kind"], **shown, "wire": message}


def canonical(value):
    """Returns a text that is the same for equal values, whatever their insertion order."""
    if isinstance(value, dict):
        return "{%s}" % ",".join(sorted(f"{k}:{canonical(v)}" for k, v in value.items()))
    if isinstance(value, set):
        return repr(sorted(value))
    if isinstance(value, list):
        return "[%s]" % ",".join(map(canonical, value))
    return canonical(vars(value)) if hasattr(value, "__dict__") else repr(value)


def main():
    bugs = frozenset(sys.argv[1:])
    if unknown := bugs.difference(BUGS):
        sys.exit(f"unknown bug {min(unknown)}; the bugs are {', '.join(BUGS)}")
    print(json.dumps(GREETING), flush=True)
    node = None
    for line in sys.stdin:
        try:
            node = handle(node, json.loads(line), bugs)
            reply = describe(node)
        except Exception as error:
            traceback.print_exc()
            reply = {"failed": repr(error)}
        print(json.dumps(reply), flush=True)


if __name__ == "__main__":
    main()
