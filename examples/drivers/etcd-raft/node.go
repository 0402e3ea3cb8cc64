package main

import (
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"log"
	"math"
	"strconv"
	"strings"

	"go.etcd.io/etcd/raft"
	pb "go.etcd.io/etcd/raft/raftpb"
)

var (
	preVote        = flag.Bool("pre-vote", false, "ask for pre-votes before an election")
	checkQuorum    = flag.Bool("check-quorum", false, "ignore candidates while the leader's lease lasts")
	maxMessageSize = flag.Uint64("max-message-size", 1<<20, "bytes of entries per message; 0 sends one entry")
)

const (
	// The index of the snapshot that holds the first configuration.
	bootstrapIndex = 1
	// Longer than any search, so that heartbeat ticks never end an election timeout.
	electionTicks = 1000
)

// The library logs through this logger, and panics through it too.
var logger = &raft.DefaultLogger{Logger: log.New(io.Discard, "", 0)}

// A node replicates a register. Only its disk survives a restart.
type node struct {
	id      uint64
	disk    *raft.MemoryStorage
	raft    *raft.RawNode
	conf    pb.ConfState
	applied []command        // the state machine
	writes  map[int]int      // the ID of each unanswered write, by value
	reading map[int]bool     // the IDs of the unanswered reads
	reads   []raft.ReadState // confirmed reads that wait for their index to be applied
	outbox  []pb.Message
	answers []answer
}

// A command is a decoded log entry. A new leader's no-op has only a term.
type command struct {
	Term   uint64
	Write  int    // the value to write, or 0
	Change string // a membership change, as text
}

func newDisk(voters []uint64) *raft.MemoryStorage {
	disk := raft.NewMemoryStorage()
	metadata := pb.SnapshotMetadata{Index: bootstrapIndex, Term: 1, ConfState: pb.ConfState{Voters: voters}}
	must(disk.ApplySnapshot(pb.Snapshot{Metadata: metadata, Data: []byte("[]")}))
	return disk
}

func startNode(id uint64, disk *raft.MemoryStorage) *node {
	n := &node{id: id, disk: disk, writes: map[int]int{}, reading: map[int]bool{}}
	snapshot, err := disk.Snapshot()
	must(err)
	n.restore(snapshot)
	config := &raft.Config{
		ID:              id,
		Storage:         disk,
		ElectionTick:    electionTicks,
		HeartbeatTick:   1,
		MaxSizePerMsg:   *maxMessageSize,
		MaxInflightMsgs: 8,
		PreVote:         *preVote,
		CheckQuorum:     *checkQuorum,
		Logger:          logger,
	}
	n.raft, err = raft.NewRawNode(config)
	must(err)
	return n
}

func (n *node) receive(m pb.Message) {
	// Step refuses responses from nodes that are no longer members, and forwarded
	// proposals that this node cannot serve.
	if err := n.raft.Step(m); err != raft.ErrStepPeerNotFound && err != raft.ErrProposalDropped {
		must(err)
	}
}

// timers returns the timers that can fire now.
func (n *node) timers() []string {
	status := n.raft.BasicStatus()
	timers := []string{"election"}
	if status.RaftState == raft.StateLeader {
		timers = []string{"heartbeat"}
	} else if *checkQuorum && status.Lead != raft.None {
		timers = append(timers, "leaseExpiry")
	}
	if first, _ := n.disk.FirstIndex(); first <= n.appliedIndex() {
		timers = append(timers, "compact")
	}
	return timers
}

func (n *node) fire(timer string) {
	switch timer {
	case "election":
		must(n.raft.Campaign())
	case "heartbeat":
		n.raft.Tick()
	case "leaseExpiry":
		for i := 0; i < electionTicks; i++ {
			n.raft.TickQuiesced() // advances the clock without starting an election
		}
	case "compact":
		data, err := json.Marshal(n.applied)
		must(err)
		_, err = n.disk.CreateSnapshot(n.appliedIndex(), &n.conf, data)
		must(err)
		must(n.disk.Compact(n.appliedIndex()))
	}
}

func (n *node) write(id, value int) {
	if n.raft.Propose([]byte(strconv.Itoa(value))) != nil {
		n.answers = append(n.answers, answer{ID: id, Outcome: "fail"})
		return
	}
	n.writes[value] = id
}

// retry proposes a late copy of a write. No client waits for it, so it may be dropped.
func (n *node) retry(value int) {
	_ = n.raft.Propose([]byte(strconv.Itoa(value)))
}

func (n *node) read(id int) {
	n.reading[id] = true
	n.raft.ReadIndex([]byte(strconv.Itoa(id)))
}

// changeMembers proposes new voters. The library uses joint consensus if more than one differs.
func (n *node) changeMembers(voters []uint64) {
	var change pb.ConfChangeV2
	for _, id := range without(voters, n.conf.Voters) {
		change.Changes = append(change.Changes, pb.ConfChangeSingle{Type: pb.ConfChangeAddNode, NodeID: id})
	}
	for _, id := range without(n.conf.Voters, voters) {
		change.Changes = append(change.Changes, pb.ConfChangeSingle{Type: pb.ConfChangeRemoveNode, NodeID: id})
	}
	if len(change.Changes) > 0 {
		_ = n.raft.ProposeConfChange(change) // a leader may refuse a change
	}
}

