package analysis

import (
	"cmp"
	"math"
	"math/rand/v2"
	"slices"

	"swath/results"
	"swath/sweeps/spec"
)

// Interactions shows how much of the objective single parameters explain, and pairs of parameters.
type Interactions struct {
	Trials    int
	Unit      string  // as of [Importances]
	Explained float64 // the share of the variance that the parameters explain together
	// Parts are the shares of single parameters, and of pairs beyond what the two explain alone, the largest
	// first. Shares below a hundredth are left out.
	Parts []Importance
}

// FewestInteractions is how many trials InteractionsOf needs to find anything.
const FewestInteractions = 10

const (
	interactionTrials = 5000 // a larger number of trials is sampled
	interactionTrees  = 48
	levelsOfNumber    = 12 // into which a parameter of many numbers is cut
	mostLevels        = 64
)

// InteractionsOf computes a functional analysis of variance (fANOVA, Hutter et al. 2014): a random forest
// learns the objective from the parameters, and its variance is divided among them.
//
// It differs from the paper in three ways. Numbers of many values are cut into levels with equally many trials,
// so a logarithmic scale changes nothing. The variance is that of the mean of all trees, because most of the
// noise that single trees learn cancels out there. The shares are of the variance that the forest predicts for
// trials it has not seen, so parameters that decide nothing get nothing.
//
// Outliers are moved to a limit near the middle half of the values. Otherwise one diverged trial would have all
// of the variance.
func InteractionsOf(file *spec.Spec, rows []results.Row) Interactions {
	trials, names, unit := contenders(file, rows)
	out := Interactions{Trials: len(trials), Unit: unit}
	random := rand.New(rand.NewPCG(1, uint64(len(trials))))
	if len(trials) > interactionTrials {
		random.Shuffle(len(trials), func(i, j int) { trials[i], trials[j] = trials[j], trials[i] })
		trials = trials[:interactionTrials]
	}
	if len(trials) < FewestInteractions || len(names) == 0 {
		return out
	}
	f := newForest(trials, names)
	f.grow(random)
	if out.Explained = f.explained(); out.Explained <= 0 {
		out.Explained = 0
		return out
	}
	f.divide(random, func(a, b int, share float64) {
		name := names[a]
		if b != a {
			name += " × " + names[b]
		}
		if share *= out.Explained; share >= 0.01 {
			out.Parts = append(out.Parts, Importance{name, share})
		}
	})
	slices.SortStableFunc(out.Parts, func(a, b Importance) int { return cmp.Compare(b.Share, a.Share) })
	return out
}

// forest predicts costs from levels of parameters.
type forest struct {
	costs  []float64
	levels [][]uint8   // by parameter, then trial
	mass   [][]float64 // by parameter, then level: the share of the trials that have it
	trees  []*branch

	predicted []float64 // for each trial, the sum over the trees that have not seen it
	by        []int     // for each trial, the number of these trees
}

func newForest(trials []costly, names []string) *forest {
	n := len(trials)
	f := &forest{costs: make([]float64, n), predicted: make([]float64, n), by: make([]int, n)}
	for i, t := range trials {
		f.costs[i] = t.cost
	}
	clampOutliers(f.costs)
	for _, name := range names {
		levels, mass := levelsOf(valuesOf(trials, name), f.costs)
		f.levels, f.mass = append(f.levels, levels), append(f.mass, mass)
	}
	return f
}

// clampOutliers moves numbers that are far outside the middle half to a limit.
func clampOutliers(numbers []float64) {
	sorted := slices.Sorted(slices.Values(numbers))
	low, high := sorted[len(sorted)/4], sorted[len(sorted)*3/4]
	if math.IsInf(high, 0) { // at least a quarter of the trials diverged
		sorted = slices.DeleteFunc(sorted, func(v float64) bool { return math.IsInf(v, 0) })
		if len(sorted) == 0 {
			return
		}
		high = results.Quantile(sorted, 0.5)
	}
	const far = 3
	for i, v := range numbers {
		numbers[i] = min(max(v, low-far*(high-low)), high+far*(high-low))
	}
}

