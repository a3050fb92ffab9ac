package spec

import (
	"math"
	"strings"

	"swath/sweeps"
	"swath/sweeps/search"
)

// Scale says how a search spreads its initial trials over a range. It is empty for a parameter without a range.
type Scale string

// The scales.
const (
	LinearScale  Scale = "linear"
	LogScale     Scale = "log"
	NearOneScale Scale = "log_from_one" // the logarithm of the distance from 1, as for a momentum of 0 to 0.99
)

// SearchScale returns the scale on which the sweep searches a parameter of its file. Listed values and the parameters of
// imported runs have none.
func (s *Spec) SearchScale(name string) Scale {
	for _, p := range s.Space.params {
		if p.name() != name || s.Trainer == ImportedTrainer {
			continue
		}
		_, _, isContinuous := lookupContinuous(p.dist)
		switch {
		case strings.Contains(string(p.dist), "log"):
			return LogScale
		case p.dist == Uniform:
			return s.scaleOf(search.Dimension{Low: p.lo, High: p.hi})
		case isContinuous, p.dist == IntUniform:
			return LinearScale
		}
	}
	return ""
}

// TriedScales returns [Spec.SearchScale] by parameter, for all versions of a sweep's file. A log scale in any version decides, because its
// trials remain after the range was narrowed. sw may be nil.
func TriedScales(sw *sweeps.Sweep, latest *Spec) map[string]Scale {
	versions := []fileVersion{{file: latest}}
	if sw != nil {
		versions = append(versions, fileVersions(sw, latest)...)
	}
	scales := map[string]Scale{}
	for _, v := range versions {
		for _, p := range v.file.Space.params {
			if scale := v.file.SearchScale(p.name()); scales[p.name()] == "" || scale == LogScale {
				scales[p.name()] = scale
			}
		}
	}
	return scales
}

// SuggestedScale is like [Spec.SearchScale] for a parameter that the trials of a define-by-run sweep define.
func (s *Spec) SuggestedScale(trials []*sweeps.Trial, name string) Scale {
	for _, observed := range collectObservedRanges((&Plan{spec: s}).observations(nil, nil, trials)) {
		if r := observed.union; r.Name == name && r.Choices == nil {
			return s.scaleOf(r.dimension())
		}
	}
	return ""
}

// scaleOf names the scale of a dimension. The scale of an adaptive search changes gradually with the width of a range, so this is
// the scale whose middle is nearest to the search's.
func (s *Spec) scaleOf(d search.Dimension) Scale {
	if d.Log {
		return LogScale
	}
	if !s.sampler().IsAdaptive() {
		return LinearScale
	}
	to, from := d.Scale()
	middle := from(to(d.Low)/2 + to(d.High)/2)
	linearDistance := math.Abs(middle - d.Low/2 - d.High/2)
	switch {
	case d.Low > 0 && math.Abs(middle-math.Sqrt(d.Low*d.High)) < linearDistance:
		return LogScale
	case d.High < 1 && math.Abs(1-middle-math.Sqrt((1-d.Low)*(1-d.High))) < linearDistance:
		return NearOneScale
	}
	return LinearScale
}
