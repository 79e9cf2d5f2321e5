// SPDX-License-Identifier: Apache-2.0

package workload

import (
	"context"
	"errors"
	"math/rand/v2"
	"time"

	"chronik.dev/histories/history"
	"github.com/twmb/franz-go/pkg/kgo"
)

const (
	transactionTimeout = 5 * time.Second
	// A client gives a transaction up after this time. Its successor has the same transactional id, and fences it.
	abandonAfter = 8 * time.Second
)

// transact writes transactions to random partitions, and aborts a quarter of them.
func (w *Workload) transact(id string, random *rand.Rand) {
	process := w.unique(id)
	client := w.newClient(process, kgo.TransactionalID(id), kgo.TransactionTimeout(transactionTimeout))
	defer client.Close()
	end := func(ctx context.Context, commit kgo.TransactionEndTry) (bool, error) {
		return bool(commit), client.EndTransaction(ctx, commit)
	}
	for w.pause(random, 200*time.Millisecond) && begin(client.BeginTransaction) == nil {
		var records []*kgo.Record
		for range 2 + random.IntN(3) {
			records = append(records, w.newRecord(pick(random, transacted), ""))
		}
		op := history.Op{Process: process, Kind: history.Transaction}
		if w.write(client, op, records, random.IntN(4) > 0, end) != nil {
			return
		}
	}
}

// copy is a member of a consumer group that copies "plain" to "copies" exactly once.
func (w *Workload) copy(id string, random *rand.Rand) {
	process := w.unique(id)
	session, err := kgo.NewGroupTransactSession(w.clientOptions(process, kgo.TransactionalID(id),
		kgo.TransactionTimeout(transactionTimeout), kgo.ConsumerGroup("copiers"), kgo.ConsumeTopics("plain"),
		kgo.SessionTimeout(3*time.Second), kgo.HeartbeatInterval(500*time.Millisecond), kgo.RebalanceTimeout(5*time.Second))...)
	if err != nil {
		panic(err) // the options are wrong
	}
	defer session.Close()
	for w.pause(random, 300*time.Millisecond) {
		var records []*kgo.Record
		for _, source := range session.PollRecords(w.ctx, 50).Records() {
			records = append(records, w.newRecord(copies[source.Partition], string(source.Key)))
		}
		if len(records) == 0 {
			continue
		}
		op := history.Op{Process: process, Kind: history.Copy}
		if begin(session.Begin) != nil || w.write(session.Client(), op, records, random.IntN(8) > 0, session.End) != nil {
			return
		}
	}
}

// begin limits the time that a transaction takes to begin: franz-go repeats InitProducerId for as long as the previous
// transaction has not ended, until the client is closed.
func begin(start func() error) error {
	result := make(chan error, 1)
	go func() { result <- start() }()
	select {
	case err := <-result:
		return err
	case <-time.After(abandonAfter):
		return context.DeadlineExceeded
	}
}

// write sends the records of a transaction that has begun, and ends it. After an error the client must not be used again.
func (w *Workload) write(client *kgo.Client, call history.Op, records []*kgo.Record, commit bool,
	end func(context.Context, kgo.TransactionEndTry) (committed bool, err error)) error {
	ctx, cancel := context.WithTimeout(context.Background(), abandonAfter)
	defer cancel()
	call.Records = describe(records...)
	op := w.Recorder.Begin(call)
	if err := w.send(ctx, client, op, records); err != nil {
		w.Recorder.End(op, history.Failed, err)
		return err
	}
	if commit {
		w.Recorder.Update(func(now time.Duration) { op.Ending = now })
	}
	committed, err := end(ctx, kgo.TransactionEndTry(commit))
	switch {
	case commit && err != nil:
		w.Recorder.End(op, history.Unknown, err)
	case committed:
		w.Recorder.End(op, history.OK, nil)
	default:
		w.Recorder.End(op, history.Failed, err)
	}
	return err
}

// send waits for the acknowledgements, or for the context: franz-go itself never gives up a batch that it has sent.
func (w *Workload) send(ctx context.Context, client *kgo.Client, op *history.Op, records []*kgo.Record) (err error) {
	results := make(chan error, len(records))
	for i, record := range records {
		client.Produce(ctx, record, func(record *kgo.Record, err error) {
			if err == nil {
				w.noteOffset(op, i, record)
			}
			results <- err
		})
	}
	for range records {
		select {
		case result := <-results:
			if err == nil {
				err = result
			}
		case <-ctx.Done():
			return errors.Join(err, ctx.Err())
		}
	}
	return err
}
