// SPDX-License-Identifier: Apache-2.0

package workload

import (
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

const ballastPartitions = 4

// Ballast begins to write more than a journal file holds to each partition of a topic that no checker reads. On a full disk
// the other clients alone would need many seconds to use up the space that the log store has allocated.
func (w *Workload) Ballast() {
	w.clients.Go(func() {
		client := w.newClient("ballast", kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.DisableIdempotentWrite(),
			kgo.ProducerBatchMaxBytes(256<<10))
		defer client.Close()
		ctx, cancel := context.WithTimeout(w.ctx, 5*time.Second)
		defer cancel()
		value := make([]byte, 100<<10)
		for i := range int32(15 * ballastPartitions) {
			client.Produce(ctx, &kgo.Record{Topic: "ballast", Partition: i % ballastPartitions, Value: value}, nil)
		}
		client.Flush(ctx)
	})
}
