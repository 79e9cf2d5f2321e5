// SPDX-License-Identifier: Apache-2.0

package check

import (
	"chronik.dev/histories/history"
	"github.com/anishathalye/porcupine"
)

// appendModel is a partition without transactions. Its state is the end offset: an append gets it and adds one, and a read
// returns it. The output of either is that offset.
var appendModel = porcupine.Model{
	Init: func() any { return int64(0) },
	Step: func(state, input, output any) (bool, any) {
		if input.(*op).Kind == history.Append {
			return output == state, state.(int64) + 1
		}
		return output == state, state
	},
}

// appendOperations takes the offset of an append without a response from the final read. An append has taken effect once
// a consumer has its record, even if the producer still waits.
func appendOperations(l *logs) operations {
	firstRead := map[string]int64{}
	for _, read := range l.reads {
		if known, found := firstRead[read.ID]; !found || int64(read.op.Return) < known {
			firstRead[read.ID] = int64(read.op.Return)
		}
	}
	all := operations{}
	for _, o := range l.writes {
		if o.Kind != history.Append || l.finals[o.Key] == nil {
			continue
		}
		record := o.Records[0]
		if kept, found := l.kept[record.ID]; found && record.Offset == history.NoOffset {
			record = kept.Record
		}
		if record.Offset == history.NoOffset {
			continue
		}
		added := all.add(o, record.Offset)
		if read, found := firstRead[record.ID]; found {
			added.Return = max(added.Call, min(added.Return, read))
		}
	}
	for _, o := range l.ops {
		if (o.Kind == history.EndOffset || o.Kind == history.FinalRead) && o.Outcome == history.OK && all[o.Key] != nil {
			all.add(o, o.Value)
		}
	}
	return all
}
