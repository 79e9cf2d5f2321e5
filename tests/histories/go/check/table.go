// SPDX-License-Identifier: Apache-2.0

package check

import "chronik.dev/histories/history"

// checkTable requires that each read of the compacted topic ends with the newest acknowledged record of every key.
func checkTable(report *Report, ops []*op) {
	newest, maybeDeleted := map[string]*op{}, map[string]bool{}
	for _, o := range ops {
		switch {
		case o.Kind == history.Put && o.Outcome == history.OK:
			newest[o.Records[0].ID] = o
		case o.Kind == history.Put && o.Records[0].Tombstone:
			maybeDeleted[o.Records[0].ID] = true
		case o.Kind == history.TableRead && o.Outcome == history.OK:
			checkTableRead(report, o, newest, maybeDeleted)
			report.Compacted += o.Value - int64(len(o.Records))
		case o.Kind == history.TableRead:
			report.add("unreadable-partition", []*op{o}, "%s was not read to its end", o.Key)
		}
	}
}

func checkTableRead(report *Report, read *op, newest map[string]*op, maybeDeleted map[string]bool) {
	last := map[string]history.Record{}
	for _, record := range read.Records {
		last[record.ID] = record
	}
	for key, put := range newest {
		written := put.Records[0]
		got, found := last[key]
		switch {
		case found && (got == written || got.Offset > written.Offset):
		case written.Tombstone && found && !got.Tombstone:
			report.add("resurrected-key", []*op{put, read}, "%v is back after its deletion", got)
		case !written.Tombstone && (found || !maybeDeleted[key]):
			report.add("lost-write", []*op{put, read}, "%v is the newest of its key, but the read lacks it", written)
		}
	}
}
