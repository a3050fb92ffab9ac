package nn

import (
	"hash/fnv"
	"math"

	"swath/internal/splitmix"
	"swath/trainer/nn/kernel"
)

// hashCoordinates hashes a seed and coordinates (step, operation, row, ...) into one word, in
// such a way that the order of the coordinates matters.
func hashCoordinates(seed uint64, coordinates ...uint64) uint64 {
	k := splitmix.Mix(seed + splitmix.Gamma)
	for _, c := range coordinates {
		k = splitmix.Mix(k ^ splitmix.Mix(c+splitmix.Gamma))
	}
	return k
}

// hashString is the 64-bit FNV-1a hash of s.
func hashString(s string) uint64 {
	h := fnv.New64a()
	_, _ = h.Write([]byte(s)) // a hash.Hash never returns an error
	return h.Sum64()
}

// Rand is a small counter-based generator (SplitMix64): the i-th number is a
// function of the key and i. It is for initial weights and tests.
type Rand struct{ state uint64 }

// NewRand returns the generator of the given seed and coordinates.
func NewRand(seed uint64, coordinates ...uint64) *Rand {
	return &Rand{state: hashCoordinates(seed, coordinates...)}
}

// Uint64 returns 64 random bits.
func (r *Rand) Uint64() uint64 {
	r.state += splitmix.Gamma
	return splitmix.Mix(r.state)
}

// Uniform returns a number in [0, 1).
func (r *Rand) Uniform() float64 { return float64(r.Uint64()>>11) / (1 << 53) }

// drawsPerNormal is how many words [Rand.Normal] takes from the generator.
const drawsPerNormal = 2

// Normal returns a normally distributed number (Box and Muller's method).
func (r *Rand) Normal() float64 {
	u := 1 - r.Uniform() // in (0, 1], for the logarithm
	return math.Sqrt(-2*math.Log(u)) * math.Cos(2*math.Pi*r.Uniform())
}

// Intn returns an integer in [0, n).
func (r *Rand) Intn(n int) int { return int(r.Uniform() * float64(n)) }

// A core fills a share of the elements at a time, but at least minFillGrain. The shares of a large weight are so long that two cores
// rarely wait for the same huge page.
const (
	fillShares   = 64
	minFillGrain = 1024
)

// fillInParallel has the effect of fill(w, r) on both w and r, but uses all cores. fill must take exactly draws words for each element.
func (r *Rand) fillInParallel(w []float32, draws int, fill Init) {
	after := func(elements int) *Rand { return &Rand{state: r.state + uint64(elements*draws)*splitmix.Gamma} }
	kernel.Parallel(len(w), max(len(w)/fillShares, minFillGrain), func(lo, hi int) { fill(w[lo:hi], after(lo)) })
	*r = *after(len(w))
}