// flush does the work that the library has queued, and returns the messages and answers.
func (n *node) flush() ([]pb.Message, []answer) {
	for n.raft.HasReady() {
		ready := n.raft.Ready()
		// Messages may promise that this state is on disk, so it is saved first.
		n.save(ready.Snapshot, ready.HardState, ready.Entries)
		for _, m := range ready.Messages {
			n.send(m)
		}
		for _, entry := range ready.CommittedEntries {
			n.apply(entry)
		}
		n.reads = append(n.reads, ready.ReadStates...)
		for len(n.reads) > 0 && n.reads[0].Index <= n.appliedIndex() {
			// The leader's confirmation may arrive twice, or after a restart.
			if id := decode[int](n.reads[0].RequestCtx); n.reading[id] {
				n.answers = append(n.answers, answer{ID: id, Value: n.value()})
				delete(n.reading, id)
			}
			n.reads = n.reads[1:]
		}
		n.raft.Advance(ready)
		// The library sends a follower nothing more until the transport reports on its snapshot.
		for _, m := range ready.Messages {
			if m.Type == pb.MsgSnap {
				n.raft.ReportSnapshot(m.To, raft.SnapshotFinish)
			}
		}
	}
	messages, answers := n.outbox, n.answers
	n.outbox, n.answers = nil, nil
	return messages, answers
}

func (n *node) save(snapshot pb.Snapshot, hard pb.HardState, entries []pb.Entry) {
	if !raft.IsEmptySnap(snapshot) {
		must(n.disk.ApplySnapshot(snapshot))
		n.restore(snapshot)
	}
	if !raft.IsEmptyHardState(hard) {
		must(n.disk.SetHardState(hard))
	}
	must(n.disk.Append(entries))
}

func (n *node) send(m pb.Message) {
	n.outbox = append(n.outbox, m)
}

func (n *node) restore(snapshot pb.Snapshot) {
	n.conf = snapshot.Metadata.ConfState
	n.applied = decode[[]command](snapshot.Data)
}

func (n *node) apply(entry pb.Entry) {
	c := commandOf(entry)
	n.applied = append(n.applied, c)
	if entry.Type == pb.EntryConfChangeV2 {
		n.applyChange(changeOf(entry))
	}
	if id, ok := n.writes[c.Write]; ok {
		n.answers = append(n.answers, answer{ID: id})
		delete(n.writes, c.Write)
	}
}

func (n *node) applyChange(change pb.ConfChangeV2) {
	n.conf = *n.raft.ApplyConfChange(change)
}

func (n *node) appliedIndex() uint64 {
	return bootstrapIndex + uint64(len(n.applied))
}

// value returns the register's value, or nil before the first write. Each write has
// its own value, so a repeated value is a client's retry, which must have no effect.
func (n *node) value() (value any) {
	seen := map[int]bool{}
	for _, c := range n.applied {
		if c.Write != 0 && !seen[c.Write] {
			value = c.Write
			seen[c.Write] = true
		}
	}
	return value
}

// commands returns the whole log. The state machine supplies the compacted part.
func (n *node) commands() []command {
	first, _ := n.disk.FirstIndex()
	last, _ := n.disk.LastIndex()
	commands := append([]command{}, n.applied[:first-1-bootstrapIndex]...)
	if first <= last {
		entries, err := n.disk.Entries(first, last+1, math.MaxUint64)
		must(err)
		for _, entry := range entries {
			commands = append(commands, commandOf(entry))
		}
	}
	return commands
}

func commandOf(entry pb.Entry) command {
	c := command{Term: entry.Term}
	if entry.Type == pb.EntryConfChangeV2 {
		c.Change = describeChange(changeOf(entry))
	} else if len(entry.Data) > 0 {
		c.Write = decode[int](entry.Data)
	}
	return c
}

// summary returns the value that reports show for a command.
func (c command) summary() any {
	switch {
	case c.Change != "":
		return c.Change
	case c.Write != 0:
		return c.Write
	}
	return nil
}

func changeOf(entry pb.Entry) (change pb.ConfChangeV2) {
	must(change.Unmarshal(entry.Data))
	return change
}

func describeChange(change pb.ConfChangeV2) string {
	if change.LeaveJoint() {
		return "leave joint"
	}
	var parts []string
	for _, c := range change.Changes {
		verb := "add"
		if c.Type == pb.ConfChangeRemoveNode {
			verb = "remove"
		}
		parts = append(parts, fmt.Sprint(verb, " ", nodeNumber(c.NodeID)))
	}
	return strings.Join(parts, ", ")
}

// without returns the IDs that are in all but not in excluded.
func without(all, excluded []uint64) (rest []uint64) {
	isExcluded := map[uint64]bool{}
	for _, id := range excluded {
		isExcluded[id] = true
	}
	for _, id := range all {
		if !isExcluded[id] {
			rest = append(rest, id)
		}
	}
	return rest
}
