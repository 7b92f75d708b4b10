// A member of a cluster on etcd's raft, with pre-vote and check-quorum, in memory and over UDP. It writes the
// lines of bench/harness/member.py, and ends when its stdin does.
//
//	etcd-raft-member HEARTBEAT_MS SELF ADDRESS…
package main

import (
	"context"
	"fmt"
	"io"
	"log"
	"net"
	"net/netip"
	"os"
	"slices"
	"strconv"
	"syscall"
	"time"
	"unsafe"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"
)

const ticksPerBeat, beatsPerTimeout = 5, 5

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

// CLOCK_MONOTONIC, which the harness reads too.
func now() int64 {
	var at syscall.Timespec
	syscall.Syscall(syscall.SYS_CLOCK_GETTIME, 1, uintptr(unsafe.Pointer(&at)), 0)
	return at.Nano()
}

func receive(socket *net.UDPConn, node raft.Node) {
	packet := make([]byte, 65536)
	for {
		message := new(raftpb.Message)
		if proto.Unmarshal(packet[:must(socket.Read(packet))], message) == nil {
			node.Step(context.Background(), message)
		}
	}
}

func main() {
	heartbeat := time.Duration(must(strconv.Atoi(os.Args[1]))) * time.Millisecond
	self, addresses := os.Args[2], os.Args[3:]
	socket := must(net.ListenUDP("udp", must(net.ResolveUDPAddr("udp", self))))
	first := &raftpb.SnapshotMetadata{Index: new(uint64(1)), Term: new(uint64(1)), ConfState: &raftpb.ConfState{}}
	for i := range addresses {
		first.ConfState.Voters = append(first.ConfState.Voters, uint64(i+1))
	}
	storage := raft.NewMemoryStorage()
	storage.ApplySnapshot(&raftpb.Snapshot{Metadata: first})
	node := raft.RestartNode(&raft.Config{
		ID:              uint64(slices.Index(addresses, self) + 1),
		HeartbeatTick:   ticksPerBeat,
		ElectionTick:    ticksPerBeat * beatsPerTimeout,
		Storage:         storage,
		MaxSizePerMsg:   4096,
		MaxInflightMsgs: 256,
		PreVote:         true,
		CheckQuorum:     true,
	})
	go receive(socket, node)
	go func() {
		io.Copy(io.Discard, os.Stdin)
		os.Exit(0)
	}()
	fmt.Println("@started")
	ticks := time.Tick(heartbeat / ticksPerBeat)
	for {
		select {
		case <-ticks:
			node.Tick()
		case ready := <-node.Ready():
			if ready.SoftState != nil && ready.RaftState == raft.StateLeader {
				fmt.Println("@leader", now(), 0)
			} else if ready.SoftState != nil {
				fmt.Println("@defeated", now(), 0, "follows")
			}
			storage.Append(ready.Entries)
			for _, message := range ready.Messages {
				to := netip.MustParseAddrPort(addresses[message.GetTo()-1])
				socket.WriteToUDPAddrPort(must(proto.Marshal(message)), to)
			}
			node.Advance()
		}
	}
}
