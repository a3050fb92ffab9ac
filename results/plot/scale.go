package plot

import (
	"math"
	"slices"
	"strconv"
	"strings"

	"swath/results/tabular"
)

// scale maps the values of an axis to 0 … 1.
type scale struct {
	Axis
	low, high   float64 // of the logarithms, on a logarithmic scale
	ticks       []tick
	nonPositive []float64 // see Axis.KeepsNonPositive
}

// tick is a labelled place on an axis.
type tick struct {
	at    float64 // 0 … 1
	label string
}

func newScale(a Axis) *scale { return &scale{Axis: a, low: math.Inf(1), high: math.Inf(-1)} }

// canPlot reports whether the value has a place on the axis.
func (s *scale) canPlot(v float64) bool {
	return isFinite(v) && (!s.Log || v > 0 || s.KeepsNonPositive)
}

func isFinite(v float64) bool { return !math.IsNaN(v) && !math.IsInf(v, 0) }

func (s *scale) coordinate(v float64) float64 {
	switch {
	case !s.Log:
		return v
	case v <= 0 && s.KeepsNonPositive:
		return s.low
	}
	return math.Log10(v)
}

// extendTo widens the axis to the value.
func (s *scale) extendTo(v float64) {
	if s.Log && v <= 0 {
		s.nonPositive = append(s.nonPositive, v)
		return
	}
	c := s.coordinate(v)
	s.low, s.high = min(s.low, c), max(s.high, c)
}

func (s *scale) position(v float64) float64 { return Fraction(s.coordinate(v), s.low, s.high) }

// valueAt is the inverse of coordinate.
func (s *scale) valueAt(coordinate float64) float64 {
	if s.Log {
		return min(math.Pow(10, coordinate), math.MaxFloat64)
	}
	return coordinate
}

// Fraction returns where v lies between low, which is 0, and high, which is 1. If both are equal, it returns 0.5.
func Fraction(v, low, high float64) float64 {
	switch {
	case low == high:
		return 0.5
	case math.IsInf(high-low, 0): // always halving would round the smallest numbers to 0
		return (v/2 - low/2) / (high/2 - low/2)
	}
	return (v - low) / (high - low)
}

// Interpolate is the inverse of Fraction. It does not overflow.
func Interpolate(from, to, fraction float64) float64 {
	v := from*(1-fraction) + to*fraction
	return min(max(v, min(from, to)), max(from, to)) // rounding may leave the range
}

// chooseTicks chooses the ticks of an axis with so many cells. labelSize returns how many cells a label needs.
func (s *scale) chooseTicks(cells int, labelSize func(label string) int) {
	if s.nonPositive == nil {
		s.chooseRegularTicks(cells, labelSize)
		return
	}
	least, largest := slices.Min(s.nonPositive), slices.Max(s.nonPositive)
	if s.low > s.high { // no number has a logarithm
		s.Log, s.low, s.high = false, least, largest
		s.chooseRegularTicks(cells, labelSize)
		return
	}
	const gap = 0.15 // the share of the axis before the logarithmic scale
	s.Marks = slices.DeleteFunc(slices.Clone(s.Marks), func(v float64) bool { return v <= 0 })
	s.chooseRegularTicks(int(float64(cells)*(1-gap)), labelSize)
	s.low -= (s.high - s.low) * gap / (1 - gap)
	for i := range s.ticks {
		s.ticks[i].at = gap + (1-gap)*s.ticks[i].at
	}
	label := formatTick(roundToFourDigits(largest), -1, false)
	if least < largest {
		label = "≤" + label
	}
	s.ticks = slices.Insert(s.ticks, 0, tick{0, label})
}

// chooseRegularTicks is chooseTicks for an axis that has one scale from end to end.
func (s *scale) chooseRegularTicks(cells int, labelSize func(label string) int) {
	if len(s.Names) > 0 {
		s.low = -0.5
		s.high = float64(len(s.Names)) - 0.5
		isHorizontal := labelSize("") < labelSize("0") // else they stand above each other, and have the same room
		for i, name := range s.Names {
			name = tabular.Clean(name)
			if isHorizontal {
				name = tabular.Shorten(name, max(cells/len(s.Names)-1, 1))
			}
			s.ticks = append(s.ticks, tick{s.position(float64(i)), name})
		}
		return
	}
	if !(s.high-s.low > 1e-9*max(math.Abs(s.low), math.Abs(s.high))) { // a single value is in the middle
		s.ticks = []tick{{0.5, formatTick(roundToFourDigits(s.valueAt(s.low)), -1, true)}}
		s.high = s.low
		if s.Log { // the numbers that are not positive need a place before it
			s.low--
			s.high++
		}
		return
	}
	if s.tryTicksAtMarks(cells, labelSize) {
		return
	}
	for maxTicks := 7; maxTicks >= 1; maxTicks-- {
		s.ticks = s.ticksAtRoundNumbers(maxTicks)
		taken := 0
		for _, t := range s.ticks {
			taken += labelSize(t.label)
		}
		if taken <= cells {
			return
		}
	}
}

