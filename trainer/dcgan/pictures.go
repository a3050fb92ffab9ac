package dcgan

import (
	"cmp"
	"fmt"
	"path/filepath"

	"swath/trainer"
	"swath/trainer/checkpoint"
	"swath/trainer/picture"
)

const (
	sampleColumns = 8
	sampleRows    = 8

	stripRows  = 6  // pairs of latents
	stripSteps = 10 // images in a row, from one latent to the other, both included

	gap = 2 // pixels between the images of a grid
)

// pictureWriter writes the artifacts of a training run into a directory. It encodes and saves them in the background, because that
// takes as long as an epoch on a GPU. A picture is complete only after wait.
type pictureWriter struct {
	model   *Model
	dir     string
	pending []chan error // one for each picture since the last wait
}

// wait waits until all pictures are saved, and returns the first error. A nil writer has no pictures.
func (p *pictureWriter) wait() (err error) {
	if p == nil {
		return nil
	}
	for _, saved := range p.pending {
		err = cmp.Or(err, <-saved)
	}
	p.pending = nil
	return err
}

// checkpointAfterPictures is checkpoint, once the pictures so far are saved: an attempt that resumes from it would not draw them again.
func (r *run) checkpointAfterPictures(at trainer.Position) (*checkpoint.Checkpoint, error) {
	if err := r.pictures.wait(); err != nil {
		return nil, err
	}
	return r.checkpoint(at)
}

// writeSamples writes samples-epoch-NNN.png. The latents are the same in every epoch.
func (p *pictureWriter) writeSamples(epoch int) error {
	if err := p.wait(); err != nil { // so that pictures do not pile up, and an error ends the training early
		return err
	}
	return p.writeSampleGrid(filepath.Join(p.dir, fmt.Sprintf("samples-epoch-%03d.png", epoch)), p.model.Config.Seed)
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
	ends := m.drawInterpolationEnds(m.Config.Seed)
	endsW, err := m.MapLatents(nil, ends)
	if err != nil {
		return err
	}
	for _, s := range []struct {
		name string
		mix  interpolator
	}{{"linear", lerp}, {"spherical", slerp}} {
		z := interpolate(ends, m.Config.LatentDim, s.mix)
		if err := p.writeGridOfLatents(filepath.Join(p.dir, "interpolation-z-"+s.name+".png"), z, stripSteps); err != nil {
			return err
		}
		if !m.Config.hasMapping() {
			continue
		}
		w := interpolate(endsW, m.MappedLatentDim(), s.mix)
		if err := p.writeGrid(filepath.Join(p.dir, "interpolation-w-"+s.name+".png"), w, stripSteps); err != nil {
			return err
		}
	}
	return nil
}

// WriteSamples writes a grid of generated images as a PNG. Its latents depend only on the seed and latent_dim.
func (m *Model) WriteSamples(path string, seed uint64) error {
	p := pictureWriter{model: m}
	return cmp.Or(p.writeSampleGrid(path, seed), p.wait())
}

func (p *pictureWriter) writeSampleGrid(path string, seed uint64) error {
	z := make([]float32, sampleRows*sampleColumns*p.model.Config.LatentDim)
	drawLatents(z, seed, purposeSamples)
	return p.writeGridOfLatents(path, z, sampleColumns)
}

// WriteInterpolation writes a PNG in which each row follows the straight line between two latents, which the seed chooses.
func (m *Model) WriteInterpolation(path string, seed uint64) error {
	p := pictureWriter{model: m}
	z := interpolate(m.drawInterpolationEnds(seed), m.Config.LatentDim, lerp)
	return cmp.Or(p.writeGridOfLatents(path, z, stripSteps), p.wait())
}

func (m *Model) drawInterpolationEnds(seed uint64) []float32 {
	ends := make([]float32, 2*stripRows*m.Config.LatentDim)
	drawLatents(ends, seed, purposeStrips)
	return ends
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

// writeGridOfLatents is writeGrid for rows of z.
func (p *pictureWriter) writeGridOfLatents(path string, z []float32, columns int) error {
	w, err := p.model.MapLatents(nil, z)
	if err != nil {
		return err
	}
	return p.writeGrid(path, w, columns)
}

// writeGrid generates an image from each row of w, and starts to save a picture of them.
func (p *pictureWriter) writeGrid(path string, w []float32, columns int) error {
	images, err := p.model.Synthesise(nil, w)
	if err != nil {
		return fmt.Errorf("drawing %s: %w", filepath.Base(path), err)
	}
	saved := make(chan error, 1)
	p.pending = append(p.pending, saved)
	go func() { saved <- drawGrid(images, p.model.Config.ImageSize, columns).Save(path) }()
	return nil
}

// drawGrid draws images on black with a number of columns.
func drawGrid(images []float32, size, columns int) *picture.Canvas {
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
	return canvas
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
