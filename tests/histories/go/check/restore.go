// SPDX-License-Identifier: Apache-2.0

package check

import (
	"slices"

	"chronik.dev/histories/history"
)

// checkRestore requires that a restore of the complete archive has the records of the final read, at their offsets.
func checkRestore(report *Report, l *logs) {
	for _, o := range l.ops {
		if final := l.finals[o.Key]; o.Kind == history.RestoredRead && final != nil {
			if o.Outcome != history.OK || !slices.Equal(o.Records, final.Records) {
				report.add("restore-differs", []*op{final, o}, "the restore has other records in %s", o.Key)
			}
		}
	}
}
