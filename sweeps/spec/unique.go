package spec

import (
	"math"
	"math/bits"

	"swath/internal/splitmix"
	"swath/sweeps"
)

// With unique: true, a random sweep over a finite space tries each point once. Its indices count the points of the
// grid in an order that the seed determines. So the n-th point can be computed without the points before it.

// isEnumerable reports whether the number of points, times repeat, can be counted.
func (s *Space) isEnumerable(repeat int64) bool {
	total := repeat
	for _, p := range s.params {
		n := p.gridSize()
		if n == 0 || total > math.MaxInt64/n {
			return false
		}
		total *= n
	}
	return true
}

// shuffledPoint returns the point at this position of the mixed order.
func (p *Plan) shuffledPoint(point int64) int64 { return permute(point, p.pointCount, p.shuffleKey) }

// permute maps a number below count to another one, by a permutation that the key selects. It is a Feistel network of
// four rounds on the bits of the number, so no two numbers have the same result. A result that is not below count is
// permuted again.
func permute(number, count int64, key uint64) int64 {
	half := (bits.Len64(uint64(count-1)) + 1) / 2
	mask := uint64(1)<<half - 1
	x := uint64(number)
	for {
		left, right := x>>half, x&mask
		for round := range uint64(4) {
			left, right = right, left^splitmix.Mix(key+gamma*(right+round<<half))&mask
		}
		x = left<<half | right
		if x < uint64(count) {
			return int64(x)
		}
	}
}

// checkUnique refuses constraints that leave next to nothing, because in a mixed order points are tried one by one.
func (p *Plan) checkUnique() error {
	const rare = 10_000
	left := p.size - p.Count().Excluded
	if left > p.size/rare {
		return nil
	}
	return p.spec.errorAt(p.spec.positions.keys["method"], "the constraints leave %d of %d configurations, too few for random search to find; hint: use method: grid, which enumerates them", left/p.repeat, p.pointCount)
}

// maxDrawsCompared is how many draws are compared to find repeated points.
const maxDrawsCompared = 1000

// duplicateDrawsWarning warns of a random sweep over so few points that it draws some of them again; nil for none.
func (p *Plan) duplicateDrawsWarning() *FileError {
	if p.spec.Method != Random || !p.isSampled || p.roleGrid != nil || p.spec.DefineByRun || !p.spec.Space.isEnumerable(1) {
		return nil
	}
	draws := min(p.size/p.repeat, maxDrawsCompared)
	seen := map[string]bool{}
	duplicates := 0
	for n := range draws {
		e, err := p.evaluateDraw(n)
		if err != nil {
			continue // its trial will report the error
		}
		point := string(sweeps.AppendNormalizedJSON(nil, p.spec.Space.buildParams(e.values, e.isKnown)))
		if seen[point] {
			duplicates++
		}
		seen[point] = true
	}
	if duplicates == 0 {
		return nil
	}
	return p.spec.errorAt(p.spec.positions.keys["method"], "%d of the first %d draws repeat an earlier configuration; hint: add unique: true to try each configuration once", duplicates, draws)
}

// uniqueWarning warns of a sweep that may repeat a configuration despite unique. Grids and adaptive methods repeat none.
func (p *Plan) uniqueWarning() *FileError {
	s := p.spec
	if !s.Unique || s.Method == Grid || s.sampler().IsAdaptive() {
		return nil
	}
	at := s.positions.keys["unique"]
	if s.sampler() != Random {
		return s.errorAt(at, "unique has no effect with method %s; hint: remove it, or use method: random", s.Method)
	}
	var warning *FileError
	for _, q := range s.Space.params {
		if q.gridSize() > 0 || s.DefineByRun {
			continue
		}
		isContinuous := q.dist != Weighted && !q.isQuantized()
		if isContinuous && q.when == nil { // no two draws are equal
			return nil
		}
		warning = s.errorAt(at, "unique has no effect, because parameter %q has distribution %s; hint: give the parameter a plain list of values, or remove unique", q.name(), q.dist)
	}
	return warning
}
