"""A replica of the cell: Paxos for one value, with a master lease for local reads."""

from dataclasses import dataclass


@dataclass
class Campaign:
    started: int
    votes: dict  # Each voter's accepted version and value.


@dataclass
class Proposal:
    version: list
    value: object
    request: int | None  # None if a new master proposes the value that it recovered.
    acceptors: set


class Replica:
    """A vote is also a promise not to vote for another candidate for one lease.

    A ballot is `[round, node]`, and a version is `[ballot, sequence number]`.
    """

    def __init__(self, host):
        self.host = host
        self.voted_for = None
        self.vote_expires = 0
        if not host.disk:
            host.disk.update(ballot=[0, 0], version=[[0, 0], 0], value=None)
        elif "promise-forgotten" not in host.bugs:
            # Promises are not on disk, so wait until any of them has expired.
            self.vote_expires = host.now + host.config["lease"]
        self.campaign = None
        self.proposal = None
        self._step_down()

    def is_master(self):
        return self.elected and self.host.now < self.lease_expires

    def can_campaign(self):
        return self._can_vote_for(self.host.node)

    def start_campaign(self):
        """Starts an election, or renews the lease of an elected replica."""
        ballot = self.host.disk["ballot"]
        if not self.elected:
            ballot = [ballot[0] + 1, self.host.node]
            self._observe(ballot)
        self.campaign = Campaign(self.host.now, {})
        self._broadcast("ask", ballot=ballot, started=self.host.now)

    def read(self, request):
        may_read = self.is_master()
        if "lease-not-checked" in self.host.bugs:
            may_read = self.elected
        if may_read and self.recovered:
            self.host.answer(request, self.committed)
        else:
            self.host.answer(request, outcome="fail")

    def write(self, request, value):
        if self.is_master() and self.proposal is None:
            self._propose(value, request)
        else:
            self.host.answer(request, outcome="fail")

    # The voter and acceptor.

    def on_ask(self, candidate, ballot, started):
        if not self._can_vote_for(candidate) or not self._observe(ballot):
            return
        self.voted_for = candidate
        self.vote_expires = self.host.now + self.host.config["lease"]
        accepted = [self.host.disk["version"], self.host.disk["value"]]
        self._send(candidate, "vote", ballot=ballot, started=started, accepted=accepted)

    def on_accept(self, master, version, value):
        if not self._observe(version[0]):
            return
        if version > self.host.disk["version"]:
            self.host.disk.update(version=version, value=value)
        self._send(master, "accepted", version=version)

    def _can_vote_for(self, candidate):
        return candidate == self.voted_for or self.host.now >= self.vote_expires

    def _observe(self, ballot):
        """Adopts a higher ballot. Returns whether `ballot` is now the current one."""
        if ballot > self.host.disk["ballot"]:
            self.host.disk["ballot"] = ballot
            self._step_down()
        return ballot == self.host.disk["ballot"]

    # The candidate and master.

    def on_vote(self, voter, ballot, started, accepted):
        campaign, config = self.campaign, self.host.config
        if not campaign or campaign.started != started:
            return
        if ballot != self.host.disk["ballot"]:
            return
        campaign.votes[voter] = accepted
        if not self._is_majority(campaign.votes):
            return
        self.campaign = None
        # Every voter's promise began after we asked for it.
        if "lease-from-receipt" in self.host.bugs:
            started = self.host.now
        self.lease_expires = started + config["lease"] - config["maxDrift"]
        if not self.elected:
            self.elected = True
            self._recover(campaign.votes.values())

    def on_accepted(self, acceptor, version):
        proposal = self.proposal
        if not proposal or proposal.version != version:
            return
        proposal.acceptors.add(acceptor)
        if self._is_majority(proposal.acceptors):
            self.proposal = None
            self.recovered, self.committed = True, proposal.value
            if proposal.request is not None:
                self.host.answer(proposal.request)

    def _recover(self, votes):
        """Commits the newest value of the voters, unless all of them have it."""
        newest, value = max(votes, key=lambda accepted: accepted[0])
        if all(version == newest for version, _ in votes):
            self.recovered, self.committed = True, value
        else:
            self._propose(value, None)

    def _propose(self, value, request):
        version = [self.host.disk["ballot"], self.host.disk["version"][1] + 1]
        self.proposal = Proposal(version, value, request, set())
        self._broadcast("accept", version=version, value=value)

    def _step_down(self):
        if self.proposal and self.proposal.request is not None:
            # The next master may still recover the value.
            self.host.answer(self.proposal.request, outcome="info")
        self.campaign = None
        self.proposal = None
        self.elected = False
        self.lease_expires = 0
        self.recovered = False
        self.committed = None

    def _is_majority(self, replicas):
        return 2 * len(replicas) > self.host.nodes

    def _broadcast(self, kind, **fields):
        for node in range(self.host.nodes):
            self._send(node, kind, **fields)

    def _send(self, to, kind, **fields):
        if to == self.host.node:
            getattr(self, f"on_{kind}")(to, **fields)
        else:
            self.host.send(to, kind, **fields)
