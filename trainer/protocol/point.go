package protocol

import (
	"math"
	"time"
)

// Point is one measurement.
type Point struct {
	Metric string
	Step   int64
	Value  float64   // may be NaN or infinite
	Time   time.Time // zero where the trainer did not say
	// Anew says that the metric's series begins with this point: earlier points of the metric
	// do not count.
	Anew bool
	// Partial says that the value stood on a progress bar that was not full.
	Partial bool
	// Result says that the trial is ranked by this value, whatever it reported on the way.
	Result bool
	// Rewound says that the printed epoch went back, although Step keeps counting.
	Rewound bool
	// HasEpoch says that Step only counts values, because the script prints fractional epochs. Epoch is then the printed one.
	HasEpoch bool
	Epoch    float64
	// LineEpoch is one more than the epoch on a line whose step is another number, as in epoch=3 step=1200. It is 0 otherwise.
	LineEpoch float64
}

// Position is how far a file has been read, with the state that a [Reader] needs to
// continue from there. It is a value to be saved as JSON. The zero Position is the
// beginning of the file. A Position is never changed after it was returned.
type Position struct {
	Offset int64 `json:"offset"` // in bytes, behind the last line returned
	Line   int64 `json:"line"`   // the number of lines up to there
	// Skipped counts the lines that were garbage or too long.
	Skipped int64 `json:"skipped,omitempty"`
	// OverLimit describes the last line that was dropped because of a size limit.
	OverLimit string `json:"over_limit,omitempty"`
	// Steps holds the last step of each metric. A point without a step gets the next one.
	Steps map[string]int64 `json:"steps,omitempty"`
	// Suggested has the objects of the key suggest so far, one per line.
	Suggested string `json:"suggested,omitempty"`
	// Device merges the device reports so far.
	Device DeviceReport `json:"device,omitzero"`
	// Page is the state that earlier lines leave for later ones.
	Page parserState `json:"page,omitzero"`
}

type parserState struct {
	// Fractions says that epochs have fractions.
	Fractions bool `json:"fractions,omitempty"`
}

// Steps has the last step of each metric, and numbers its points. The nil map is ready for use.
type Steps map[string]int64

// Take returns the step of the metric's next point: the given step if it is known, else the
// previous step plus one.
func (s *Steps) Take(metric string, step int64, known bool) int64 {
	if *s == nil {
		*s = make(Steps)
	}
	if !known {
		step = (*s)[metric]
		if step < math.MaxInt64 {
			step++
		}
	}
	(*s)[metric] = step
	return step
}
