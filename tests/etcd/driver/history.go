package main

import (
	"bufio"
	"context"
	"flag"
	"fmt"
	"math/rand"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"
)

var (
	seed         = flag.Int64("seed", 1, "history: the seed of the operations")
	serializable = flag.Bool("serializable", false, "history, get: read from the local state of a server")
)

const (
	historyPrefix    = "/history/"
	historyKeys      = 5
	writersPerServer = 2 // in addition to one client that only reads, and so is never held up by a write
	operationTimeout = 3 * time.Second
)

type operationKind string

const (
	getOne  operationKind = "get"
	getAll  operationKind = "list"
	put     operationKind = "put"              // returns the previous value
	swap    operationKind = "compare and swap" // reads the key if the comparison fails
	replace operationKind = "replace"          // deletes the key and puts another one
)

// An operation is one call and its response. No two writes have the same value, so the events show which writes took effect.
type operation struct {
	client           int
	kind             operationKind
	key, other       string
	value            string
	expectedRevision int64 // swap: the mod_revision to compare with

	called, returned time.Duration
	answered         bool
	revision         int64
	wrote            bool
	read             []*mvccpb.KeyValue
}

// history runs clients and one watcher on each server. It answers each line of its input with the number of writes that
// each server has acknowledged. When the input ends, all servers must be reachable, and the history is checked.
func history() {
	count := len(servers())
	first := must(connect(0).Get(context.Background(), historyPrefix)).Header.Revision
	watched := make([]chan []*clientv3.Event, count)
	for server := range count {
		watched[server] = make(chan []*clientv3.Event, 1)
		go func() { watched[server] <- watchUntilEnd(connect(server), first+1) }()
	}

	began := time.Now()
	var stopping atomic.Bool
	var group sync.WaitGroup
	acknowledged := make([]atomic.Int64, count)
	recorded := make([][]*operation, count*(writersPerServer+1))
	for number := range recorded {
		group.Go(func() {
			client, random := connect(number), rand.New(rand.NewSource(*seed*1000+int64(number)))
			known := map[string]int64{}
			for sequence := 0; !stopping.Load(); sequence++ {
				op := randomOperation(random, number < count)
				op.client, op.value, op.expectedRevision = number, fmt.Sprintf("%d.%d", number, sequence), known[op.key]
				op.called = time.Since(began)
				op.answered = op.send(client) == nil
				op.returned = time.Since(began)
				recorded[number] = append(recorded[number], op)
				if op.answered && op.wrote {
					acknowledged[number%count].Add(1)
				}
				for _, kv := range op.read {
					known[string(kv.Key)] = kv.ModRevision
				}
				time.Sleep(time.Duration(random.Intn(30)) * time.Millisecond)
			}
		})
	}
	for input := bufio.NewScanner(os.Stdin); input.Scan(); {
		counts := make([]int64, count)
		for server := range counts {
			counts[server] = acknowledged[server].Load()
		}
		report(map[string]any{"acknowledged": counts})
	}
	stopping.Store(true)
	group.Wait()

	for {
		if _, err := connect(0).Put(context.Background(), endMarker, ""); err == nil {
			break
		}
		time.Sleep(100 * time.Millisecond)
	}
	var operations []*operation
	for _, own := range recorded {
		operations = append(operations, own...)
	}
	events := make([][]*clientv3.Event, count)
	for server := range events {
		events[server] = <-watched[server]
	}
	report(checkHistory(first, operations, events))
}

const endMarker = historyPrefix + "~end"

func watchUntilEnd(client *clientv3.Client, from int64) []*clientv3.Event {
	var events []*clientv3.Event
	options := []clientv3.OpOption{clientv3.WithPrefix(), clientv3.WithRev(from), clientv3.WithPrevKV()}
	for response := range client.Watch(context.Background(), historyPrefix, options...) {
		check(response.Err())
		for _, event := range response.Events {
			if string(event.Kv.Key) == endMarker {
				return events
			}
			events = append(events, event)
		}
	}
	panic("a watch ended without an error")
}

func randomOperation(random *rand.Rand, readOnly bool) *operation {
	kinds := []operationKind{getOne, getAll, put, swap, swap, replace}
	if readOnly {
		kinds = kinds[:2]
	}
	keys := random.Perm(historyKeys)
	return &operation{
		kind:  kinds[random.Intn(len(kinds))],
		key:   fmt.Sprint(historyPrefix, keys[0]),
		other: fmt.Sprint(historyPrefix, keys[1]),
	}
}

// send makes the call and records its response.
func (op *operation) send(client *clientv3.Client) error {
	ctx, cancel := context.WithTimeout(context.Background(), operationTimeout)
	defer cancel()
	switch op.kind {
	case getOne, getAll:
		key, options := op.key, []clientv3.OpOption{}
		if op.kind == getAll {
			key, options = historyPrefix, append(options, clientv3.WithPrefix())
		}
		if *serializable {
			options = append(options, clientv3.WithSerializable())
		}
		response, err := client.Get(ctx, key, options...)
		if err != nil {
			return err
		}
		op.revision, op.read = response.Header.Revision, response.Kvs
	case put:
		response, err := client.Put(ctx, op.key, op.value, clientv3.WithPrevKV())
		if err != nil {
			return err
		}
		op.revision, op.wrote = response.Header.Revision, true
		if response.PrevKv != nil {
			op.read = []*mvccpb.KeyValue{response.PrevKv}
		}
	case swap:
		response, err := client.Txn(ctx).If(clientv3.Compare(clientv3.ModRevision(op.key), "=", op.expectedRevision)).
			Then(clientv3.OpPut(op.key, op.value)).Else(clientv3.OpGet(op.key)).Commit()
		if err != nil {
			return err
		}
		op.revision, op.wrote = response.Header.Revision, response.Succeeded
		op.read = response.Responses[0].GetResponseRange().GetKvs()
	case replace:
		response, err := client.Txn(ctx).
			Then(clientv3.OpDelete(op.key, clientv3.WithPrevKV()), clientv3.OpPut(op.other, op.value)).Commit()
		if err != nil {
			return err
		}
		op.revision, op.wrote = response.Header.Revision, true
		op.read = response.Responses[0].GetResponseDeleteRange().GetPrevKvs()
	}
	return nil
}