// tryTicksAtMarks puts ticks at Marks, and reports whether there is room for all of them.
func (s *scale) tryTicksAtMarks(cells int, labelSize func(label string) int) bool {
	end := math.Inf(-1)
	labels := distinctTickLabels(s.Marks, func(v float64, plain bool) string { return formatTick(roundToFourDigits(v), -1, plain) })
	for i, v := range s.Marks {
		label := labels[i]
		at := s.position(v)
		half := float64(labelSize(label)) / float64(cells) / 2
		if at-half < end {
			s.ticks = nil
			return false
		}
		s.ticks = append(s.ticks, tick{at, label})
		end = at + half
	}
	return len(s.Marks) > 0
}

// distinctTickLabels writes numbers with an exponent where that is shorter, unless it makes two of them look alike: 20240115 and 20240116 are two
// seeds.
func distinctTickLabels(numbers []float64, write func(v float64, plain bool) string) []string {
	list := make([]string, len(numbers))
	for _, plain := range []bool{false, true} {
		seen := map[string]bool{}
		for i, v := range numbers {
			list[i] = write(v, plain)
			seen[list[i]] = true
		}
		if len(seen) == len(numbers) {
			break
		}
	}
	return list
}

// roundToFourDigits returns the number with four significant digits. Integers stay as they are.
func roundToFourDigits(v float64) float64 {
	if v == math.Trunc(v) {
		return v
	}
	short, _ := strconv.ParseFloat(strconv.FormatFloat(v, 'g', 4, 64), 64) // FormatFloat wrote it
	return short
}

// ticksAtRoundNumbers returns about maxTicks ticks at round numbers.
func (s *scale) ticksAtRoundNumbers(maxTicks int) (ticks []tick) {
	if s.Log && s.high-s.low >= 1 {
		every := math.Ceil((s.high - s.low) / float64(maxTicks))
		for _, parts := range [][]float64{{1}, {1, 2, 5}} { // one label would not show the scale of the axis
			ticks = nil
			for e := math.Floor(s.low); e <= s.high+1e-9; e += every {
				for _, part := range parts {
					if at := e + math.Log10(part); at >= s.low-1e-9 && at <= s.high+1e-9 {
						ticks = append(ticks, tick{(at - s.low) / (s.high - s.low), formatTick(roundToFourDigits(part*math.Pow(10, e)), -1, false)})
					}
				}
			}
			if len(ticks) > 1 || maxTicks < 3 {
				break
			}
		}
		return ticks
	}
	low, high := s.valueAt(s.low), s.valueAt(s.high)
	rough := high/float64(maxTicks) - low/float64(maxTicks)
	step := math.Pow(10, math.Floor(math.Log10(rough)))
	for _, times := range []float64{1, 2, 5, 10} {
		if step*times >= rough*(1-1e-9) {
			step *= times
			break
		}
	}
	step = min(step, 1e308) // the next round number is infinite
	if s.IntegerTicks {
		step = max(step, 1)
	}
	decimals := max(0, -int(math.Floor(math.Log10(step)+1e-9)))
	var values []float64
	for i := math.Ceil(low/step - 1e-9); i <= high/step+1e-9 && len(values) <= maxTicks; i++ {
		values = append(values, i*step)
	}
	for i, label := range distinctTickLabels(values, func(v float64, plain bool) string { return formatTick(v, decimals, plain) }) {
		ticks = append(ticks, tick{s.position(values[i]), label})
	}
	return ticks
}

// formatTick formats a tick's number. It has so many decimals unless it needs an exponent. A plain number has one only beyond 1e15.
func formatTick(v float64, decimals int, plain bool) string {
	if v == 0 {
		return "0"
	}
	if abs := math.Abs(v); abs >= 1e15 || (abs >= 1e6 && !plain) || abs < 1e-4 {
		mantissa, exponent, _ := strings.Cut(strconv.FormatFloat(v, 'e', 2, 64), "e")
		if strings.Contains(mantissa, ".") {
			mantissa = strings.TrimRight(strings.TrimRight(mantissa, "0"), ".")
		}
		e, _ := strconv.Atoi(exponent) // FormatFloat wrote it
		return mantissa + "e" + strconv.Itoa(e)
	}
	return strconv.FormatFloat(v, 'f', decimals, 64)
}
