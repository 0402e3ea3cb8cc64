"""One node of a key-value store in the style of Dynamo (DeCandia et al., SOSP 2007).

The node performs no I/O. Its host calls a method for each event, and then empties
`outbox` and `completed`. Only the `Disk` survives a crash.

A version is a dictionary with a `value`, which is None in a tombstone, and either

- `time`, with last-writer-wins, or
- `dot` and `seen`, a dotted version vector: the coordinator's [actor, counter], and the
  vector clock that the writer had read.

Versions and lists of versions are never modified, so they can be shared.
"""

import bisect
import hashlib
import json
from dataclasses import dataclass, field

BUGS = (
    "buffered-writes",
    "clock-truncated",
    "clock-without-dot",
    "hint-deleted-when-sent",
    "last-message-wins",
    "name-kept-without-data",
    "no-tombstones",
    "siblings-dropped",
    "ties-unbroken",
    "tombstones-collected-early",
    "virtual-nodes-counted-twice",
)


@dataclass(frozen=True)
class Config:
    ring: list  # A sorted (token, node) pair for each virtual node.
    n: int
    r: int
    w: int
    vector_clocks: bool = False
    sloppy: bool = False
    read_repair: str = "none"  # Or "async", or "sync" to repair before answering.
    query_time: bool = False  # Whether a write first reads the newest timestamp.
    bugs: frozenset = frozenset()


@dataclass
class Disk:
    serial: int  # Differs between all disks that one node ever has.
    data: dict = field(default_factory=dict)  # key -> versions
    hints: dict = field(default_factory=dict)  # (intended node, key) -> versions
    epoch: int = 0


@dataclass
class Request:
    """A client's request at its coordinator."""

    key: str
    phase: str  # "get" waits for R nodes, and "put" for W nodes.
    write: dict | None = None  # The client's value, time and context; None in a read.
    versions: list = field(default_factory=list)
    contacted: set = field(default_factory=set)
    replied: set = field(default_factory=set)


def digest(value):
    """Returns a 32-bit hash, which also serves as a position on the ring."""
    text = json.dumps(value, sort_keys=True)
    return int.from_bytes(hashlib.sha256(text.encode()).digest()[:4], "big")


def values_of(versions):
    return [v["value"] for v in versions if v["value"] is not None]


def clock_of(versions):
    """Returns the smallest vector clock that covers all the versions."""
    clock = {}
    for version in versions:
        for actor, counter in [version["dot"], *version["seen"].items()]:
            clock[actor] = max(clock.get(actor, 0), counter)
    return clock


def descends(version, other):
    """Returns whether the writer of `version` had seen `other`."""
    actor, counter = other["dot"]
    return version != other and version["seen"].get(actor, 0) >= counter


