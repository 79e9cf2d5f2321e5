// SPDX-License-Identifier: Apache-2.0

package check

import (
	"slices"

	"chronik.dev/histories/history"
)

// checkTransactions requires that a transaction becomes visible whole or not at all, and only through its commit.
func checkTransactions(report *Report, l *logs) {
	for _, read := range l.reads {
		write := l.writer[read.ID].op
		if write == nil || write.Kind == history.Append {
			continue
		}
		if write.Outcome == history.Failed {
			report.add("aborted-read", []*op{write, read.op}, "%v was read, but its transaction was aborted", read.Record)
		} else if write.Ending == 0 || read.op.Return < write.Ending {
			report.add("uncommitted-read", []*op{write, read.op}, "%v was read before its commit was requested", read.Record)
		}
	}
	for _, write := range l.writes {
		kept, gone := slices.IndexFunc(write.Records, l.isKept), slices.IndexFunc(write.Records, l.gone)
		if kept >= 0 && gone >= 0 {
			report.add("torn-transaction", []*op{write, l.finals[write.Records[gone].Partition]},
				"the final reads have %v of a transaction, but not %v", write.Records[kept], write.Records[gone])
		}
	}
}

// checkCopies requires exactly-once processing: the copies of a partition are a prefix of that partition.
func checkCopies(report *Report, l *logs) {
	for _, final := range l.ops {
		if final.Kind != history.FinalRead || len(final.Records) == 0 || final.Records[0].Source == "" {
			continue
		}
		source := l.finals[l.writer[final.Records[0].Source].Partition]
		if source == nil {
			continue
		}
		for i, copied := range final.Records {
			if i < len(source.Records) && copied.Source == source.Records[i].ID {
				continue
			}
			involved := []*op{l.writer[final.Records[max(0, i-1)].ID].op, l.writer[copied.ID].op}
			report.add("not-exactly-once", involved, "copy number %d is %v, of %s, which is not record number %d of %s",
				i, copied, copied.Source, i, source.Key)
			break
		}
	}
}
