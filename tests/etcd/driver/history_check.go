package main

import (
	"fmt"
	"maps"
	"math"
	"slices"

	"github.com/anishathalye/porcupine"
	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"
)

type keyspace map[string]*mvccpb.KeyValue

// checkHistory exits with a message unless all of this holds:
//   - every watcher saw the same events, with consecutive revisions;
//   - each revision is the effect of one write, and every acknowledged write has the revision of its response;
//   - each response matches the keyspace at its revision;
//   - the order of the revisions is a linearization of the operations.
func checkHistory(first int64, operations []*operation, watched [][]*clientv3.Event) map[string]any {
	for server, events := range watched {
		require(slices.EqualFunc(events, watched[0], sameEvent), "the watchers of servers 1 and %d saw different events", server+1)
	}
	states, revisionOf := replay(first, watched[0])

	var timeline []porcupine.Operation
	unanswered, writes := 0, 0
	for _, op := range operations {
		revision, applied := revisionOf[op.value]
		returned := int64(op.returned)
		if op.answered {
			require(op.wrote == applied && (!applied || revision == op.revision), "%+v has the revision %d in the events", op, revision)
		} else if unanswered++; applied {
			op.wrote, op.revision, returned = true, revision, math.MaxInt64
		} else {
			continue
		}
		require(states[op.revision] != nil, "no watcher saw the revision of %+v", op)
		if op.wrote {
			writes++
			checkWrite(op, states[op.revision-1], states[op.revision])
		} else {
			checkRead(op, states[op.revision])
		}
		timeline = append(timeline, porcupine.Operation{ClientId: op.client, Input: op, Call: int64(op.called), Return: returned})
	}
	require(writes == len(states)-1, "%d writes produced %d revisions", writes, len(states)-1)

	model := porcupine.Model{
		Init: func() any { return first },
		Step: func(state, input, _ any) (bool, any) {
			op, current := input.(*operation), state.(int64)
			if op.wrote {
				current++
			}
			return op.revision == current, current
		},
	}
	require(porcupine.CheckOperations(model, timeline), "the history is not linearizable")
	return map[string]any{"operations": len(operations), "writes": writes, "unanswered": unanswered}
}

// replay returns the keyspace at each revision, and the revision at which each value was written.
func replay(revision int64, events []*clientv3.Event) (map[int64]keyspace, map[string]int64) {
	states, revisionOf := map[int64]keyspace{revision: {}}, map[string]int64{}
	for _, event := range events {
		if event.Kv.ModRevision != revision {
			require(event.Kv.ModRevision == revision+1, "the event %v follows revision %d", event, revision)
			states[revision+1] = maps.Clone(states[revision])
			revision++
		}
		state, key, value := states[revision], string(event.Kv.Key), string(event.Kv.Value)
		require(sameKeyValue(event.PrevKv, state[key]), "the event %v replaces %v", event, state[key])
		if event.Type == clientv3.EventTypeDelete {
			delete(state, key)
			continue
		}
		require(revisionOf[value] == 0, "the write of %s took effect twice", value)
		require(event.Kv.Version == state[key].GetVersion()+1, "the event %v replaces %v", event, state[key])
		state[key], revisionOf[value] = event.Kv, revision
	}
	return states, revisionOf
}

func checkWrite(op *operation, before, after keyspace) {
	expected, target := maps.Clone(before), op.key
	if op.kind == replace {
		delete(expected, op.key)
		target = op.other
	}
	expected[target] = after[target]
	require(maps.Equal(expected, after) && string(after[target].GetValue()) == op.value, "%+v changed %v to %v", op, before, after)
	if op.kind == swap {
		require(before[op.key].GetModRevision() == op.expectedRevision, "%+v succeeded on %v", op, before[op.key])
	} else if op.answered {
		checkRead(op, before)
	}
}

func checkRead(op *operation, state keyspace) {
	var expected []*mvccpb.KeyValue
	for _, key := range slices.Sorted(maps.Keys(state)) {
		if op.kind == getAll || key == op.key {
			expected = append(expected, state[key])
		}
	}
	require(slices.EqualFunc(op.read, expected, sameKeyValue), "%+v read %v instead of %v", op, op.read, expected)
	if op.kind == swap {
		require(state[op.key].GetModRevision() != op.expectedRevision, "%+v failed on %v", op, state[op.key])
	}
}

func sameKeyValue(a, b *mvccpb.KeyValue) bool {
	text := func(kv *mvccpb.KeyValue) string {
		return fmt.Sprintf("%q %q %d %d %d", kv.GetKey(), kv.GetValue(), kv.GetCreateRevision(), kv.GetModRevision(), kv.GetVersion())
	}
	return text(a) == text(b)
}

func sameEvent(a, b *clientv3.Event) bool {
	return a.Type == b.Type && sameKeyValue(a.Kv, b.Kv) && sameKeyValue(a.PrevKv, b.PrevKv)
}
