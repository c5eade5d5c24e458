package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"strconv"
	"strings"
	"sync"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3election/v3electionpb"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3lock/v3lockpb"
	"google.golang.org/grpc"
)

// recipes prints one line for each check that passes. The lines do not depend on timing, so two servers must print the same.
// All keys are below /recipes/.
func recipes() {
	ctx, cancel := context.WithTimeout(context.Background(), 3*time.Minute)
	defer cancel()
	for _, recipe := range []func(context.Context) string{
		mutexIsExclusive,
		mutexServesWaitersInOrder,
		mutexOutlivesDeadHolder,
		mutexExcludesLockService,
		electionIncludesElectionService,
		transfersKeepTheirSum,
		largeRevisionArrivesInFragments,
		rangeStreamEqualsRange,
	} {
		fmt.Println(recipe(ctx))
	}
}

func newSession(number int, options ...concurrency.SessionOption) *concurrency.Session {
	return must(concurrency.NewSession(connect(number), options...))
}

func waitForKeys(ctx context.Context, client *clientv3.Client, prefix string, count int64) {
	for must(client.Get(ctx, prefix, clientv3.WithPrefix(), clientv3.WithCountOnly())).Count != count {
		time.Sleep(50 * time.Millisecond)
	}
}

func readNumber(ctx context.Context, client *clientv3.Client, key string) int {
	return must(strconv.Atoi(string(must(client.Get(ctx, key)).Kvs[0].Value)))
}

func mutexIsExclusive(ctx context.Context) string {
	const workers, rounds, counter = 6, 10, "/recipes/counter"
	client := connect(0)
	must(client.Put(ctx, counter, "0"))
	var group sync.WaitGroup
	for worker := range workers {
		group.Go(func() {
			session := newSession(worker)
			mutex := concurrency.NewMutex(session, "/recipes/exclusive")
			for range rounds {
				check(mutex.Lock(ctx))
				next := clientv3.OpPut(counter, strconv.Itoa(readNumber(ctx, session.Client(), counter)+1))
				guarded := must(session.Client().Txn(ctx).If(mutex.IsOwner()).Then(next).Commit())
				require(guarded.Succeeded, "the holder of a mutex is not its owner")
				check(mutex.Unlock(ctx))
			}
			check(session.Close())
		})
	}
	group.Wait()
	count := readNumber(ctx, client, counter)
	require(count == workers*rounds, "%d increments under a mutex gave %d", workers*rounds, count)
	return fmt.Sprintf("mutex: counted to %d", count)
}

func mutexServesWaitersInOrder(ctx context.Context) string {
	const name, waiters = "/recipes/fair", 4
	holder := newSession(0)
	check(concurrency.NewMutex(holder, name).Lock(ctx))
	err := concurrency.NewMutex(newSession(1), name).TryLock(ctx)
	require(errors.Is(err, concurrency.ErrLocked), "TryLock of a held mutex: %v", err)

	served := make(chan int)
	for waiter := range waiters {
		go func() {
			session := newSession(waiter)
			check(concurrency.NewMutex(session, name).Lock(ctx))
			served <- waiter
			check(session.Close())
		}()
		waitForKeys(ctx, holder.Client(), name+"/", int64(waiter+2))
	}
	check(holder.Close())
	for expected := range waiters {
		waiter := <-served
		require(waiter == expected, "waiter %d got the mutex before waiter %d", waiter, expected)
	}
	return "mutex: waiters are served in order"
}

func mutexOutlivesDeadHolder(ctx context.Context) string {
	const name = "/recipes/orphan"
	holder := newSession(1, concurrency.WithTTL(5))
	check(concurrency.NewMutex(holder, name).Lock(ctx))
	holder.Orphan()
	successor := newSession(2)
	check(concurrency.NewMutex(successor, name).Lock(ctx))
	left := must(successor.Client().TimeToLive(ctx, holder.Lease())).TTL
	require(left <= 0, "the mutex has a new holder while the lease of the old one has %d s left", left)
	return "mutex: released when the holder's lease expires"
}

func mutexExcludesLockService(ctx context.Context) string {
	const name = "/recipes/service"
	first, second := newSession(0), newSession(1)
	mutex := concurrency.NewMutex(first, name)
	check(mutex.Lock(ctx))

	service := v3lockpb.NewLockClient(second.Client().ActiveConnection())
	request := &v3lockpb.LockRequest{Name: []byte(name), Lease: int64(second.Lease())}
	if *user == "" { // with authentication, etcd lacks the permission to delete the key of a cancelled call
		impatient, giveUp := context.WithCancel(ctx)
		abandoned := make(chan error)
		go func() {
			_, err := service.Lock(impatient, request)
			abandoned <- err
		}()
		waitForKeys(ctx, first.Client(), name+"/", 2)
		giveUp()
		require(<-abandoned != nil, "the Lock service granted a held lock")
		waitForKeys(ctx, first.Client(), name+"/", 1)
	}

	granted := make(chan *v3lockpb.LockResponse)
	go func() { granted <- must(service.Lock(ctx, request)) }()
	waitForKeys(ctx, first.Client(), name+"/", 2)
	check(mutex.Unlock(ctx))
	key := (<-granted).Key
	require(string(key) == fmt.Sprintf("%s/%x", name, second.Lease()), "the Lock service used the key %s", key)
	err := mutex.TryLock(ctx)
	require(errors.Is(err, concurrency.ErrLocked), "TryLock while the Lock service holds the lock: %v", err)
	must(service.Unlock(ctx, &v3lockpb.UnlockRequest{Key: key}))
	check(mutex.TryLock(ctx))
	return "mutex: shares its keys with the Lock service"
}