// levelsOf returns the level of each value, and in mass the share of the trials at each level. Levels of
// numbers are in ascending order. Other levels are in the order of their mean cost.
func levelsOf(values []paramValue, costs []float64) (levels []uint8, mass []float64) {
	type level struct {
		cell, count int
		key         float64
	}
	ordered := !slices.ContainsFunc(values, func(v paramValue) bool { return !v.isNumber })
	cells := cellsOf(values, levelsOfNumber)
	byCell := map[int]*level{}
	for i, cell := range cells {
		l := byCell[cell]
		if l == nil {
			l = &level{cell: cell}
			byCell[cell] = l
		}
		l.count++
		if ordered {
			l.key += values[i].number
		} else {
			l.key += costs[i]
		}
	}
	var list []*level
	for _, l := range byCell {
		l.key /= float64(l.count)
		list = append(list, l)
	}
	slices.SortFunc(list, func(a, b *level) int { return cmp.Or(cmp.Compare(a.key, b.key), cmp.Compare(a.cell, b.cell)) })
	number := map[int]uint8{}
	mass = make([]float64, min(len(list), mostLevels))
	for i, l := range list {
		at := i * len(mass) / len(list)
		number[l.cell] = uint8(at)
		mass[at] += float64(l.count) / float64(len(values))
	}
	levels = make([]uint8, len(values))
	for i, cell := range cells {
		levels[i] = number[cell]
	}
	return levels, mass
}

// branch is a regression tree: trials whose level of a parameter is below the border go left.
type branch struct {
	param       int
	border      uint8
	left, right *branch // nil at a leaf
	mean        float64
}

// grow grows the trees, each on a bootstrap sample of the trials.
func (f *forest) grow(random *rand.Rand) {
	n := len(f.costs)
	fewest := min(max(2, n/200), 5) // trials in a leaf
	for range interactionTrees {
		sample, seen := make([]int, n), make([]bool, n)
		for i := range sample {
			sample[i] = random.IntN(n)
			seen[sample[i]] = true
		}
		tree := f.branch(sample, fewest, random)
		f.trees = append(f.trees, tree)
		for i := range n {
			if !seen[i] {
				f.predicted[i] += tree.predict(func(param int) uint8 { return f.levels[param][i] })
				f.by[i]++
			}
		}
	}
}

// branch grows a tree for the trials. It chooses the borders that leave the least variance.
func (f *forest) branch(trials []int, fewest int, random *rand.Rand) *branch {
	var sum, squares float64
	for _, i := range trials {
		sum += f.costs[i]
		squares += f.costs[i] * f.costs[i]
	}
	n := float64(len(trials))
	b := &branch{mean: sum / n}
	gain := 1e-12 * (squares + 1)
	found := false
	var counts, sums [mostLevels]float64
	for param := range f.levels {
		if random.IntN(6) == 0 && len(f.levels) > 1 { // so that the trees differ
			continue
		}
		used := len(f.mass[param])
		clear(counts[:used])
		clear(sums[:used])
		for _, i := range trials {
			level := f.levels[param][i]
			counts[level]++
			sums[level] += f.costs[i]
		}
		left, below := 0.0, 0.0
		for border := 1; border < used; border++ {
			left, below = left+counts[border-1], below+sums[border-1]
			if left < float64(fewest) || n-left < float64(fewest) || counts[border-1] == 0 {
				continue
			}
			if g := below*below/left + (sum-below)*(sum-below)/(n-left) - sum*sum/n; g > gain {
				gain, found, b.param, b.border = g, true, param, uint8(border)
			}
		}
	}
	if !found {
		return b
	}
	at := 0
	for i, trial := range trials {
		if f.levels[b.param][trial] < b.border {
			trials[at], trials[i] = trials[i], trials[at]
			at++
		}
	}
	b.left, b.right = f.branch(trials[:at], fewest, random), f.branch(trials[at:], fewest, random)
	return b
}

