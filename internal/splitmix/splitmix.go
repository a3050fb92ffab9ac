// Package splitmix has the parts of the random generator SplitMix64 (Steele, Lea and Flood 2014). Random sweeps, resumed trials and the
// chunks of backups depend on its numbers, so they must never change.
package splitmix

// Gamma is the generator's increment: the odd integer nearest to 2^64 divided by the golden ratio.
const Gamma = 0x9e3779b97f4a7c15

// Mix is the generator's output function, a bijection that sends neighboring inputs to unrelated outputs.
func Mix(x uint64) uint64 {
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}
