package spec

import (
	"math"
	"math/bits"

	"swath/sweeps"
)

// With unique: true, a random sweep over a finite space tries each point once. Its indices count the points of the
// grid in an order that the seed determines. So the n-th point can be computed without the points before it.

// countable reports whether the number of points, times repeat, can be counted.
func (s *Space) countable(repeat int64) bool {
	for _, p := range s.params {
		n := p.gridSize()
		if n == 0 || repeat > math.MaxInt64/n {
			return false
		}
		repeat *= n
	}
	return true
}

// shuffle returns the point at this position of the mixed order.
func (p *Plan) shuffle(point int64) int64 { return permute(point, p.points, p.order) }

// permute maps a number below many to another one, by a permutation that the key selects. It is a Feistel network of
// four rounds on the bits of the number, so no two numbers have the same result. A result that is not below many is
// permuted again.
func permute(number, many int64, key uint64) int64 {
	half := (bits.Len64(uint64(many-1)) + 1) / 2
	mask := uint64(1)<<half - 1
	x := uint64(number)
	for {
		left, right := x>>half, x&mask
		for round := range uint64(4) {
			left, right = right, left^mix(key+gamma*(right+round<<half))&mask
		}
		x = left<<half | right
		if x < uint64(many) {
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
	return p.spec.errorAt(p.spec.places.keys["method"], "the constraints leave %d of %d configurations, too few for random search to find; hint: use method: grid, which enumerates them", left/p.repeat, p.points)
}

// lookedForRepeats is how many draws are compared to find repeated points.
const lookedForRepeats = 1000

// Repeats warns of a random sweep over so few points that it draws some of them again; nil for none.
func (p *Plan) Repeats() *FileError {
	if p.spec.Method != Random || !p.draws || p.crossed != nil || p.spec.DefineByRun || !p.spec.Space.countable(1) {
		return nil
	}
	draws := min(p.size/p.repeat, lookedForRepeats)
	seen, again := map[string]bool{}, 0
	for n := range draws {
		e, err := p.draw(n)
		if err != nil {
			continue // its trial will report the error
		}
		point := string(sweeps.AppendPoint(nil, p.spec.Space.assemble(e.values, e.known)))
		if seen[point] {
			again++
		}
		seen[point] = true
	}
	if again == 0 {
		return nil
	}
	return p.spec.errorAt(p.spec.places.keys["method"], "%d of the first %d draws repeat an earlier configuration; hint: add unique: true to try each configuration once", again, draws)
}
