// SPDX-License-Identifier: Apache-2.0

// Package workload runs Kafka clients against a cluster and records their operations.
package workload

import (
	"context"
	"crypto/tls"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"chronik.dev/histories/check"
	"chronik.dev/histories/history"
	"github.com/twmb/franz-go/pkg/kgo"
)

// Options describe the cluster.
type Options struct {
	Brokers  []string // the addresses of nodes 1, 2 and so on
	Seed     uint64
	Slowdown float64       // multiplies the pauses of all clients
	Tiered   bool          // whether the cluster supports tiered topics, and keeps deleted keys deleted
	Recovery time.Duration // the longest wait for anything that must succeed once there are no faults
	tls      *tls.Config   // see Trust
}

// Workload is the set of all clients.
type Workload struct {
	Options
	Recorder *history.Recorder
	ctx      context.Context // ends when the clients are to stop
	stop     context.CancelFunc
	clients  sync.WaitGroup
	serial   atomic.Int64  // makes names and values unique
	old      []atomic.Bool // by index in Brokers; see SetOld
	names    topicNames
}

type partition struct {
	topic  string
	number int32
}

func (p partition) String() string {
	return fmt.Sprintf("%s-%d", p.topic, p.number)
}

var (
	appended   = []partition{{"plain", 0}, {"plain", 1}, {"tiered", 0}}
	transacted = []partition{{"atomic", 0}, {"atomic", 1}, {"atomic", 2}}
	copies     = []partition{{"copies", 0}, {"copies", 1}} // of "plain"

	transactionalIDs = []string{"writer-a", "writer-b"}
	copierIDs        = []string{"copier-a", "copier-b"}
)

func New(options Options) *Workload {
	w := &Workload{Options: options, Recorder: history.NewRecorder(), old: make([]atomic.Bool, len(options.Brokers))}
	w.ctx, w.stop = context.WithCancel(context.Background())
	return w
}

// Start creates the topics and starts the clients.
func (w *Workload) Start() error {
	if err := w.createTopics(); err != nil {
		return err
	}
	var clients []func(*rand.Rand)
	for range 3 {
		clients = append(clients, w.produce)
	}
	if w.Tiered {
		clients = append(clients, w.put)
	}
	for _, id := range transactionalIDs {
		clients = append(clients, func(random *rand.Rand) { w.transact(id, random) })
	}
	for _, id := range copierIDs {
		clients = append(clients, func(random *rand.Rand) { w.copy(id, random) })
	}
	for _, lifetime := range []time.Duration{time.Hour, 7 * time.Second} {
		clients = append(clients, func(random *rand.Rand) { w.consume(lifetime, random) })
	}
	for node := range w.Brokers {
		for _, probe := range []probe{w.readEndOffset, w.commitOffset, w.fetchOffset} {
			clients = append(clients, func(random *rand.Rand) { w.repeat(probe, node, random) })
		}
	}
	for i, client := range append(clients, w.changeTopics) {
		random := rand.New(rand.NewPCG(w.Seed, uint64(i)))
		// A client returns when it has failed, and a new one takes its place.
		w.clients.Go(func() {
			for w.pause(random, 100*time.Millisecond) {
				client(random)
			}
		})
	}
	return nil
}

// Note records an action of the nemesis.
func (w *Workload) Note(text string) {
	w.Recorder.Begin(history.Op{Kind: history.Note, Key: text})
}

// SetOld says whether a node runs release 0.1.0, whose reads of offsets and whose topic operations are not linearizable.
// Only producers and consumers use such a node.
func (w *Workload) SetOld(node int, old bool) {
	w.old[node-1].Store(old)
}

// Finish waits until every kind of client works again, stops them all, and reads the final state.
func (w *Workload) Finish() {
	w.Note(history.Healed)
	w.retry(func() (err error) {
		w.Recorder.Inspect(func(ops []*history.Op) {
			if stalled := check.Stalled(ops); len(stalled) > 0 {
				err = fmt.Errorf("waiting for %v", stalled)
			}
		})
		return err
	})
	w.stop()
	w.clients.Wait()
	w.readFinalState()
}

// retry repeats an attempt until it succeeds or the time for recovery is over, and returns its last error.
func (w *Workload) retry(attempt func() error) error {
	for deadline := time.Now().Add(w.Recovery); ; time.Sleep(200 * time.Millisecond) {
		if err := attempt(); err == nil || time.Now().After(deadline) {
			return err
		}
	}
}

// pause limits the rate of a client, and returns false once it is to stop.
func (w *Workload) pause(random *rand.Rand, mean time.Duration) bool {
	select {
	case <-w.ctx.Done():
	case <-time.After(time.Duration(2 * random.Float64() * w.Slowdown * float64(mean))):
	}
	return w.ctx.Err() == nil
}

func (w *Workload) unique(prefix string) string {
	return fmt.Sprintf("%s.%d", prefix, w.serial.Add(1))
}

// clientOptions shortens the timeouts, so that clients act during a fault instead of waiting for its end.
func (w *Workload) clientOptions(process string, more ...kgo.Opt) []kgo.Opt {
	return slices.Concat([]kgo.Opt{
		kgo.SeedBrokers(w.Brokers...),
		kgo.WithLogger(kgo.BasicLogger(os.Stderr, kgo.LogLevelWarn, func() string { return process + " " })),
		kgo.DialTimeout(time.Second),
		kgo.RequestTimeoutOverhead(time.Second),
		kgo.ProduceRequestTimeout(time.Second),
		kgo.RetryBackoffFn(func(int) time.Duration { return 100 * time.Millisecond }),
		kgo.MetadataMinAge(200 * time.Millisecond),
		kgo.MetadataMaxAge(5 * time.Second),
		kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.ProducerLinger(0),
		kgo.FetchMaxWait(500 * time.Millisecond),
		kgo.FetchIsolationLevel(kgo.ReadCommitted()),
		kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()),
	}, w.securityOptions(), more)
}

func (w *Workload) newClient(process string, more ...kgo.Opt) *kgo.Client {
	client, err := kgo.NewClient(w.clientOptions(process, more...)...)
	if err != nil {
		panic(err) // the options are wrong
	}
	return client
}

func pick[T any](random *rand.Rand, from []T) T {
	return from[random.IntN(len(from))]
}
