// SPDX-License-Identifier: Apache-2.0

package check

import (
	"chronik.dev/histories/history"
	"github.com/anishathalye/porcupine"
)

// offsetModel is the committed offset of one group and partition: a register.
var offsetModel = porcupine.Model{
	Init: func() any { return int64(history.NoOffset) },
	Step: func(state, input, _ any) (bool, any) {
		o := input.(*op)
		if o.Kind == history.Commit {
			return true, o.Value
		}
		return o.Value == state, state
	},
}

// offsetOperations leaves out commits with an unknown outcome whose value no fetch returned. Values are unique, so such a
// commit explains nothing, and each one would double the search.
func offsetOperations(ops []*op) operations {
	fetched := map[int64]bool{}
	for _, o := range ops {
		if o.Kind == history.Fetch && o.Outcome == history.OK {
			fetched[o.Value] = true
		}
	}
	all := operations{}
	for _, o := range ops {
		observed := o.Kind == history.Commit && o.Outcome == history.Unknown && fetched[o.Value]
		if observed || (o.Kind == history.Commit || o.Kind == history.Fetch) && o.Outcome == history.OK {
			all.add(o, nil)
		}
	}
	return all
}
