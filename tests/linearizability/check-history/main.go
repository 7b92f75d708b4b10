// check-history HISTORY.json decides with Porcupine whether a history of the published value is
// linearizable. It exits with 0 if it is, with 1 if it is not, and with 2 if it cannot tell.
// A history that is not linearizable is drawn in HISTORY.json.html.
package main

import (
	"encoding/json"
	"fmt"
	"math"
	"os"
	"time"

	"github.com/anishathalye/porcupine"
)

// An entry is something that a process did or saw. Values are numbered from 1 in the order of the
// calls to publish, and 0 is the absence of a value. All times come from one clock.
type entry struct {
	Kind    string // publish, inherit or show
	Process int    // a member that restarts is a new process
	Value   int
	Call    int64  // of a publish
	At      int64  // when the publish ended, or the value was seen
	Outcome string // of a publish: "acknowledged", or the code of its error
	Term    int64  // of an inherit
}

func (e entry) String() string {
	switch e.Kind {
	case "publish":
		return fmt.Sprintf("publish %d: %s", e.Value, e.Outcome)
	case "inherit":
		return fmt.Sprintf("inherit %d in term %d", e.Value, e.Term)
	}
	return fmt.Sprintf("show %d", e.Value)
}

type register struct {
	value int
	term  int64
}

// The specification: one register, written in the order of the calls and inherited in growing terms.
var model = porcupine.Model{
	Init: func() any { return register{} },
	Step: func(state, input, _ any) (bool, any) {
		now, e := state.(register), input.(entry)
		switch e.Kind {
		case "publish":
			return e.Value > now.value, register{e.Value, now.term}
		case "inherit":
			return e.Value == now.value && e.Term > now.term, register{now.value, e.Term}
		}
		return e.Value == now.value, now
	},
	DescribeOperation: func(input, _ any) string { return input.(entry).String() },
}

// A publish that failed may take effect until the next leader begins.
func nextLeader(history []entry, after int64) int64 {
	next := int64(math.MaxInt64)
	for _, e := range history {
		if e.Kind == "inherit" && e.At > after {
			next = min(next, e.At-1) // intervals are closed
		}
	}
	return next
}

func operations(history []entry) []porcupine.Operation {
	called, firstSeen := map[int]int64{}, map[int]int64{}
	for _, e := range history {
		if e.Kind == "publish" {
			called[e.Value] = e.Call
		} else if at, seen := firstSeen[e.Value]; !seen || e.At < at {
			firstSeen[e.Value] = e.At
		}
	}
	var all []porcupine.Operation
	add := func(e entry, from, to int64) {
		all = append(all, porcupine.Operation{ClientId: e.Process, Input: e, Call: from, Return: to})
	}
	for _, e := range history {
		at, seen := firstSeen[e.Value]
		switch {
		case e.Kind == "inherit":
			add(e, e.At, e.At)
		case e.Kind == "show":
			// A member may lag, so this is a read at any time since the value was published.
			// Later sightings of the same value would add nothing.
			if e.At == at {
				add(e, min(called[e.Value], e.At), e.At)
			}
		case e.Outcome == "acknowledged":
			add(e, e.Call, e.At)
		case e.Outcome != "NOT_LEADER" && seen:
			// One that nobody saw can be taken as never written, which keeps the search small.
			add(e, e.Call, nextLeader(history, e.At))
		}
	}
	return all
}

// Lagging reads do not constrain one another, so their order within a process is checked here.
func wentBack(history []entry) string {
	shown := map[int]int{}
	for _, e := range history {
		if e.Kind == "publish" {
			continue
		}
		if e.Value < shown[e.Process] {
			return fmt.Sprintf("process %d went back from %d: %v", e.Process, shown[e.Process], e)
		}
		if e.Kind == "show" { // an inherit reads the getter, which may be ahead of the events
			shown[e.Process] = e.Value
		}
	}
	return ""
}

// The first operation to end among those that the longest linearizable prefix lacks.
func obstacle(all []porcupine.Operation, info porcupine.LinearizationInfo) any {
	var longest []int
	for _, prefix := range info.PartialLinearizations()[0] {
		if len(prefix) > len(longest) {
			longest = prefix
		}
	}
	placed := map[int]bool{}
	for _, index := range longest {
		placed[index] = true
	}
	var first *porcupine.Operation
	for index := range all {
		if !placed[index] && (first == nil || all[index].Return < first.Return) {
			first = &all[index]
		}
	}
	return first.Input
}

// The entries of a file are in the order of At.
func read(path string) ([]entry, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	var history []entry
	if err := json.Unmarshal(text, &history); err != nil {
		return nil, err
	}
	if len(history) == 0 {
		return nil, fmt.Errorf("the history is empty")
	}
	for i, e := range history {
		known := e.Kind == "inherit" || e.Kind == "show" || e.Kind == "publish" && e.Outcome != ""
		if !known || e.Call > e.At || i > 0 && e.At < history[i-1].At {
			return nil, fmt.Errorf("entry %d is malformed or out of order", i)
		}
	}
	return history, nil
}

func check(path string) (status int, verdict string) {
	history, err := read(path)
	if err != nil {
		return 2, err.Error()
	}
	all := operations(history)
	result, info := porcupine.CheckOperationsVerbose(model, all, 5*time.Minute)
	switch result {
	case porcupine.Unknown:
		return 2, "the search timed out"
	case porcupine.Illegal:
		if err := porcupine.VisualizePath(model, info, path+".html"); err != nil {
			fmt.Fprintln(os.Stderr, err)
		}
		return 1, fmt.Sprintf("not linearizable at %v", obstacle(all, info))
	}
	if fault := wentBack(history); fault != "" {
		return 1, fault
	}
	return 0, fmt.Sprintf("linearizable, %d operations", len(all))
}

func main() {
	if len(os.Args) != 2 {
		fmt.Fprintln(os.Stderr, "usage: check-history HISTORY.json")
		os.Exit(2)
	}
	status, verdict := check(os.Args[1])
	fmt.Printf("%s: %s\n", os.Args[1], verdict)
	os.Exit(status)
}
