package search

import (
	"fmt"
	"math/rand/v2"
	"testing"
)

// BenchmarkSuggest measures the time for a proposal after so many trials, eight of which still run. The space has a
// dimension of every kind, once or three times.
func BenchmarkSuggest(b *testing.B) {
	for _, copies := range []int{1, 3} {
		var s Space
		for range copies {
			for _, d := range mixed {
				if len(d.When) > 0 {
					d.Parent = len(s) / len(mixed) * len(mixed)
				}
				s = append(s, d)
			}
		}
		for _, trials := range []int{100, 300, 1000} {
			var h History
			r := rand.New(rand.NewPCG(1, 1))
			for i := range trials {
				p := s.Random(r)
				if i < 8 {
					h.RunningPoints = append(h.RunningPoints, p)
				} else {
					h.Results = append(h.Results, Result{Point: p, Value: loss(p)})
				}
			}
			for _, name := range []string{"tpe", "bayes", "cmaes"} {
				b.Run(fmt.Sprintf("%s/dimensions=%d/trials=%d", name, len(s), trials), func(b *testing.B) {
					for i := range b.N {
						methods[name](s, h, uint64(i))
					}
				})
			}
		}
	}
}

// BenchmarkSuggestFront measures a proposal of Bayes for several goals after 200 trials, eight of which still run.
func BenchmarkSuggestFront(b *testing.B) {
	for _, goals := range []int{2, 3, 6} {
		for _, dimensions := range []int{7, 15} {
			s, r := cube(dimensions), rand.New(rand.NewPCG(1, 1))
			var h History
			for range 192 {
				p := s.Random(r)
				h.Results = append(h.Results, Result{Point: p, Costs: sphere(p, goals)})
			}
			for range 8 {
				h.RunningPoints = append(h.RunningPoints, s.Random(r))
			}
			b.Run(fmt.Sprintf("goals=%d/dimensions=%d", goals, dimensions), func(b *testing.B) {
				for i := range b.N {
					Bayes(s, h, uint64(i))
				}
			})
		}
	}
}
