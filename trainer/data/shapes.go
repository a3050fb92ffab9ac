package data

import (
	"cmp"
	"context"
)

// The sizes of the synthetic set. shapesTrain, shapesTest and shapesSize are defaults.
const (
	shapesTrain, shapesTest = 10_000, 2_000
	shapesSize              = 32
	shapesMinSize           = 8
	shapesMaxSize           = 512
)

// openShapes draws the synthetic set. Image i of a split shows shape i modulo ten, so every prefix of a split is
// balanced.
//
// Only geometry distinguishes the classes. Colour, size, position, rotation and noise have the same distributions
// in every class, and each shape covers the same area. So the mean colour of an image, its contrast and its
// histogram do not reveal its class.
func openShapes(ctx context.Context, _ string, opts Options) (*Dataset, error) {
	size := cmp.Or(opts.Size, shapesSize)
	train := cmp.Or(opts.Train, shapesTrain)
	test := cmp.Or(opts.Test, shapesTest)
	if size < shapesMinSize || size > shapesMaxSize {
		return nil, unsupportedSizeError("shapes", size, shapesMinSize, shapesMaxSize)
	}
	if err := checkMemory("shapes", train+test, 3, size); err != nil {
		return nil, err
	}
	d := &Dataset{Name: "shapes", Classes: shapesClasses(), Channels: 3, Height: size, Width: size}
	var err error
	if d.Train, err = generateShapesSplit(ctx, train, size, opts.Seed, 0); err != nil {
		return nil, err
	}
	if d.Test, err = generateShapesSplit(ctx, test, size, opts.Seed, 1); err != nil {
		return nil, err
	}
	d.computeStats()
	return d, nil
}

func shapesClasses() []string {
	var names []string
	for _, f := range figures {
		names = append(names, f.name)
	}
	return names
}

func generateShapesSplit(ctx context.Context, n, size int, seed, split uint64) (Split, error) {
	s := Split{Images: make([]uint8, n*3*size*size), Labels: make([]int, n)}
	err := parallel(ctx, n, func(i int) error {
		s.Labels[i] = i % len(figures)
		drawShape(s.Images[i*3*size*size:(i+1)*3*size*size], size, figures[s.Labels[i]], newRandomStream(purposeShapes, seed, split, uint64(i)))
		return nil
	})
	return s, err
}

// drawShape draws one picture into img, a CHW image of 3 channels. Its arithmetic rounds every product separately,
// by conversions to float64 (see uniform). So the bytes do not depend on the architecture.
func drawShape(img []uint8, size int, f figure, rnd *randomStream) {
	// Units are pixels. side is the square root of the shape's area. jitter is how far the centre may move without
	// any figure leaving the image. It is the same for all figures, although some are smaller, because otherwise
	// the position would reveal the class.
	unit := float64(size)
	side := rnd.uniform(0.33, 0.46) * unit
	jitter := 0.5*unit - float64(maxFigureRadius*side)
	cx := 0.5*unit + rnd.uniform(-jitter, jitter)
	cy := 0.5*unit + rnd.uniform(-jitter, jitter)

	// Rotate by at most 17 degrees either way. The formula uses the tangent of half the angle, because library
	// functions for sines may round differently.
	t := rnd.uniform(-0.15, 0.15)
	tt := float64(t * t)
	cos, sin := (1-tt)/(1+tt), 2*t/(1+tt)

	back, fore := randomColours(rnd)
	tiltX, tiltY := rnd.uniform(-30, 30)/unit, rnd.uniform(-30, 30)/unit // shading of the whole picture
	noise := rnd.uniform(4, 24)

	reach := maxFigureRadius * side
	plane := size * size
	for y := range size {
		for x := range size {
			// The share of the pixel that the figure covers, from 3x3 samples.
			px, py := float64(x)+0.5-cx, float64(y)+0.5-cy
			covered := 0
			if px > -reach-1 && px < reach+1 && py > -reach-1 && py < reach+1 {
				for _, dy := range subsamples {
					for _, dx := range subsamples {
						u, v := (px+dx)/side, (py+dy)/side
						if f.contains(dot(cos, u, sin, v), dot(cos, v, -sin, u)) {
							covered++
						}
					}
				}
			}
			share := float64(covered) / 9
			shade := dot(tiltX, float64(x)+0.5-0.5*unit, tiltY, float64(y)+0.5-0.5*unit)
			bits := rnd.next() // 16 bits of noise for each channel
			for c := range 3 {
				grain := float64(bits>>(16*c)&0xffff)/32768 - 1
				value := back[c] + float64(share*(fore[c]-back[c])) + shade + float64(noise*grain)
				img[c*plane+y*size+x] = uint8(min(max(value+0.5, 0), 255))
			}
		}
	}
}

// randomColours draws the colours of background and figure. A quarter of the pictures are grey. In at least one
// channel the two colours differ by a quarter of the range or more.
func randomColours(rnd *randomStream) (back, fore [3]float64) {
	grey := rnd.intn(4) == 0
	for {
		contrast := 0.0
		for c := range 3 {
			back[c], fore[c] = rnd.uniform(0, 255), rnd.uniform(0, 255)
			if grey && c > 0 {
				back[c], fore[c] = back[0], fore[0]
			}
			contrast = max(contrast, fore[c]-back[c], back[c]-fore[c])
		}
		if contrast >= 64 {
			return back, fore
		}
	}
}

// dot returns a·b + c·d, with each product rounded separately.
func dot(a, b, c, d float64) float64 { return float64(a*b) + float64(c*d) }

var subsamples = [3]float64{-1.0 / 3, 0, 1.0 / 3}
