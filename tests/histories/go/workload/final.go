// SPDX-License-Identifier: Apache-2.0

package workload

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"chronik.dev/histories/history"
	"github.com/twmb/franz-go/pkg/kgo"
)

// readFinalState runs after all clients have stopped.
func (w *Workload) readFinalState() {
	for _, id := range slices.Concat(transactionalIDs, copierIDs) {
		op := w.Recorder.Begin(history.Op{Process: "final", Kind: history.Fence, Key: id})
		err := w.retry(func() error { return w.fence(id) })
		w.Recorder.End(op, outcomeOfWrite(err), err)
	}
	w.readPartitions(history.FinalRead)
	// The response to a deletion names the topic that existed, if any.
	for number := range w.names.open {
		w.changeTopic(number%len(w.Brokers), history.Op{Kind: history.DeleteTopic, Key: topicName(number)})
	}
}

// ReadRestored reads all partitions again, after Finish.
func (w *Workload) ReadRestored() {
	w.readPartitions(history.RestoredRead)
}

func (w *Workload) readPartitions(kind history.Kind) {
	var readers sync.WaitGroup
	read := func(kind history.Kind, of partition) {
		readers.Go(func() {
			op := w.Recorder.Begin(history.Op{Process: "final", Kind: kind, Key: of.String()})
			records, end, err := w.readWhole(of)
			w.Recorder.Update(func(time.Duration) { op.Records = records })
			w.endRead(op, end, err)
		})
	}
	for _, of := range slices.Concat(appended, transacted, copies) {
		read(kind, of)
	}
	if w.Tiered {
		read(history.TableRead, table)
	}
	readers.Wait()
}

// fence ends a transaction that was left open. Its timeout may be far away if it began while a clock was ahead.
func (w *Workload) fence(id string) error {
	client := w.newClient("final", kgo.TransactionalID(id))
	defer client.Close()
	ctx, cancel := context.WithTimeout(context.Background(), abandonAfter)
	defer cancel()
	_, _, err := client.ProducerID(ctx)
	return err
}

// readWhole reads up to the high watermark with read_committed, so it fails at a transaction that never ends.
func (w *Workload) readWhole(of partition) (records []history.Record, end int64, err error) {
	if err := w.retry(func() error { end, err = w.highWatermark(of); return err }); err != nil {
		return nil, 0, err
	}
	client := w.newClient("final", kgo.KeepControlRecords(),
		kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{of.topic: {of.number: kgo.NewOffset().AtStart()}}))
	defer client.Close()
	ctx, cancel := context.WithTimeout(context.Background(), w.Recovery)
	defer cancel()
	for next := int64(0); next < end; {
		if ctx.Err() != nil {
			return records, end, fmt.Errorf("no record arrived at offset %d", next)
		}
		if fetched := client.PollFetches(ctx).Records(); len(fetched) > 0 {
			records, next = append(records, describe(fetched...)...), fetched[len(fetched)-1].Offset+1
		}
	}
	return records, end, nil
}

func (w *Workload) highWatermark(of partition) (end int64, err error) {
	for _, address := range w.Brokers {
		c := &connection{address: address, tls: w.tls}
		end, err = c.endOffset(of)
		c.close()
		if err == nil {
			break
		}
	}
	return end, err
}
