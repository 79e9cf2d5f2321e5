// SPDX-License-Identifier: Apache-2.0

package check

import (
	"cmp"
	"slices"

	"chronik.dev/histories/history"
)

// checkPolls requires that a consumer, which starts at the beginning of a partition, sees each of its records once and
// in order.
func checkPolls(report *Report, l *logs) {
	type stream struct{ process, partition string }
	last := map[stream]sighting{}
	for _, read := range l.reads {
		from := stream{read.op.Process, read.Partition}
		before, found := last[from]
		if !found {
			before.Offset = history.NoOffset
		}
		last[from] = read
		if read.Offset <= before.Offset {
			report.add("offset-went-back", []*op{before.op, read.op}, "%v was read after %v", read.Record, before.Record)
		} else if next, found := l.after(read.Partition, before.Offset); found && next.Offset < read.Offset {
			report.add("skipped-record", []*op{l.writer[next.ID].op, before.op, read.op},
				"%s read %v without %v", from.process, read.Record, next)
		}
	}
}

// after returns the first record of a final read that lies behind an offset.
func (l *logs) after(partition string, offset int64) (history.Record, bool) {
	final := l.finals[partition]
	if final == nil {
		return history.Record{}, false
	}
	byOffset := func(record history.Record, offset int64) int { return cmp.Compare(record.Offset, offset) }
	i, _ := slices.BinarySearchFunc(final.Records, offset+1, byOffset)
	if i == len(final.Records) {
		return history.Record{}, false
	}
	return final.Records[i], true
}
