package calibration

import (
	"flag"
	"fmt"
	"hash/fnv"
	"math"
	"math/rand/v2"
	"strings"
	"testing"
)

var sweepCount = flag.Int("sweeps", 40, "number of sweeps to simulate for each scenario")

// fullRun is the number of sweeps from which bounds apply without an allowance for sampling error.
const fullRun = 1000

// generator returns the random numbers of a scenario, which depend only on its name.
func generator(name string) *rand.Rand {
	h := fnv.New64()
	h.Write([]byte(name))
	return rand.New(rand.NewPCG(h.Sum64(), 1))
}

// bound is the range of a rate, in percent.
type bound struct{ low, high float64 }

func atLeast(percent float64) bound { return bound{percent, 100} }
func atMost(percent float64) bound  { return bound{0, percent} }

// bounds has the bounds of rates, by column.
type bounds map[string]bound

// tally counts events by column.
type tally map[string]*struct{ hits, all float64 }

func (t tally) count(column string, hit bool) {
	if t[column] == nil {
		t[column] = &struct{ hits, all float64 }{}
	}
	if t[column].all++; hit {
		t[column].hits++
	}
}

// check logs the rates of a scenario as a table row, and fails if one is out of bounds. A column has its bound in own, or else in usual.
// A column in own must have been measured.
func (t tally) check(test *testing.T, columns []string, usual, own bounds) {
	test.Helper()
	var cells []string
	for _, column := range columns {
		b, required := own[column]
		if t[column] == nil {
			if cells = append(cells, "–"); required {
				test.Errorf("%s was not measured", column)
			}
			continue
		}
		rate := 100 * t[column].hits / t[column].all
		cells = append(cells, fmt.Sprintf("%.1f", rate))
		if !required {
			if b, required = usual[column]; !required {
				continue
			}
		}
		allowance := func(percent float64) float64 {
			n := min(float64(*sweepCount), t[column].all)
			if *sweepCount >= fullRun {
				return 0
			}
			return 3 * math.Sqrt(percent*(100-percent)/n)
		}
		if rate < b.low-allowance(b.low) || rate > b.high+allowance(b.high) {
			test.Errorf("%s: %.1f%%, want %v%% to %v%%", column, rate, b.low, b.high)
		}
	}
	test.Logf("| %s | %s |", strings.ReplaceAll(test.Name()[strings.Index(test.Name(), "/")+1:], "_", " "), strings.Join(cells, " | "))
}
