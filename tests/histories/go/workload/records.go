// SPDX-License-Identifier: Apache-2.0

package workload

import (
	"crypto/rand"
	"time"

	"chronik.dev/histories/history"
	"github.com/twmb/franz-go/pkg/kgo"
)

// Values are noise of this size, so that a round fills several journal files and chunks.
const valueBytes = 1000

// newRecord returns a record whose key is a new ID. The source may be empty.
func (w *Workload) newRecord(to partition, source string) *kgo.Record {
	value := make([]byte, valueBytes)
	rand.Read(value)
	return &kgo.Record{Topic: to.topic, Partition: to.number, Offset: history.NoOffset, Key: []byte(w.unique("r")), Value: value,
		Headers: []kgo.RecordHeader{{Key: "source", Value: []byte(source)}}}
}

func describe(records ...*kgo.Record) []history.Record {
	var described []history.Record
	for _, r := range records {
		if !r.Attrs.IsControl() {
			described = append(described, history.Record{Partition: partition{r.Topic, r.Partition}.String(), Offset: r.Offset,
				ID: string(r.Key), Source: string(r.Headers[0].Value), Tombstone: r.Value == nil})
		}
	}
	return described
}

// noteOffset records the offset with which the record at this index of a write was acknowledged.
func (w *Workload) noteOffset(write *history.Op, index int, acknowledged *kgo.Record) {
	w.Recorder.Update(func(time.Duration) { write.Records[index].Offset = acknowledged.Offset })
}
