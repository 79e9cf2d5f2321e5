// SPDX-License-Identifier: Apache-2.0

package workload

import (
	"fmt"
	"math/rand/v2"
	"time"

	"chronik.dev/histories/history"
	"github.com/twmb/franz-go/pkg/kgo"
)

var table = partition{"table", 0}

// put writes to the compacted topic. The keys in use move on, so that most deleted keys are never written again.
func (w *Workload) put(random *rand.Rand) {
	process := w.unique("putter")
	client := w.newClient(process, kgo.StopProducerOnDataLossDetected())
	defer client.Close()
	for count := 0; w.pause(random, 40*time.Millisecond); count++ {
		record, key := w.newRecord(table, ""), count/3+random.IntN(4)
		if random.IntN(4) == 0 {
			record.Value, key = nil, random.IntN(key+1)
		}
		record.Key = fmt.Append(nil, "k", key)
		op := w.Recorder.Begin(history.Op{Process: process, Kind: history.Put, Key: table.String(), Records: describe(record)})
		done := make(chan error, 1)
		client.Produce(w.ctx, record, func(_ *kgo.Record, err error) { done <- err })
		select {
		case <-w.ctx.Done():
		case err := <-done:
			w.Recorder.End(op, outcomeOfWrite(err), err)
			if err != nil {
				return
			}
			w.noteOffset(op, 0, record)
		}
	}
}
