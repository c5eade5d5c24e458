package main

import (
	"context"
	cryptorand "crypto/rand"
	"errors"
	"flag"
	"fmt"
	"math/rand"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
)

var (
	connections = flag.Int("connections", 30, "connections of a load, spread over the servers")
	inFlight    = flag.Int("inflight", 16, "concurrent calls on each connection")
	valueBytes  = flag.Int("size", 100, "bytes of a value")
	keyCount    = flag.Int("keys", 10000, "the number of keys")
	firstKey    = flag.Int("first", 0, "fill: the number of keys that exist already")
	warmup      = flag.Duration("warmup", time.Second, "put, get: load before the measurement")
	duration    = flag.Duration("duration", 5*time.Second, "put, get, fanout: length of the measurement")
	pageSize    = flag.Int64("page", 500, "list: keys in a page")
	watchers    = flag.Int("watchers", 1000, "fanout: watchers of the key")
	serverPids  = flag.String("pids", "", "the processes of the servers, whose CPU time is reported")
	leaderPid   = flag.Int("leader-pid", 0, "failover: the process to kill")
)

const loadPrefix = "/bench/"

func loadKey(number int) string {
	return fmt.Sprintf("%s%09d", loadPrefix, number)
}

// loadValue is random, so that no server gains from compression.
func loadValue() string {
	value := make([]byte, *valueBytes)
	must(cryptorand.Read(value))
	return string(value)
}

// serverCPU returns the user and system time of all servers together.
func serverCPU() time.Duration {
	const tick = 10 * time.Millisecond // USER_HZ
	var total time.Duration
	for pid := range strings.FieldsFuncSeq(*serverPids, func(c rune) bool { return c == ',' }) {
		stat := string(must(os.ReadFile("/proc/" + pid + "/stat")))
		fields := strings.Fields(stat[strings.LastIndexByte(stat, ')')+1:])
		total += time.Duration(must(strconv.Atoi(fields[11]))+must(strconv.Atoi(fields[12]))) * tick
	}
	return total
}

func reportLatencies(latencies []time.Duration, elapsed, cpu time.Duration) {
	require(len(latencies) > 0, "nothing completed within %v", elapsed)
	slices.Sort(latencies)
	count := len(latencies)
	report(map[string]any{
		"count":  count,
		"per_s":  float64(count) / elapsed.Seconds(),
		"p50_ms": latencies[count/2].Seconds() * 1e3,
		"p99_ms": latencies[count*99/100].Seconds() * 1e3,
		"cpu_us": cpu.Seconds() * 1e6 / float64(count),
		"shed":   shedCalls.Load(),
	})
}

var shedCalls atomic.Int64

// isOverload reports the errors that etcd returns when a member applies entries too slowly or its disk stalls.
func isOverload(err error) bool {
	overloads := []error{rpctypes.ErrTooManyRequests, rpctypes.ErrTimeout, rpctypes.ErrTimeoutDueToLeaderFail, rpctypes.ErrLeaderChanged}
	return slices.ContainsFunc(overloads, func(overload error) bool { return errors.Is(err, overload) })
}

// overloadLimit is long because a lagging etcd member can reject its clients for as long as the other members accept writes.
const overloadLimit = 10 * time.Minute

// admitted repeats a call while the server is overloaded. An attempt that timed out may have taken effect.
func admitted[T any](call func() (T, error)) T {
	for began := time.Now(); ; {
		response, err := call()
		if !isOverload(err) || time.Since(began) > overloadLimit {
			return must(response, err)
		}
		shedCalls.Add(1)
		time.Sleep(50 * time.Millisecond)
	}
}

func admittedPut(client *clientv3.Client, key, value string) {
	admitted(func() (*clientv3.PutResponse, error) { return client.Put(context.Background(), key, value) })
}

func connectAll() []*clientv3.Client {
	clients := make([]*clientv3.Client, *connections)
	for number := range clients {
		clients[number] = connect(number)
		must(clients[number].Get(context.Background(), loadPrefix))
	}
	return clients
}

// measureCalls keeps a fixed number of calls in flight, and counts those that end after the warm-up.
func measureCalls(call func(client *clientv3.Client, key, value string)) {
	clients := connectAll()
	from := time.Now().Add(*warmup)
	until := from.Add(*duration)
	latencies := make([][]time.Duration, *connections**inFlight)
	var group sync.WaitGroup
	for worker := range latencies {
		group.Go(func() {
			for began := time.Now(); began.Before(until); began = time.Now() {
				call(clients[worker%len(clients)], loadKey(rand.Intn(*keyCount)), anyLoadValue())
				if ended := time.Now(); ended.After(from) && ended.Before(until) {
					latencies[worker] = append(latencies[worker], ended.Sub(began))
				}
			}
		})
	}
	time.Sleep(time.Until(from))
	before := serverCPU()
	time.Sleep(time.Until(until))
	cpu := serverCPU() - before
	group.Wait()
	reportLatencies(slices.Concat(latencies...), *duration, cpu)
}

// measureCount makes the calls numbered from 0 to count - 1, a fixed number at a time. Each returns its latency.
func measureCount(clients []*clientv3.Client, count int, call func(client *clientv3.Client, worker, number int) time.Duration) {
	latencies := make([]time.Duration, count)
	var next atomic.Int64
	var group sync.WaitGroup
	began, before := time.Now(), serverCPU()
	for worker := range len(clients) * *inFlight {
		group.Go(func() {
			for number := int(next.Add(1) - 1); number < count; number = int(next.Add(1) - 1) {
				latencies[number] = call(clients[worker%len(clients)], worker, number)
			}
		})
	}
	group.Wait()
	reportLatencies(latencies, time.Since(began), serverCPU()-before)
}

