package data

import "slices"

// Set is what is known about a dataset before its images are read.
type Set struct {
	Name     string
	Channels int
	// MinSize and MaxSize bound the height and width that images can have.
	MinSize, MaxSize int
	// Classes is nil if the contents are unknown, as for an image directory that has not been listed yet.
	Classes []string
	// Train and Test are the numbers of images of each class. For shapes, which can be drawn in any number, they are
	// the defaults.
	Train, Test []int
	// Notes say which images of a directory are left out, or cannot be read.
	Notes []string

	synthetic bool // the images are drawn on request: any number of them, and no files
}

// Lookup returns what is known about a set without opening any file. For a wrong name it returns the same error as
// [Open].
func Lookup(name string) (Set, error) {
	set, _, err := resolveName(name, "")
	switch {
	case err != nil:
		return Set{}, err
	case set == nil:
		return Set{Name: name, Channels: imageDirChannels, MinSize: 1, MaxSize: maxSize}, nil
	}
	return set.Set, nil
}

// ImageCounts returns how many training and test images [Open] would return; 0 if the number is unknown.
func (s Set) ImageCounts(o Options) (train, test int) {
	o.Class = normalizeClassName(o.Class)
	train, test = s.count(o.Class)
	if o.Train > 0 {
		train = o.Train
	}
	if o.Test > 0 {
		test = o.Test
	}
	return train, test
}

// ValidationCount returns how many images [Dataset.HoldOutValidation] would hold out of a number of training images. The
// set's classes must be known, and it must have so many images.
func (s Set) ValidationCount(images int, fraction float64) (held int) {
	// As in roundRobin, small classes run out, and the others share the rest evenly.
	for i, have := range slices.Sorted(slices.Values(s.Train)) {
		taken := images / (len(s.Train) - i)
		if !s.synthetic {
			taken = min(taken, have)
		}
		held += heldOutCount(taken, fraction)
		images -= taken
	}
	return held
}

// count returns how many images the set has: of a class, or of all classes if class is empty.
func (s Set) count(class string) (train, test int) {
	if i := slices.Index(s.Classes, class); i >= 0 {
		return s.Train[i], s.Test[i]
	}
	return sum(s.Train), sum(s.Test)
}

func sum(counts []int) (total int) {
	for _, n := range counts {
		total += n
	}
	return total
}

// Check returns an error for each request in o that the set cannot meet, as far as its contents are known.
func (s Set) Check(o Options) []*RequestError {
	o.Class = normalizeClassName(o.Class)
	if o.Class != "" && s.Classes != nil && !slices.Contains(s.Classes, o.Class) {
		return []*RequestError{unknownClassError(s.Name, s.Classes, o.Class)}
	}
	var errs []*RequestError
	train, test := s.count(o.Class)
	hasFixedCounts := s.Classes != nil && (!s.synthetic || o.Class != "")
	for _, part := range []struct {
		kind        splitName
		asked, have int
	}{{trainImages, o.Train, train}, {testImages, o.Test, test}} {
		if part.asked < 0 || (hasFixedCounts && part.asked > part.have) {
			errs = append(errs, tooFewImagesError(s.Name, part.kind, o.Class, part.asked, part.have))
		}
	}
	if o.Size != 0 && (o.Size < s.MinSize || o.Size > s.MaxSize) {
		errs = append(errs, unsupportedSizeError(s.Name, o.Size, s.MinSize, s.MaxSize))
	}
	if len(errs) == 0 {
		train, test = s.ImageCounts(o)
		if err := checkMemory(s.Name, train+test, s.Channels, o.Size); err != nil {
			errs = append(errs, err)
		}
	}
	return errs
}
