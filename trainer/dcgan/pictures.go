package dcgan

import (
	"fmt"
	"path/filepath"

	"swath/trainer/picture"
)

const (
	sampleColumns = 8
	sampleRows    = 8

	stripRows  = 6  // pairs of latents
	stripSteps = 10 // images in a row, from one latent to the other, both included

	gap = 2 // pixels between the images of a grid
)

// pictureWriter writes the artifacts of a training run into a directory.
type pictureWriter struct {
	model *Model
	dir   string
}

// writeSamples writes samples-epoch-NNN.png, a grid of generated images. The latents are the same in every epoch,
// and for every configuration with the same seed and latent_dim.
func (p *pictureWriter) writeSamples(epoch int) error {
	z := make([]float32, sampleRows*sampleColumns*p.model.Config.LatentDim)
	drawLatents(z, p.model.Config.Seed, purposeSamples)
	w, err := p.model.MapLatents(nil, z)
	if err != nil {
		return err
	}
	return p.writeGrid(fmt.Sprintf("samples-epoch-%03d.png", epoch), w, sampleColumns)
}

// writeInterpolations writes pictures of interpolations, with a row for each of some pairs of latents z1 and z2:
//
//   - interpolation-z-linear.png has images of a·z1 + (1-a)·z2;
//   - interpolation-z-spherical.png has images of the spherical counterpart;
//   - interpolation-w-linear.png and interpolation-w-spherical.png, if there is a mapping network, interpolate
//     between w1 and w2 instead.
//
// The rows of all pictures begin and end with the same images.
func (p *pictureWriter) writeInterpolations() error {
	m := p.model
	ends := make([]float32, 2*stripRows*m.Config.LatentDim)
	drawLatents(ends, m.Config.Seed, purposeStrips)
	endsW, err := m.MapLatents(nil, ends)
	if err != nil {
		return err
	}
	for _, s := range []struct {
		name string
		mix  interpolator
	}{{"linear", lerp}, {"spherical", slerp}} {
		w, err := m.MapLatents(nil, interpolate(ends, m.Config.LatentDim, s.mix))
		if err != nil {
			return err
		}
		if err := p.writeGrid("interpolation-z-"+s.name+".png", w, stripSteps); err != nil {
			return err
		}
		if !m.Config.hasMapping() {
			continue
		}
		if err := p.writeGrid("interpolation-w-"+s.name+".png", interpolate(endsW, m.MappedLatentDim(), s.mix), stripSteps); err != nil {
			return err
		}
	}
	return nil
}

// interpolator sets dst to a point between y (a = 0) and x (a = 1).
type interpolator func(dst, x, y []float32, a float64)

// interpolate returns stripSteps rows for each pair of consecutive rows of ends, from the first to the second.
func interpolate(ends []float32, width int, mix interpolator) []float32 {
	pairs := len(ends) / (2 * width)
	rows := make([]float32, pairs*stripSteps*width)
	for p := range pairs {
		x, y := ends[2*p*width:(2*p+1)*width], ends[(2*p+1)*width:2*(p+1)*width]
		for i := range stripSteps {
			at := (p*stripSteps + i) * width
			mix(rows[at:at+width], x, y, 1-float64(i)/(stripSteps-1))
		}
	}
	return rows
}

// writeGrid generates an image from each row of w, and draws them on black with a number of columns.
func (p *pictureWriter) writeGrid(name string, w []float32, columns int) error {
	images, err := p.model.Synthesise(nil, w)
	if err != nil {
		return fmt.Errorf("drawing %s: %w", name, err)
	}
	size := p.model.Config.ImageSize
	step, n := size+gap, size*size*channels
	count := len(images) / n
	width, height := columns*step+gap, (count+columns-1)/columns*step+gap
	canvas := picture.New(width, height)
	canvas.Fill(0, 0, width, height, picture.Black)
	planes := make([]uint8, n)
	for i := range count {
		toPlanes(planes, images[i*n:(i+1)*n])
		canvas.DrawImage(gap+i%columns*step, gap+i/columns*step, size, planes, channels, size, size)
	}
	return canvas.Save(filepath.Join(p.dir, name))
}

// toPlanes converts an image from NHWC order in [-1, 1] to planes of bytes.
func toPlanes(planes []uint8, image []float32) {
	pixels := len(image) / channels
	for i, v := range image {
		planes[i%channels*pixels+i/channels] = toByte(v)
	}
}

// toByte maps v from [-1, 1] to the nearest byte. Values outside are clipped, and NaN is black.
func toByte(v float32) uint8 {
	if !(v > -1) {
		return 0
	}
	return uint8(min((v+1)*127.5+0.5, 255))
}
