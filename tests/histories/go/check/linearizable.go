// SPDX-License-Identifier: Apache-2.0

package check

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"time"

	"chronik.dev/histories/history"
	"github.com/anishathalye/porcupine"
)

const excerptSide = 4 // operations that are shown on each side of the point at which no order is left

// operations holds the input of Porcupine by key; the keys are independent objects. Each Input is an *op.
type operations map[string][]porcupine.Operation

// add includes an operation. One with an unknown outcome never returns, so Porcupine may place it behind all others, which
// is the same as having no effect.
func (all operations) add(o *op, output any) *porcupine.Operation {
	end := int64(o.Return)
	if o.Outcome == history.Unknown {
		end = math.MaxInt64
	}
	all[o.Key] = append(all[o.Key], porcupine.Operation{Input: o, Output: output, Call: int64(o.Call), Return: end})
	return &all[o.Key][len(all[o.Key])-1]
}

// checkLinearizable reports a search that times out as an anomaly too, because it has shown nothing.
func checkLinearizable(report *Report, name string, model porcupine.Model, all operations, timeout time.Duration) {
	for _, key := range slices.Sorted(maps.Keys(all)) {
		switch porcupine.CheckOperationsTimeout(model, all[key], timeout) {
		case porcupine.Illegal:
			_, info := porcupine.CheckOperationsVerbose(model, all[key], timeout)
			placed, rest := deadEnd(all[key], info)
			report.add("nonlinearizable-"+name, append(placed, rest...),
				"%s: no order of the operations explains this one:\n%v", key, rest[0])
		case porcupine.Unknown:
			report.add("undecided-"+name, nil, "%s: Porcupine did not decide on %d operations within %v", key, len(all[key]), timeout)
		}
	}
}

// deadEnd returns the end of the longest order that Porcupine found, and the remaining operations that returned first.
func deadEnd(all []porcupine.Operation, info porcupine.LinearizationInfo) (placed, rest []*op) {
	var longest []porcupine.Operation
	for _, order := range slices.Concat(info.PartialLinearizationsOperations()...) {
		if len(order) > len(longest) {
			longest = order
		}
	}
	inOrder := map[any]bool{}
	for i, operation := range longest {
		inOrder[operation.Input] = true
		if i >= len(longest)-excerptSide {
			placed = append(placed, operation.Input.(*op))
		}
	}
	byReturn := func(a, b porcupine.Operation) int { return cmp.Compare(a.Return, b.Return) }
	for _, operation := range slices.SortedFunc(slices.Values(all), byReturn) {
		if !inOrder[operation.Input] && len(rest) < excerptSide {
			rest = append(rest, operation.Input.(*op))
		}
	}
	return placed, rest
}
