// Lock pairs through etcd's own client and its concurrency package. Each caller has a lock of its own, and all share one
// connection and one lease. It counts pairs as bench/load-generator/whole-pairs.ts does, and prints one line of JSON.
package main

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"log"
	"os"
	"sync"
	"syscall"
	"time"

	"go.etcd.io/etcd/clientv3"
	"go.etcd.io/etcd/clientv3/concurrency"
)

// tally decides which pairs count: those that begin within the window, which opens when each caller has made a pair.
type tally struct {
	sync.Mutex
	callers           int
	warmUntil, from   time.Time
	window, spent     time.Duration
	started, finished map[int]bool
	pairs             int
}

// ended returns whether the load is over.
func (t *tally) ended(caller int, askedAt, endedAt time.Time) bool {
	t.Lock()
	defer t.Unlock()
	if t.from.IsZero() {
		t.started[caller] = true
		if len(t.started) == t.callers && !endedAt.Before(t.warmUntil) {
			t.from = endedAt
		}
	} else if !askedAt.Before(t.from) && !t.finished[caller] {
		t.pairs++
		t.spent += endedAt.Sub(askedAt)
		if endedAt.Sub(t.from) >= t.window {
			t.finished[caller] = true
		}
	}
	return len(t.finished) == t.callers
}

func main() {
	endpoint := flag.String("endpoint", "", "HOST:PORT of one server")
	callers := flag.Int("callers", 256, "pairs at once")
	warm := flag.Duration("warm", 0, "load that does not count")
	window := flag.Duration("window", time.Second, "load that counts")
	flag.Parse()

	ctx, cancel := context.WithTimeout(context.Background(), *warm+*window+time.Minute)
	defer cancel()
	client, err := clientv3.New(clientv3.Config{Endpoints: []string{*endpoint}, Context: ctx})
	check(err)
	defer client.Close()
	session, err := concurrency.NewSession(client, concurrency.WithTTL(10))
	check(err)
	defer session.Close()

	startedAt, cpuBefore := time.Now(), cpuTime()
	t := tally{callers: *callers, warmUntil: startedAt.Add(*warm), window: *window}
	t.started, t.finished = map[int]bool{}, map[int]bool{}
	var running sync.WaitGroup
	for caller := 0; caller < *callers; caller++ {
		running.Add(1)
		go func(caller int) {
			defer running.Done()
			lock := concurrency.NewMutex(session, fmt.Sprintf("bench/go/%d", caller))
			for askedAt, isOver := time.Now(), false; !isOver; {
				check(lock.Lock(ctx))
				check(lock.Unlock(ctx))
				endedAt := time.Now()
				isOver = t.ended(caller, askedAt, endedAt)
				askedAt = endedAt
			}
		}(caller)
	}
	running.Wait()

	check(json.NewEncoder(os.Stdout).Encode(map[string]float64{
		"perSecond": float64(t.callers*t.pairs) / t.spent.Seconds(),
		"cpuShare":  (cpuTime() - cpuBefore).Seconds() / time.Since(startedAt).Seconds(),
	}))
}

func cpuTime() time.Duration {
	var usage syscall.Rusage
	check(syscall.Getrusage(syscall.RUSAGE_SELF, &usage))
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
