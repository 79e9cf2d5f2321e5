// SPDX-License-Identifier: Apache-2.0

package check

import "chronik.dev/histories/history"

// checkRecords requires that every record has one place, and that it stays there once a client was told so.
func checkRecords(report *Report, l *logs) {
	var placed []sighting
	for _, write := range l.writes {
		for _, record := range write.Records {
			if record.Offset != history.NoOffset {
				placed = append(placed, sighting{record, write})
			}
			if write.Outcome == history.OK && l.gone(record) {
				report.add("lost-write", []*op{write, l.finals[record.Partition]},
					"%v was acknowledged, but the final read lacks it", record)
			}
		}
	}
	for _, read := range l.reads {
		write, written := l.writer[read.ID]
		if !written || write.Partition != read.Partition || write.Source != read.Source {
			report.add("phantom-record", []*op{write.op, read.op}, "%v was read, but not written there", read.Record)
		} else if write.op.Outcome == history.Unknown && l.gone(read.Record) {
			report.add("lost-write", []*op{write.op, read.op, l.finals[read.Partition]},
				"%v was read, but the final read lacks it", read.Record)
		}
	}
	checkPlaces(report, append(placed, l.reads...))
}

func checkPlaces(report *Report, sightings []sighting) {
	type place struct {
		partition string
		offset    int64
	}
	byID, byPlace, seen := map[string]sighting{}, map[place]sighting{}, map[history.Record]bool{}
	for _, s := range sightings {
		if seen[s.Record] {
			continue
		}
		seen[s.Record] = true
		at := place{s.Partition, s.Offset}
		if other, found := byID[s.ID]; found && other.Offset != s.Offset {
			report.add("duplicate-write", []*op{other.op, s.op}, "%v is also at offset %d", other.Record, s.Offset)
		}
		if other, found := byPlace[at]; found && other.ID != s.ID {
			report.add("inconsistent-offset", []*op{other.op, s.op}, "the offset of %v also holds %s", other.Record, s.ID)
		}
		byID[s.ID], byPlace[at] = s, s
	}
}

// checkOrder requires that a partition holds the records of each producer in the order in which they were sent.
func checkOrder(report *Report, l *logs) {
	type stream struct{ process, partition string }
	last := map[stream]sighting{}
	for _, write := range l.writes {
		for _, record := range write.Records {
			kept, found := l.kept[record.ID]
			if !found {
				continue
			}
			from := stream{write.Process, record.Partition}
			if before, found := last[from]; found && before.Offset > kept.Offset {
				report.add("reordered-write", []*op{before.op, write}, "%v was sent after %v", kept.Record, before.Record)
			}
			last[from] = sighting{kept.Record, write}
		}
	}
}
