package spec

import "swath/internal/splitmix"

// Methods sobol and lhs draw as random does, but their draws cover the space more evenly. A draw is still a function
// of its place: (seed, number of the draw, number of the try, parameter). If the constraints exclude a point, the
// point with the same number of another sequence replaces it.

// unitSample returns the random number of a draw and a try for parameter i, strictly between 0 and 1.
func (p *Plan) unitSample(i int, draw int64, try int) float64 {
	switch p.spec.Method {
	case Sobol:
		return sobolCoordinate(splitmix.Mix(p.drawKeys[i]+uint64(try)), p.sobolDimensions[i], uint64(draw), splitmix.Mix(p.spec.Seed^uint64(try)))
	case LatinHypercube:
		// There are as many layers as points. Each layer of each parameter has one point.
		points := (p.size + p.repeat - 1) / p.repeat
		layer := permute(draw, points, splitmix.Mix(p.drawKeys[i]+uint64(try))|1)
		return (float64(layer) + uniform01(p.drawKeys[i], draw, try)) / float64(points)
	}
	return uniform01(p.drawKeys[i], draw, try)
}

// sobolCoordinate returns a coordinate of a point of a Sobol sequence. The key scrambles the digits of the coordinate as Owen
// does: each digit is flipped or not, depending on the digits before it. This keeps the points even, makes each of
// them uniformly distributed, and gives every key another sequence. The first point is scrambled like the others, so
// it is not left out.
//
// A space may have more dimensions than there are direction numbers. Then they are used again, with the points in
// another order.
func sobolCoordinate(key uint64, dimension int, number, order uint64) float64 {
	n := uint32(number)
	if again := dimension / len(sobolDirections); again > 0 {
		n = owenScramble(n, splitmix.Mix(order+uint64(again)))
	}
	x := uint32(0)
	for _, v := range sobolDirections[dimension%len(sobolDirections)] {
		if n&1 != 0 {
			x ^= v
		}
		n >>= 1
	}
	key = splitmix.Mix(key + number>>32) // after 2^32 points the sequence begins again, with other scrambling
	return (float64(owenScramble(x, key)) + uniform01(key, int64(number), 0)) / (1 << 32)
}

// owenScramble flips each binary digit or not, depending on the digits before it.
func owenScramble(x uint32, key uint64) uint32 {
	flips := uint32(0)
	for digit := range 32 {
		before := uint64(x)>>(32-digit) | 1<<digit // the digits, and how many they are
		flips = flips<<1 | uint32(splitmix.Mix(key^before*gamma)>>63)
	}
	return x ^ flips
}

// sobolDirections are the direction numbers of each dimension, computed from sobolInitialNumbers.
var sobolDirections = func() [][32]uint32 {
	out := make([][32]uint32, 1+len(sobolInitialNumbers))
	for k := range 32 {
		out[0][k] = 1 << (31 - k)
	}
	for d, row := range sobolInitialNumbers {
		v := &out[d+1]
		polynomial := row[0]
		degree := len(row) - 1
		for k := range 32 {
			if k < degree {
				v[k] = row[k+1] << (31 - k)
				continue
			}
			v[k] = v[k-degree] >> degree
			for back := 1; back <= degree; back++ {
				if polynomial>>(degree-back)&1 != 0 {
					v[k] ^= v[k-back]
				}
			}
		}
	}
	return out
}()

// sobolInitialNumbers has, for each dimension but the first, a primitive polynomial and the first direction numbers. The binary
// digits of the first number are the polynomial's coefficients. The numbers are from Joe and Kuo: Constructing Sobol
// sequences with better two-dimensional projections, 2008 (new-joe-kuo-6).
var sobolInitialNumbers = [][]uint32{
	{3, 1}, {7, 1, 3}, {11, 1, 3, 1}, {13, 1, 1, 1}, {19, 1, 1, 3, 3}, {25, 1, 3, 5, 13}, {37, 1, 1, 5, 5, 17},
	{41, 1, 1, 5, 5, 5}, {47, 1, 1, 7, 11, 19}, {55, 1, 1, 5, 1, 1}, {59, 1, 1, 1, 3, 11}, {61, 1, 3, 5, 5, 31},
	{67, 1, 3, 3, 9, 7, 49}, {91, 1, 1, 1, 15, 21, 21}, {97, 1, 3, 1, 13, 27, 49}, {103, 1, 1, 1, 15, 7, 5},
	{109, 1, 3, 1, 15, 13, 25}, {115, 1, 1, 5, 5, 19, 61}, {131, 1, 3, 7, 11, 23, 15, 103},
	{137, 1, 3, 7, 13, 13, 15, 69}, {143, 1, 1, 3, 13, 7, 35, 63}, {145, 1, 3, 5, 9, 1, 25, 53},
	{157, 1, 3, 1, 13, 9, 35, 107}, {167, 1, 3, 1, 5, 27, 61, 31}, {171, 1, 1, 5, 11, 19, 41, 61},
	{185, 1, 3, 5, 3, 3, 13, 69}, {191, 1, 1, 7, 13, 1, 19, 1}, {193, 1, 3, 7, 5, 13, 19, 59},
	{203, 1, 1, 3, 9, 25, 29, 41}, {211, 1, 3, 5, 13, 23, 1, 55}, {213, 1, 3, 7, 3, 13, 59, 17},
	{229, 1, 3, 1, 3, 5, 53, 69}, {239, 1, 1, 5, 5, 23, 33, 13}, {241, 1, 1, 7, 7, 1, 61, 123},
	{247, 1, 1, 7, 9, 13, 61, 49}, {253, 1, 3, 3, 5, 3, 55, 33}, {285, 1, 3, 1, 15, 31, 13, 49, 245},
	{299, 1, 3, 5, 15, 31, 59, 63, 97}, {301, 1, 3, 1, 11, 11, 11, 77, 249}, {333, 1, 3, 1, 11, 27, 43, 71, 9},
	{351, 1, 1, 7, 15, 21, 11, 81, 45}, {355, 1, 3, 7, 3, 25, 31, 65, 79}, {357, 1, 3, 1, 1, 19, 11, 3, 205},
	{361, 1, 1, 5, 9, 19, 21, 29, 157}, {369, 1, 3, 7, 11, 1, 33, 89, 185}, {391, 1, 3, 3, 3, 15, 9, 79, 71},
	{397, 1, 3, 7, 11, 15, 39, 119, 27}, {425, 1, 1, 3, 1, 11, 31, 97, 225}, {451, 1, 1, 1, 3, 23, 43, 57, 177},
	{463, 1, 3, 7, 7, 17, 17, 37, 71}, {487, 1, 3, 1, 5, 27, 63, 123, 213}, {501, 1, 1, 3, 5, 11, 43, 53, 133},
	{529, 1, 3, 5, 5, 29, 17, 47, 173, 479}, {539, 1, 3, 3, 11, 3, 1, 109, 9, 69},
	{545, 1, 1, 1, 5, 17, 39, 23, 5, 343}, {557, 1, 3, 1, 5, 25, 15, 31, 103, 499},
	{563, 1, 1, 1, 11, 11, 17, 63, 105, 183}, {601, 1, 1, 5, 11, 9, 29, 97, 231, 363},
	{607, 1, 1, 5, 15, 19, 45, 41, 7, 383}, {617, 1, 3, 7, 7, 31, 19, 83, 137, 221},
	{623, 1, 1, 1, 3, 23, 15, 111, 223, 83}, {631, 1, 1, 5, 13, 31, 15, 55, 25, 161},
	{637, 1, 1, 3, 13, 25, 47, 39, 87, 257},
}
