package data

import "slices"

// Subset returns a set with the given numbers of training and test images, taken from d evenly over the classes. 0
// means all images of a split. Shape, classes, Mean and Std stay those of d.
//
// The seed alone decides which images are taken. A smaller subset is a prefix of a larger one: image k has class k
// modulo the number of classes, as long as every class has images left. A whole split is the exception: it keeps its
// stored order, and is not copied. If d has fewer images than asked for, the error is a [*RequestError].
func (d *Dataset) Subset(train, test int, seed uint64) (*Dataset, error) {
	out := *d
	var err error
	if out.Train, err = d.subset(d.Train, trainImages, train, seed, 0); err != nil {
		return nil, err
	}
	if out.Test, err = d.subset(d.Test, testImages, test, seed, 1); err != nil {
		return nil, err
	}
	return &out, nil
}

func (d *Dataset) subset(s Split, k splitName, n int, seed, split uint64) (Split, error) {
	switch {
	case n < 0 || n > s.Len():
		return Split{}, tooFewImagesError(d.Name, k, d.class, n, s.Len())
	case n == 0 || n == s.Len():
		return s, nil
	}
	return d.selectImages(s, pickBalanced(s.Labels, len(d.Classes), n, seed, split)), nil
}

// HoldOutValidation returns a set in which a fraction of each class's training images are validation images instead. No seed
// decides which. Mean and Std stay those of d. A fraction of 0 returns d itself.
func (d *Dataset) HoldOutValidation(fraction float64) *Dataset {
	if fraction == 0 {
		return d
	}
	out := *d
	kept, held := holdOut(d.Train.Labels, len(d.Classes), fraction)
	out.Train, out.Validation = d.selectImages(d.Train, kept), d.selectImages(d.Train, held)
	return &out
}

// holdOut divides the indices of images into those that stay and those that are held out, both in stored order. The latter
// are spaced evenly within each class, because neighboring files are often alike.
func holdOut(labels []int, classes int, fraction float64) (kept, held []int) {
	seen := make([]int, classes)
	for i, l := range labels {
		if heldOutCount(seen[l]+1, fraction) > heldOutCount(seen[l], fraction) {
			held = append(held, i)
		} else {
			kept = append(kept, i)
		}
		seen[l]++
	}
	return kept, held
}

// heldOutCount returns how many of a class's images are held out.
func heldOutCount(images int, fraction float64) int { return int(float64(images) * fraction) }

// BalancedIndices returns the indices of n images of a split of this set, evenly over the classes. It takes one image of each
// class in turn, each class in its stored order, and skips classes that have run out. A whole split keeps its stored
// order. n must be in [0, s.Len()].
func (d *Dataset) BalancedIndices(s Split, n int) []int {
	if n == s.Len() {
		idx := make([]int, n)
		for i := range idx {
			idx[i] = i
		}
		return idx
	}
	return d.AlternatingIndices(s, n)
}

// AlternatingIndices is [Dataset.BalancedIndices], but the classes also alternate if n is the whole split.
func (d *Dataset) AlternatingIndices(s Split, n int) []int {
	return roundRobin(indicesByClass(s.Labels, len(d.Classes)), n)
}

// filterClass returns a set with the images of one class. Classes and labels stay those of d. The test split may be empty.
// If d has no such class, the error is a [*RequestError].
func (d *Dataset) filterClass(class string) (*Dataset, error) {
	label := slices.Index(d.Classes, class)
	if label < 0 {
		return nil, unknownClassError(d.Name, d.Classes, class)
	}
	out := *d
	out.class = class
	for _, part := range []struct {
		from Split
		to   *Split
	}{{d.Train, &out.Train}, {d.Test, &out.Test}} {
		members := indicesByClass(part.from.Labels, len(d.Classes))[label]
		*part.to = d.selectImages(part.from, members)
	}
	return &out, nil
}

// selectImages returns the images idx of a split.
func (d *Dataset) selectImages(s Split, idx []int) Split {
	out := Split{Images: make([]uint8, 0, len(idx)*d.ImageLen()), Labels: make([]int, 0, len(idx))}
	for _, i := range idx {
		out.Images = append(out.Images, d.Image(s, i)...)
		out.Labels = append(out.Labels, s.Labels[i])
	}
	return out
}

// pickBalanced returns the indices of n of the images with the given labels. It takes one image of each class in turn, and
// skips classes that have run out. The order within a class depends on the seed and the split. n must be at most
// len(labels).
func pickBalanced(labels []int, classes, n int, seed, split uint64) []int {
	members := indicesByClass(labels, classes)
	for class, m := range members {
		newRandomStream(purposeSubset, seed, split, uint64(class)).shuffle(m)
	}
	return roundRobin(members, n)
}

// indicesByClass returns the indices of each class's images, in stored order.
func indicesByClass(labels []int, classes int) [][]int {
	members := make([][]int, classes)
	for i, l := range labels {
		members[l] = append(members[l], i)
	}
	return members
}

// roundRobin takes n indices, one of each class in turn. It skips classes that have run out.
func roundRobin(members [][]int, n int) []int {
	picked := make([]int, 0, n)
	for round := 0; len(picked) < n; round++ {
		for _, m := range members {
			if round < len(m) && len(picked) < n {
				picked = append(picked, m[round])
			}
		}
	}
	return picked
}
