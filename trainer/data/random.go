package data

import (
	"math/bits"

	"swath/internal/splitmix"
)

// randomStream is a counter-based random generator (SplitMix64): value k of a stream is a pure function of key and k. It
// does not use math/rand, because golden files and resumed runs need the same numbers from every later Go release
// and on every architecture.
type randomStream struct{ key, counter uint64 }

// newRandomStream returns the stream for a key of several parts, such as (seed, purpose, image). Different parts give
// independent streams.
func newRandomStream(parts ...uint64) *randomStream {
	key := uint64(len(parts))
	for _, p := range parts {
		key = splitmix.Mix(key ^ splitmix.Mix(p+splitmix.Gamma))
	}
	return &randomStream{key: key}
}

// The purposes of streams. They keep different kinds of draws independent when their seeds are equal.
const (
	purposeOrder uint64 = iota + 1
	purposeSubset
	purposeShapes
)

func (s *randomStream) next() uint64 {
	s.counter++
	return splitmix.Mix(s.key + s.counter*splitmix.Gamma)
}

// intn returns a number in [0, n). Its bias of n/2^64 is negligible for the counts used here.
func (s *randomStream) intn(n int) int {
	hi, _ := bits.Mul64(s.next(), uint64(n))
	return int(hi)
}

// uniform returns a number in [lo, hi). The conversion prevents a fused multiply-add, which only some architectures
// have and which rounds differently.
func (s *randomStream) uniform(lo, hi float64) float64 {
	unit := float64(s.next()>>11) * 0x1p-53
	return lo + float64(unit*(hi-lo))
}

// shuffle permutes p in place (Fisher and Yates).
func (s *randomStream) shuffle(p []int) {
	for i := len(p) - 1; i > 0; i-- {
		j := s.intn(i + 1)
		p[i], p[j] = p[j], p[i]
	}
}

// ShuffledOrder returns the sequence in which an epoch visits n images, as a permutation of 0..n-1. It is a pure function
// of its arguments, so a resumed run visits the same images as an uninterrupted one. Callers usually pass the
// trial's seed and the epoch's number.
func ShuffledOrder(n int, seed, epoch uint64) []int {
	p := make([]int, n)
	for i := range p {
		p[i] = i
	}
	newRandomStream(purposeOrder, seed, epoch).shuffle(p)
	return p
}
