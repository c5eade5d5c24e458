package main

import (
	"context"
	"errors"
	"flag"
	"math/rand"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
)

var updateCount = flag.Int("updates", 100000, "kubernetes: the number of updates")

const (
	prefixWatchers    = 3
	leaseCount        = 100
	leaseSeconds      = 3600
	updatesPerRenewal = 10
	compactions       = 4
)

// measureKubernetes runs the load of three API servers on the keys that create or fill wrote. The amount of work is fixed, so a
// faster server gets the same mix of requests. The latencies are those of the updates.
func measureKubernetes() {
	ctx := context.Background()
	clients := connectAll()
	makeLoadValues()
	var revisions []int64
	listed := listAll(clients[0], func(page *clientv3.GetResponse) {
		for _, kv := range page.Kvs {
			revisions = append(revisions, kv.ModRevision)
		}
	})
	leases := make([]clientv3.LeaseID, leaseCount)
	for number := range leases {
		leases[number] = must(clients[0].Grant(ctx, leaseSeconds)).ID
	}

	var background sync.WaitGroup
	for number := range prefixWatchers {
		background.Go(func() { watchUpdates(connect(number), listed+1) })
	}
	// Like kube-apiserver, it compacts at the revision that was current at its previous compaction.
	periodEnds := make(chan int64, compactions)
	background.Go(func() {
		client, previous := connect(1), listed
		for range compactions {
			current := <-periodEnds
			compact(client, previous)
			previous = current
		}
	})

	period := int64(*updateCount / (compactions + 1))
	require(period > 0, "--updates must be above %d", compactions)
	workers := len(clients) * *inFlight
	require(*keyCount >= workers, "--keys must be at least %d", workers)
	var done atomic.Int64
	measureCount(clients, *updateCount, func(client *clientv3.Client, worker, _ int) time.Duration {
		number := rand.Intn(*keyCount/workers)*workers + worker // each worker has its own keys
		began := time.Now()
		revisions[number] = compareAndSwap(client, loadKey(number), revisions[number])
		latency := time.Since(began)

		count := done.Add(1)
		if count%updatesPerRenewal == 0 {
			lease := leases[rand.Intn(len(leases))]
			admitted(func() (*clientv3.LeaseKeepAliveResponse, error) { return client.KeepAliveOnce(ctx, lease) })
		}
		if count%period == 0 && count/period <= compactions {
			periodEnds <- revisions[number]
		}
		return latency
	})
	background.Wait()
}

// compareAndSwap updates a key that no other caller writes, exactly once, and returns its new revision.
func compareAndSwap(client *clientv3.Client, key string, revision int64) int64 {
	value, attempts := anyLoadValue(), 0
	response := admitted(func() (*clientv3.TxnResponse, error) {
		attempts++
		return client.Txn(context.Background()).If(clientv3.Compare(clientv3.ModRevision(key), "=", revision)).
			Then(clientv3.OpPut(key, value)).Else(clientv3.OpGet(key)).Commit()
	})
	if response.Succeeded {
		return response.Header.Revision
	}
	found := response.Responses[0].GetResponseRange().Kvs
	require(attempts > 1 && len(found) == 1 && string(found[0].Value) == value, "%s has changed since revision %d", key, revision)
	return found[0].ModRevision
}

func compact(client *clientv3.Client, revision int64) {
	attempts := 0
	admitted(func() (*clientv3.CompactResponse, error) {
		attempts++
		response, err := client.Compact(context.Background(), revision)
		if attempts > 1 && errors.Is(err, rpctypes.ErrCompacted) {
			err = nil
		}
		return response, err
	})
}

// watchUpdates returns when it has seen every update with its previous value.
func watchUpdates(client *clientv3.Client, from int64) {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	responses := client.Watch(ctx, loadPrefix, clientv3.WithPrefix(), clientv3.WithPrevKV(), clientv3.WithRev(from))
	for seen := 0; seen < *updateCount; {
		response, isOpen := <-responses
		require(isOpen, "the watch ended after %d events", seen)
		check(response.Err())
		for _, event := range response.Events {
			require(event.PrevKv != nil, "the event at revision %d has no previous value", event.Kv.ModRevision)
		}
		seen += len(response.Events)
	}
}