// loadValues are made in advance: the client shares the processors with the servers.
var loadValues [1024]string

func makeLoadValues() {
	for i := range loadValues {
		loadValues[i] = loadValue()
	}
}

func anyLoadValue() string {
	return loadValues[rand.Intn(len(loadValues))]
}

// measureCreates writes the keys in random order, because the names of Kubernetes' objects do not ascend.
func measureCreates() {
	makeLoadValues()
	order := rand.Perm(*keyCount)
	measureCount(connectAll(), *keyCount, func(client *clientv3.Client, _, number int) time.Duration {
		began := time.Now()
		admittedPut(client, loadKey(order[number]), anyLoadValue())
		return time.Since(began)
	})
}

func measurePuts() {
	makeLoadValues()
	measureCalls(admittedPut)
}

func measureGets() {
	fill()
	var options []clientv3.OpOption
	if *serializable {
		options = append(options, clientv3.WithSerializable())
	}
	measureCalls(func(client *clientv3.Client, key, _ string) {
		if len(must(client.Get(context.Background(), key, options...)).Kvs) != 1 {
			fail("%s is missing", key)
		}
	})
}

func fill() {
	const writers = 8
	batch := max(1, min(100, 1_000_000/(*valueBytes+100)))
	client := connect(0)
	var group sync.WaitGroup
	for writer := range writers {
		group.Go(func() {
			for first := *firstKey + writer*batch; first < *keyCount; first += writers * batch {
				var puts []clientv3.Op
				for number := first; number < min(first+batch, *keyCount); number++ {
					puts = append(puts, clientv3.OpPut(loadKey(number), loadValue()))
				}
				must(client.Txn(context.Background()).Then(puts...).Commit())
			}
		})
	}
	group.Wait()
}

// listAll reads all keys as Kubernetes does: in pages, at the revision of the first page. It returns that revision.
func listAll(client *clientv3.Client, visit func(page *clientv3.GetResponse)) int64 {
	from, revision, listed := loadPrefix, int64(0), 0
	for more := true; more; {
		page := must(client.Get(context.Background(), from, clientv3.WithRange(clientv3.GetPrefixRangeEnd(loadPrefix)),
			clientv3.WithLimit(*pageSize), clientv3.WithRev(revision)))
		require(page.Count == int64(*keyCount-listed), "after %d of %d keys, count is %d", listed, *keyCount, page.Count)
		if revision == 0 {
			revision = page.Header.Revision
		}
		visit(page)
		listed += len(page.Kvs)
		from, more = string(page.Kvs[len(page.Kvs)-1].Key)+"\x00", page.More
	}
	return revision
}

func measureList() {
	const passes = 3
	client := connect(0)
	began, before := time.Now(), serverCPU()
	for range passes {
		listAll(client, func(*clientv3.GetResponse) {})
	}
	report(map[string]any{"ms": time.Since(began).Seconds() * 1e3 / passes, "cpu_ms": (serverCPU() - before).Seconds() * 1e3 / passes})
}

// measureFanout puts one key again as soon as all watchers have seen the previous put.
// The latency of an event is the time from the call of Put to its arrival at a watcher.
func measureFanout() {
	const key = "/fanout"
	ctx := context.Background()
	clients := make([]*clientv3.Client, *connections)
	for number := range clients {
		clients[number] = connect(number)
	}
	arrivals := make(chan time.Time, *watchers)
	for number := range *watchers {
		responses := clients[number%len(clients)].Watch(ctx, key, clientv3.WithCreatedNotify())
		require((<-responses).Created, "watcher %d was not created", number)
		go func() {
			for response := range responses {
				check(response.Err())
				for range response.Events {
					arrivals <- time.Now()
				}
			}
		}()
	}
	var latencies []time.Duration
	began, before := time.Now(), serverCPU()
	for time.Since(began) < *duration {
		sent := time.Now()
		must(clients[0].Put(ctx, key, loadValue()))
		for range *watchers {
			latencies = append(latencies, (<-arrivals).Sub(sent))
		}
	}
	reportLatencies(latencies, time.Since(began), serverCPU()-before)
}

// measureFailover needs the followers as endpoints. It starts a new put every few milliseconds, because etcd lets a put that
// was forwarded to a dead leader wait for its timeout.
func measureFailover() {
	const key, interval = "/failover", 5 * time.Millisecond
	require(*leaderPid > 0, "failover needs --leader-pid")
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	clients := make([]*clientv3.Client, len(servers()))
	for number := range clients {
		clients[number] = connect(number)
		must(clients[number].Put(ctx, key, ""))
	}
	check(syscall.Kill(*leaderPid, syscall.SIGKILL))
	killed := time.Now()
	acknowledged := make(chan struct{})
	for attempt := 0; ; attempt++ {
		select {
		case <-acknowledged:
			report(map[string]any{"ms": time.Since(killed).Seconds() * 1e3})
			return
		case <-ctx.Done():
			fail("no put succeeded within a minute")
		case <-time.After(interval):
			go func() {
				if _, err := clients[attempt%len(clients)].Put(ctx, key, ""); err == nil {
					acknowledged <- struct{}{}
				}
			}()
		}
	}
}