class Node:
    def __init__(self, name, config, disk):
        self.name = name
        self.config = config
        self.disk = disk
        self.data = dict(disk.data)
        self.hints = dict(disk.hints)
        self.requests = {}  # ID -> Request
        self.suspects = set()
        self.tombstone_holders = {}  # key -> the peers known to have our tombstones
        self.outbox = []  # (recipient, message)
        self.completed = []  # (request ID, result), where None means refused

    # Clients. Request IDs must be unique, because replies can outlive a crash.

    def get(self, request_id, key):
        self._begin(request_id, Request(key, "get"))

    def put(self, request_id, key, value, time=None, context=None):
        """Writes a value, or deletes the key if the value is None."""
        write = {"value": value, "time": time, "context": context or {}}
        if self.name not in self._targets(key):
            self.completed.append((request_id, None))
        elif self.config.query_time and not self.config.vector_clocks:
            self._begin(request_id, Request(key, "get", write))
        else:
            self._replicate(request_id, key, write)

    # Placement.

    def _walk(self, key):
        """Returns the preference list: the nodes clockwise from the key."""
        ring = self.config.ring
        start = bisect.bisect_left(ring, (digest(key),))
        nodes = [node for _, node in ring[start:] + ring[:start]]
        if "virtual-nodes-counted-twice" in self.config.bugs:
            return nodes
        return list(dict.fromkeys(nodes))

    def _replicas(self, key):
        return self._walk(key)[: self.config.n]

    def _targets(self, key):
        """Maps each node that a request should use to the replica that it represents."""
        replicas = self._replicas(key)
        targets = {node: node for node in replicas if node not in self.suspects}
        if self.config.sloppy:
            excluded = self.suspects.union(replicas)
            fallbacks = [node for node in self._walk(key) if node not in excluded]
            targets.update(zip(fallbacks, [n for n in replicas if n in self.suspects]))
        return targets

    def set_suspected(self, node, suspected):
        """Handles a report of the failure detector."""
        if suspected:
            self.suspects.add(node)
        else:
            self.suspects.discard(node)
        for request_id in sorted(self.requests):
            self._advance(request_id)

    # Coordination.

    def _begin(self, request_id, request):
        self.requests[request_id] = request
        self._advance(request_id)

    def _advance(self, request_id):
        """Contacts any new targets, and ends the phase if a quorum has replied."""
        request = self.requests[request_id]
        key = request.key
        for node, replica in self._targets(key).items():
            if node in request.contacted:
                continue
            request.contacted.add(node)
            if node == self.name:
                request.replied.add(node)
                if request.phase == "get":
                    request.versions = self._merge(request.versions, self._load(key))
                else:
                    self._store(key, request.versions, replica)
            elif request.phase == "get":
                self._send(node, "get", request=request_id, key=key)
            else:
                self._send_put(node, key, request.versions, replica, request_id)

        replicas = self._replicas(key)
        votes = sum(replicas.count(node) or 1 for node in request.replied)
        if request.phase == "get" and votes >= self.config.r:
            self._end_get(request_id, request)
        elif request.phase == "put" and votes >= self.config.w:
            self._answer(request_id, request)

    def _end_get(self, request_id, request):
        key, versions, write = request.key, request.versions, request.write
        if write is not None:
            time = max([write["time"], *(v["time"] + 1 for v in versions)])
            self._replicate(request_id, key, {**write, "time": time})
        elif versions and self.config.read_repair == "sync":
            self._begin(request_id, Request(key, "put", versions=versions))
        else:
            self._answer(request_id, request)
            if versions and self.config.read_repair == "async":
                for node, replica in self._targets(key).items():
                    if node == self.name:
                        self._store(key, versions, replica)
                    else:
                        self._send_put(node, key, versions, replica)

    def _replicate(self, request_id, key, write):
        stored = self._load(key)
        # A clock covers all earlier versions of an actor, so these must travel along.
        versions = self._merge(stored, [self._create_version(stored, write)])
        self._begin(request_id, Request(key, "put", write, versions))

    def _create_version(self, stored, write):
        if not self.config.vector_clocks:
            return {"value": write["value"], "time": write["time"]}
        bugs = self.config.bugs
        # The counter comes from the stored versions, so a node that has lost or dropped
        # any must continue as a new actor.
        actor = f"{self.name}.{self.disk.serial}.{self.disk.epoch}"
        if "name-kept-without-data" in bugs:
            actor = str(self.name)
        counter = clock_of(stored).get(actor, 0) + 1
        seen = write["context"]
        if "clock-truncated" in bugs:
            seen = {actor: seen[actor]} if actor in seen else {}
        if "clock-without-dot" in bugs:
            seen = {**seen, actor: counter}
        return {"value": write["value"], "dot": [actor, counter], "seen": seen}

    def _answer(self, request_id, request):
        del self.requests[request_id]
        result = {}
        if request.write is None:
            result["values"] = values_of(request.versions)
            if self.config.vector_clocks:
                result["context"] = clock_of(request.versions)
        self.completed.append((request_id, result))

    # Storage.

    def _merge(self, ours, theirs):
        """Returns the versions of both lists that are not obsolete."""
        bugs = self.config.bugs
        if not self.config.vector_clocks:
            if "ties-unbroken" in bugs:
                return sorted(theirs + ours, key=lambda v: v["time"])[-1:]
            return sorted(ours + theirs, key=lambda v: (v["time"], str(v["value"])))[-1:]
        kept = ours
        for new in theirs:
            if new in kept or any(descends(old, new) for old in kept):
                continue
            siblings = [old for old in kept if not descends(new, old)]
            kept = [new] if "siblings-dropped" in bugs else [*siblings, new]
        return sorted(kept, key=lambda v: (v["dot"], str(v["value"])))

    def _load(self, key):
        """Returns the versions of a key, including those held for other nodes."""
        versions = self.data.get(key, [])
        for (_, hinted_key), hinted in sorted(self.hints.items()):
            if hinted_key == key:
                versions = self._merge(versions, hinted)
        return versions

    def _store(self, key, versions, replica):
        """Stores versions for a replica: as data if it is this node, else as a hint."""
        is_own = replica == self.name
        table, row = (self.data, key) if is_own else (self.hints, (replica, key))
        before = table.pop(row, [])
        after = self._merge(before, versions)
        if "last-message-wins" in self.config.bugs:
            after = versions or before
        if "no-tombstones" in self.config.bugs:
            after = [v for v in after if v["value"] is not None]
        if after:
            table[row] = after
        if is_own and after != before:
            self.tombstone_holders.pop(key, None)
        if "buffered-writes" not in self.config.bugs:
            self.flush()

    def _discard(self, table, row):
        del table[row]
        self.disk.epoch += 1
        self.flush()

    def is_dirty(self):
        return (self.data, self.hints) != (self.disk.data, self.disk.hints)

    def flush(self):
        self.disk.data, self.disk.hints = dict(self.data), dict(self.hints)

    # Hinted handoff.

    def deliverable_hints(self):
        return sorted(row for row in self.hints if row[0] not in self.suspects)

    def hand_off(self):
        for replica, key in self.deliverable_hints():
            self._send_put(replica, key, self.hints[replica, key], replica)
            if "hint-deleted-when-sent" in self.config.bugs:
                self._discard(self.hints, (replica, key))

    # Anti-entropy. A large store would send a Merkle tree instead of all the hashes.

    def synchronize(self, peer):
        self._send(peer, "hashes", hashes=self._hashes_shared_with(peer))

    def _hashes_shared_with(self, peer):
        keys = [key for key in self.data if peer in self._replicas(key)]
        return {key: digest(self.data[key]) for key in keys}

    # Garbage collection.

    def collectable_keys(self):
        """Returns the deleted keys whose tombstones have reached every replica."""
        deleted = [key for key in sorted(self.data) if not values_of(self.data[key])]
        if "tombstones-collected-early" in self.config.bugs:
            return deleted
        return [
            key
            for key in deleted
            if {self.name, *self.tombstone_holders.get(key, ())} >= {*self._replicas(key)}
        ]

    def collect(self):
        """Drops tombstones. Call it only after older messages and hints have expired."""
        for key in self.collectable_keys():
            self.tombstone_holders.pop(key, None)
            self._discard(self.data, key)

    def _note_holder(self, peer, key, versions):
        if versions == self.data.get(key) and not values_of(versions):
            self.tombstone_holders.setdefault(key, set()).add(peer)

    # Messages.

    def _send(self, recipient, kind, **fields):
        self.outbox.append((recipient, {"kind": kind, **fields}))

    def _send_put(self, node, key, versions, replica, request=None):
        self._send(node, "put", request=request, key=key, versions=versions, replica=replica)

    def receive(self, sender, message):
        fields = dict(message)
        getattr(self, f"_on_{fields.pop('kind')}")(sender, **fields)

    def _on_get(self, sender, request, key):
        self._send(sender, "got", request=request, versions=self._load(key))

    def _on_got(self, sender, request, versions):
        pending = self.requests.get(request)
        if pending is not None and pending.phase == "get":
            pending.versions = self._merge(pending.versions, versions)
            pending.replied.add(sender)
            self._advance(request)

    def _on_put(self, sender, request, key, versions, replica):
        self._store(key, versions, replica)
        self._send(sender, "stored", request=request, key=key, versions=versions, replica=replica)

    def _on_stored(self, sender, request, key, versions, replica):
        if replica == sender:
            self._note_holder(sender, key, versions)
            # A hint that has changed since it was sent must be sent again.
            if self.hints.get((sender, key)) == versions:
                self._discard(self.hints, (sender, key))
        if request in self.requests:
            self.requests[request].replied.add(sender)
            self._advance(request)

    def _on_hashes(self, sender, hashes):
        ours = self._hashes_shared_with(sender)
        for key in sorted({*ours, *hashes}):
            if ours.get(key) == hashes.get(key):
                self._note_holder(sender, key, self.data[key])
            else:
                self._send(sender, "differs", key=key, versions=self.data.get(key, []))

    def _on_differs(self, sender, key, versions):
        self._store(key, versions, self.name)
        if self.data.get(key, []) not in ([], versions):
            self._send_put(sender, key, self.data[key], sender)