func (b *branch) predict(level func(param int) uint8) float64 {
	for b.left != nil {
		if level(b.param) < b.border {
			b = b.left
		} else {
			b = b.right
		}
	}
	return b.mean
}

// explained returns the share of the variance that the trees predict for trials that they have not seen.
func (f *forest) explained() float64 {
	mean, _, _ := results.Interval(f.costs)
	var missed, all float64
	for i, cost := range f.costs {
		if f.by[i] > 0 {
			off := cost - f.predicted[i]/float64(f.by[i])
			missed += off * off
			all += (cost - mean) * (cost - mean)
		}
	}
	if all == 0 {
		return 0
	}
	return 1 - missed/all
}

// divide calls part with the shares of the forest's variance that single parameters (b is a) and pairs have.
// The variance is over independent parameters: each is drawn with the distribution that it has in the trials.
func (f *forest) divide(random *rand.Rand, part func(a, b int, share float64)) {
	params := len(f.levels)
	mean := 0.0
	single := make([][]float64, params)       // the mean prediction at each level
	pairs := make([][]float64, params*params) // the mean prediction at each two levels
	for a := range params {
		single[a] = make([]float64, len(f.mass[a]))
		for b := a + 1; b < params; b++ {
			pairs[a*params+b] = make([]float64, len(f.mass[a])*len(f.mass[b]))
		}
	}
	from, to, inside := make([]int, params), make([]int, params), make([]float64, params)
	for a := range params {
		to[a] = len(f.mass[a])
	}
	each := 1 / float64(len(f.trees))
	leaf := func(prediction float64) {
		volume := prediction * each
		for a := range params {
			inside[a] = 0
			for _, m := range f.mass[a][from[a]:to[a]] {
				inside[a] += m
			}
			volume *= inside[a]
		}
		mean += volume
		for a := range params {
			for i := from[a]; i < to[a]; i++ {
				single[a][i] += volume / inside[a]
				for b := a + 1; b < params; b++ {
					row := pairs[a*params+b][i*len(f.mass[b]):]
					for j := from[b]; j < to[b]; j++ {
						row[j] += volume / inside[a] / inside[b]
					}
				}
			}
		}
	}
	var visit func(b *branch)
	visit = func(b *branch) {
		if b.left == nil {
			leaf(b.mean)
			return
		}
		low, high := from[b.param], to[b.param]
		to[b.param] = int(b.border)
		visit(b.left)
		from[b.param], to[b.param] = int(b.border), high
		visit(b.right)
		from[b.param] = low
	}
	for _, tree := range f.trees {
		visit(tree)
	}
	total := f.variance(random, mean)
	if total == 0 {
		return
	}
	alone := make([]float64, params)
	for a := range params {
		for i, m := range f.mass[a] {
			alone[a] += m * (single[a][i] - mean) * (single[a][i] - mean)
		}
		part(a, a, alone[a]/total)
	}
	for a := range params {
		for b := a + 1; b < params; b++ {
			both := 0.0
			for i, m := range f.mass[a] {
				for j, k := range f.mass[b] {
					off := pairs[a*params+b][i*len(f.mass[b])+j] - mean
					both += m * k * off * off
				}
			}
			part(a, b, (both-alone[a]-alone[b])/total)
		}
	}
}

// variance estimates the variance of the forest's prediction by sampling.
func (f *forest) variance(random *rand.Rand, mean float64) float64 {
	const points = 4000
	levels := make([]uint8, len(f.levels))
	sum := 0.0
	for range points {
		for a := range levels {
			levels[a] = f.levels[a][random.IntN(len(f.costs))]
		}
		prediction := 0.0
		for _, tree := range f.trees {
			prediction += tree.predict(func(param int) uint8 { return levels[param] }) / float64(len(f.trees))
		}
		sum += (prediction - mean) * (prediction - mean)
	}
	return sum / points
}
