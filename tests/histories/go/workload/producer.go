// SPDX-License-Identifier: Apache-2.0

package workload

import (
	"context"
	"math/rand/v2"
	"sync/atomic"
	"time"

	"chronik.dev/histories/history"
	"github.com/twmb/franz-go/pkg/kgo"
)

// produce is an idempotent producer that does not wait for one record before it sends the next. By default franz-go meets
// a sequence error by sending again under a new epoch, and the duplicates would not be the broker's.
func (w *Workload) produce(random *rand.Rand) {
	process := w.unique("producer")
	client := w.newClient(process, kgo.StopProducerOnDataLossDetected())
	defer client.Close()
	var failed atomic.Bool
	for !failed.Load() && w.pause(random, 60*time.Millisecond) {
		to := pick(random, appended)
		record := w.newRecord(to, "")
		op := w.Recorder.Begin(history.Op{Process: process, Kind: history.Append, Key: to.String(), Records: describe(record)})
		client.Produce(context.Background(), record, func(record *kgo.Record, err error) {
			if err == nil {
				w.noteOffset(op, 0, record)
			} else {
				failed.Store(true)
			}
			w.Recorder.End(op, outcomeOfWrite(err), err)
		})
	}
	// Nothing may be in flight during the final read. Close fails the records that are left.
	ctx, cancel := context.WithTimeout(context.Background(), w.Recovery)
	defer cancel()
	client.Flush(ctx)
}
