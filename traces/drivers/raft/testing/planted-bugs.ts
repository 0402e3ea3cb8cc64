/**
 * The known bugs of the Raft models, as patches to temporary copies of etcd's library and of the example driver. The patched driver
 * enables one with `-bug NAME`, and is otherwise correct.
 */
import { cpSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

/** Go code to insert after the only line of a file that contains `after`. */
interface Patch {
  readonly file: string
  readonly after: string
  readonly code: string
}

/** Runs `code` at the start of a method if the bug is enabled. */
function plant(bug: string, file: string, method: string, code: string): Patch {
  return { file, after: method, code: `if planted("${bug}") { ${code} }` }
}

const libraryPatches: readonly Patch[] = [
  plant('vote-without-log-check', 'log.go', ') isUpToDate(', 'return true'),
  // The model's shortest counterexample has an empty log, which this variant rightly rejects.
  plant('vote-for-shorter-log', 'log.go', ') isUpToDate(', 'return term >= l.lastTerm()'),
  plant('commit-earlier-term', 'log.go', ') maybeCommit(', 'term, _ = l.term(maxIndex)'),
  plant('votes-kept-across-terms', 'raft.go', ') Step(', 'if m.Type == pb.MsgVoteResp && !m.Reject { m.Term = r.Term }'),
  plant('votes-counted-not-voters', 'raft.go', ') poll(', 'for other := uint64(1); v && r.prs.Votes[id]; other++ { id = other }'),
  plant(
    'leader-ignores-higher-term',
    'raft.go',
    ') Step(',
    'if r.state == StateLeader && m.Term > r.Term { if m.Type == pb.MsgApp { r.handleAppendEntries(m) }; return nil }',
  ),
  plant(
    'append-without-consistency-check',
    'raft.go',
    ') handleAppendEntries(',
    'm.Index, m.LogTerm = r.raftLog.lastIndex(), r.raftLog.lastTerm(); for i := range m.Entries { m.Entries[i].Index = m.Index + 1 + uint64(i) }',
  ),
  plant(
    'truncate-committed',
    'raft.go',
    ') handleAppendEntries(',
    'if len(m.Entries) > 0 && r.raftLog.matchTerm(m.Index, m.LogTerm) { r.raftLog.unstable.truncateAndAppend(m.Entries) }',
  ),
  // Half of three nodes, rounded down, is the leader alone.
  plant('commit-on-half', 'raft.go', ') maybeCommit(', 'return r.raftLog.maybeCommit(r.raftLog.lastIndex(), r.Term)'),
  plant('read-index-before-own-term', 'raft.go', ') committedEntryInCurrentTerm(', 'return true'),
  plant('pre-vote-adopts-term', 'raft.go', ') Step(', 'if m.Type == pb.MsgPreVote && m.Term > r.Term { r.becomeFollower(m.Term, None) }'),
  plant('transfer-through-pre-vote', 'raft.go', ') campaign(', 'if t == campaignTransfer { t = campaignPreElection }'),
  plant('transfer-without-catch-up', 'raft.go', 'r.leadTransferee = leadTransferee', 'r.sendTimeoutNow(leadTransferee); return nil'),
  plant('second-change-before-first', 'raft.go', 'func stepLeader(', 'r.pendingConfIndex = 0'),
  plant('joint-majority-of-all', 'quorum/joint.go', ') CommittedIndex(', 'return MajorityConfig(c.IDs()).CommittedIndex(l)'),
  plant('joint-majority-of-all', 'quorum/joint.go', ') VoteResult(', 'return MajorityConfig(c.IDs()).VoteResult(votes)'),
  plant('snapshot-forgets-last-term', 'log.go', ') lastTerm(', 'if l.lastIndex() < l.firstIndex() { return 0 }'),
  plant(
    'snapshot-discards-what-follows',
    'raft.go',
    ') restore(',
    'if l, i := r.raftLog, s.Metadata.Index; l.matchTerm(i, s.Metadata.Term) && l.lastIndex() > i { l.restore(s); l.applied = min(l.applied, i); return true }',
  ),
  // A granted vote is withheld, and recorded only when the timer `disk` fires.
  { file: 'raft.go', after: 'type raft struct {', code: 'undecided []pb.Message' },
  plant(
    'vote-decided-in-two-steps',
    'raft.go',
    'if canVote && r.raftLog.isUpToDate(',
    'r.undecided = append(r.undecided, pb.Message{To: m.From, Term: m.Term, Type: pb.MsgVoteResp}); return nil',
  ),
]

const libraryAdditions = `
func (rn *RawNode) IsDeciding() bool { return len(rn.raft.undecided) > 0 }
func (rn *RawNode) RecordVote() {
	r := rn.raft
	r.Vote = r.undecided[0].To
	r.send(r.undecided[0])
	r.undecided = r.undecided[1:]
}
`

const applicationPatches: readonly Patch[] = [
  plant('vote-not-persisted', 'node.go', 'if !raft.IsEmptyHardState(hard) {', 'hard.Vote = raft.None'),
  plant('term-not-persisted', 'node.go', 'if !raft.IsEmptyHardState(hard) {', 'hard.Term = 0'),
  plant('vote-decided-in-two-steps', 'node.go', ') timers(', 'if n.raft.IsDeciding() { return []string{"disk"} }'),
  plant('vote-decided-in-two-steps', 'node.go', ') fire(', 'if timer == "disk" { n.raft.RecordVote() }'),
  plant('duplicated-command-on-retry', 'node.go', 'for _, c := range n.applied {', 'delete(seen, c.Write)'),
  plant('stale-read-from-deposed-leader', 'node.go', ') read(', 'n.answers = append(n.answers, answer{ID: id, Value: n.value()}); return'),
  // The storage would refuse a snapshot that is not newer than its own.
  plant(
    'snapshot-discards-what-follows',
    'node.go',
    'if !raft.IsEmptySnap(snapshot) {',
    'saved, _, _ := n.disk.InitialState(); *n.disk = *raft.NewMemoryStorage(); must(n.disk.SetHardState(saved))',
  ),
  // The second change is relative to the first, which has not been applied yet.
  { file: 'node.go', after: 'type node struct {', code: 'proposed []uint64' },
  plant(
    'second-change-before-first',
    'node.go',
    ') changeMembers(',
    'defer func(applied []uint64) { n.conf.Voters, n.proposed = applied, voters }(n.conf.Voters); if n.proposed != nil { n.conf.Voters = n.proposed }',
  ),
  // etcd documents this option as unsafe if clocks drift. It requires -check-quorum.
  {
    file: 'node.go',
    after: 'config := &raft.Config{',
    code: 'ReadOnlyOption: map[bool]raft.ReadOnlyOption{true: raft.ReadOnlyLeaseBased}[planted("lease-read-under-drift")],',
  },
  plant(
    'several-servers-at-once',
    'node.go',
    ') applyChange(',
    'for i := range change.Changes { n.conf = *n.raft.ApplyConfChange(pb.ConfChangeV2{Changes: change.Changes[i : i+1]}) }; return',
  ),
]

/** Copies the library and the driver to `library` and `driver`, and patches the copies. */
export function plantBugs(sources: { library: string; driver: string }, { library, driver }: typeof sources): void {
  cpSync(sources.library, library, { recursive: true })
  cpSync(sources.driver, driver, { recursive: true })
  const addSwitch = (folder: string, name: string, more = ''): void =>
    writeFileSync(
      join(folder, 'planted.go'),
      `package ${name}\nimport "flag"\nfunc planted(bug string) bool { return flag.Lookup("bug").Value.String() == bug }\n${more}`,
    )
  addSwitch(library, 'raft', libraryAdditions)
  addSwitch(join(library, 'quorum'), 'quorum')
  addSwitch(driver, 'main', 'var _ = flag.String("bug", "", "the bug to enable")\n')
  for (const patch of libraryPatches) applyPatch(library, patch)
  for (const patch of applicationPatches) applyPatch(driver, patch)
}

function applyPatch(folder: string, { file, after, code }: Patch): void {
  const path = join(folder, file)
  const lines = readFileSync(path, 'utf8').split('\n')
  const found = lines.flatMap((line, i) => (line.includes(after) ? [i] : []))
  if (found.length !== 1) throw new Error(`${file} has ${found.length} lines with "${after}", but the patch needs exactly one`)
  writeFileSync(path, lines.toSpliced((found[0] as number) + 1, 0, code).join('\n'))
}
