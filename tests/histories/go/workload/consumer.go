// SPDX-License-Identifier: Apache-2.0

package workload

import (
	"context"
	"math/rand/v2"
	"time"

	"chronik.dev/histories/history"
	"github.com/twmb/franz-go/pkg/kgo"
)

// consume reads all partitions from their beginning for some time. A short time makes its successor read old records
// again, from other leaders and from the sink.
func (w *Workload) consume(lifetime time.Duration, random *rand.Rand) {
	process := w.unique("consumer")
	client := w.newClient(process, kgo.ConsumeTopics("plain", "tiered", "atomic", "copies"))
	defer client.Close()
	ctx, cancel := context.WithTimeout(w.ctx, lifetime)
	defer cancel()
	for ctx.Err() == nil && w.pause(random, 50*time.Millisecond) {
		client.PollFetches(ctx).EachPartition(func(fetched kgo.FetchTopicPartition) {
			if fetched.Topic == "" || len(fetched.Records) == 0 && fetched.Err == nil {
				return
			}
			op := w.Recorder.Begin(history.Op{Process: process, Kind: history.Poll,
				Key: partition{fetched.Topic, fetched.Partition}.String(), Records: describe(fetched.Records...)})
			w.Recorder.End(op, outcomeOfRead(fetched.Err), fetched.Err)
		})
	}
}