func electionIncludesElectionService(ctx context.Context) string {
	const name = "/recipes/election"
	first, second := newSession(0), newSession(1)
	election := concurrency.NewElection(first, name)
	service := v3electionpb.NewElectionClient(second.Client().ActiveConnection())
	_, err := election.Leader(ctx)
	require(errors.Is(err, concurrency.ErrElectionNoLeader), "Leader before a campaign: %v", err)

	check(election.Campaign(ctx, "first"))
	observed := concurrency.NewElection(newSession(2), name).Observe(ctx)
	stream := must(service.Observe(ctx, &v3electionpb.LeaderRequest{Name: []byte(name)}))
	var seen []string
	expect := func(value string) {
		byClient, byService := string((<-observed).Kvs[0].Value), string(must(stream.Recv()).Kv.Value)
		require(byClient == value && byService == value, "observers saw %q and %q instead of %q", byClient, byService, value)
		seen = append(seen, value)
	}
	expect("first")

	elected := make(chan *v3electionpb.LeaderKey)
	go func() {
		request := &v3electionpb.CampaignRequest{Name: []byte(name), Lease: int64(second.Lease()), Value: []byte("second")}
		elected <- must(service.Campaign(ctx, request)).Leader
	}()
	waitForKeys(ctx, first.Client(), name+"/", 2)
	check(election.Proclaim(ctx, "first again"))
	expect("first again")
	check(election.Resign(ctx))
	leader := <-elected
	expect("second")
	must(service.Proclaim(ctx, &v3electionpb.ProclaimRequest{Leader: leader, Value: []byte("second again")}))
	expect("second again")
	return "election: " + strings.Join(seen, ", ")
}

func transfersKeepTheirSum(ctx context.Context) string {
	const accounts, workers, rounds, opening = 4, 6, 15, 100
	account := func(number int) string { return fmt.Sprintf("/recipes/account/%d", number%accounts) }
	client := connect(0)
	for number := range accounts {
		must(client.Put(ctx, account(number), strconv.Itoa(opening)))
	}
	var group sync.WaitGroup
	for worker := range workers {
		group.Go(func() {
			own := connect(worker)
			for round := range rounds {
				must(concurrency.NewSTM(own, func(stm concurrency.STM) error {
					add := func(key string, amount int) { stm.Put(key, strconv.Itoa(must(strconv.Atoi(stm.Get(key)))+amount)) }
					add(account(worker+round), -round)
					add(account(worker+round+1), round)
					return nil
				}, concurrency.WithAbortContext(ctx)))
			}
		})
	}
	group.Wait()
	var balances []int
	sum := 0
	for number := range accounts {
		balances = append(balances, readNumber(ctx, client, account(number)))
		sum += balances[number]
	}
	require(sum == accounts*opening, "the balances %v do not add up to %d", balances, accounts*opening)
	return fmt.Sprintf("stm: balances %v", balances)
}

const largeKeys, largeValueBytes = 8, 600_000

func putLargeValues(ctx context.Context, client *clientv3.Client, prefix string) {
	for number := range largeKeys {
		must(client.Put(ctx, prefix+strconv.Itoa(number), strings.Repeat("x", largeValueBytes)))
	}
}

// smallMessages returns a client that accepts less than the large values together.
func smallMessages() *clientv3.Client {
	client := connect(1)
	client.Watcher = clientv3.NewWatchFromWatchClient(limitedWatchClient{pb.NewWatchClient(client.ActiveConnection())}, client)
	return client
}

const smallMessageBytes = 3 << 20

type limitedWatchClient struct{ pb.WatchClient }

func (c limitedWatchClient) Watch(ctx context.Context, options ...grpc.CallOption) (pb.Watch_WatchClient, error) {
	return c.WatchClient.Watch(ctx, append(options, grpc.MaxCallRecvMsgSize(smallMessageBytes))...)
}

func largeRevisionArrivesInFragments(ctx context.Context) string {
	const prefix = "/recipes/fragments/"
	client := smallMessages()
	putLargeValues(ctx, client, prefix)
	deletion := must(client.Delete(ctx, prefix, clientv3.WithPrefix()))
	response := <-client.Watch(ctx, prefix, clientv3.WithPrefix(), clientv3.WithRev(deletion.Header.Revision),
		clientv3.WithPrevKV(), clientv3.WithFragment())
	check(response.Err())
	require(len(response.Events) == largeKeys, "the fragments of one deletion have %d events", len(response.Events))
	for _, event := range response.Events {
		require(len(event.PrevKv.Value) == largeValueBytes, "%s lost its previous value", event.Kv.Key)
	}
	return fmt.Sprintf("watch: %d events in fragments", len(response.Events))
}

func rangeStreamEqualsRange(ctx context.Context) string {
	const prefix = "/recipes/stream/"
	client := connect(2)
	putLargeValues(ctx, client, prefix)
	request := &pb.RangeRequest{Key: []byte(prefix), RangeEnd: []byte(clientv3.GetPrefixRangeEnd(prefix)), Limit: largeKeys - 1}
	stream := must(pb.NewKVClient(client.ActiveConnection()).RangeStream(ctx, request, grpc.MaxCallRecvMsgSize(math.MaxInt32)))
	var keys []string
	var last *pb.RangeResponse
	for {
		piece, err := stream.Recv()
		if err == io.EOF {
			break
		}
		check(err)
		last = piece.RangeResponse
		for _, kv := range last.Kvs {
			keys = append(keys, strings.TrimPrefix(string(kv.Key), prefix))
		}
	}
	require(len(keys) == largeKeys-1 && last.More && last.Count == largeKeys && last.Header.GetRevision() > 0,
		"RangeStream returned %v, more %t, count %d, header %v", keys, last.More, last.Count, last.Header)
	return fmt.Sprintf("range stream: %v of %d", keys, last.Count)
}
