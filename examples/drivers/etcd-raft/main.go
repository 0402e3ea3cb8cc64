// A Counterpoint driver for one node of etcd's Raft library.
//
// This file speaks the driver protocol. node.go is the application around the
// library, and key.go digests its hidden state.
package main

import (
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"log"
	"os"
	"strings"

	"go.etcd.io/etcd/raft"
	pb "go.etcd.io/etcd/raft/raftpb"
)

// Counterpoint numbers nodes from 0, and etcd from 1.
func raftID(node int) uint64   { return uint64(node) + 1 }
func nodeNumber(id uint64) int { return int(id) - 1 }

type input struct {
	Do      string
	Quiet   bool // the reply is not needed
	Node    int  // start
	Nodes   int
	Config  struct{ Members []int }
	Message message // receive
	Name    string  // timer
	ID      int     // request
	F       string
	Value   json.RawMessage
}

type reply struct {
	State   state      `json:"state"`
	Sent    []envelope `json:"sent"`
	Answers []answer   `json:"answers"`
	Timers  []string   `json:"timers"`
	Key     string     `json:"key"`
}

type state struct {
	Role      string   `json:"role"`
	Term      uint64   `json:"term"`
	Vote      *int     `json:"vote"`
	Log       [][2]any `json:"log"`
	Committed uint64   `json:"committed"`
}

type envelope struct {
	To      int     `json:"to"`
	Message message `json:"message"`
}

// Only Wire is read on delivery. The other fields are for guides and reports.
type message struct {
	Kind    string `json:"kind"`
	Term    uint64 `json:"term"`
	Entries int    `json:"entries,omitempty"`
	Reject  bool   `json:"reject,omitempty"`
	Wire    []byte `json:"wire"`
}

type answer struct {
	ID      int    `json:"id"`
	Value   any    `json:"value"`
	Outcome string `json:"outcome,omitempty"`
}

var kinds = map[pb.MessageType]string{
	pb.MsgPreVote:       "preVote",
	pb.MsgPreVoteResp:   "preVoteResult",
	pb.MsgVote:          "requestVote",
	pb.MsgVoteResp:      "requestVoteResult",
	pb.MsgApp:           "appendEntries",
	pb.MsgAppResp:       "appendEntriesResult",
	pb.MsgHeartbeat:     "heartbeat",
	pb.MsgHeartbeatResp: "heartbeatResult",
	pb.MsgSnap:          "installSnapshot",
	pb.MsgTimeoutNow:    "timeoutNow",
}

func main() {
	flag.Parse()
	if flag.NArg() > 0 {
		log.Fatalf("unexpected argument %q; see -help", flag.Arg(0))
	}
	stdin, stdout := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout)
	must(stdout.Encode(map[string]any{
		"driver":   2,
		"name":     "etcd/raft",
		"network":  "unordered",
		"quiet":    true,
		"requests": []string{"write", "retry", "read", "members", "transfer"},
	}))
	var d driver
	for {
		var in input
		err := stdin.Decode(&in)
		if errors.Is(err, io.EOF) {
			return
		}
		must(err)
		if result := d.handle(in); result != nil {
			must(stdout.Encode(result))
		}
	}
}

type driver struct{ node *node }

// handle applies one input and returns the reply, which is a failure after a
// panic, and nil for a quiet input.
func (d *driver) handle(in input) (result any) {
	defer func() {
		if failure := recover(); failure != nil {
			result = map[string]string{"failed": fmt.Sprint(failure)}
		}
	}()
	switch in.Do {
	case "start":
		d.node = startNode(raftID(in.Node), newDisk(initialVoters(in)))
	case "restart":
		d.node = startNode(d.node.id, d.node.disk)
	case "receive":
		var m pb.Message
		must(m.Unmarshal(in.Message.Wire))
		d.node.receive(m)
	case "timer":
		d.node.fire(in.Name)
	case "request":
		request(d.node, in)
	}
	messages, answers := d.node.flush()
	if in.Quiet {
		return nil
	}
	return reply{describe(d.node), encode(messages), answers, d.node.timers(), digest(d.node)}
}

func initialVoters(in input) []uint64 {
	members := in.Config.Members
	if members == nil {
		for i := 0; i < in.Nodes; i++ {
			members = append(members, i)
		}
	}
	return raftIDs(members)
}

func request(n *node, in input) {
	switch in.F {
	case "write":
		n.write(in.ID, decode[int](in.Value))
	case "retry":
		n.retry(decode[int](in.Value))
	case "read":
		n.read(in.ID)
	case "members":
		n.changeMembers(raftIDs(decode[[]int](in.Value)))
	case "transfer":
		n.raft.TransferLeader(raftID(decode[int](in.Value)))
	}
}

// describe returns the fields that the properties read. The log begins after the
// bootstrap snapshot, and includes the entries that have been compacted since.
func describe(n *node) state {
	status := n.raft.BasicStatus()
	s := state{
		Role:      strings.ToLower(strings.TrimPrefix(status.RaftState.String(), "State")),
		Term:      status.Term,
		Committed: status.Commit - bootstrapIndex,
	}
	if status.Vote != raft.None {
		vote := nodeNumber(status.Vote)
		s.Vote = &vote
	}
	for _, c := range n.commands() {
		s.Log = append(s.Log, [2]any{c.Term, c.summary()})
	}
	return s
}

func encode(messages []pb.Message) (sent []envelope) {
	for _, m := range messages {
		wire, err := m.Marshal()
		must(err)
		kind, ok := kinds[m.Type]
		if !ok {
			kind = m.Type.String()
		}
		sent = append(sent, envelope{nodeNumber(m.To), message{kind, m.Term, len(m.Entries), m.Reject, wire}})
	}
	return sent
}

func raftIDs(nodes []int) (ids []uint64) {
	for _, node := range nodes {
		ids = append(ids, raftID(node))
	}
	return ids
}

func decode[T any](data []byte) (value T) {
	must(json.Unmarshal(data, &value))
	return value
}

func must(err error) {
	if err != nil {
		panic(err)
	}
}
