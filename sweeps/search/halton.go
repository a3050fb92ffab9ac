package search

import "math/rand/v2"

// primes are the bases of a Halton sequence. A space with more dimensions uses them again, with other digits.
var primes = []int{2, 3, 5, 7, 11, 13, 17, 19, 23, 29, 31, 37, 41, 43, 47, 53, 59, 61, 67, 71, 73, 79, 83, 89, 97}

// Halton returns the point with this number of a Halton sequence, whose points cover the space more evenly than
// random ones. The seed permutes the digits and gives each dimension its base.
func Halton(s Space, seed uint64, number int) Point {
	order := newRand(seed, 0, 'h').Perm(len(s))
	p := make(Point, len(s))
	for i := range s {
		base := primes[order[i]%len(primes)]
		digits := rand.New(rand.NewPCG(seed, uint64(i)))
		u, place := 0.0, 1.0
		for n := number; place > 1e-6; n /= base {
			place /= float64(base)
			u += place * float64(digits.Perm(base)[n%base])
		}
		if s[i].Choices > 0 {
			u *= float64(s[i].Choices)
		}
		p[i] = s[i].fromUnit(u)
	}
	return s.applyConditions(p)
}
