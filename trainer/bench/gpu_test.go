package bench

import (
	"testing"

	"swath/trainer"
	"swath/trainer/dcgan"
	"swath/trainer/nn"
	"swath/trainer/vit"
)

// kernelSet is a device that computes nothing, and collects the names of the launched kernels.
type kernelSet map[string]bool

func (k kernelSet) Launch(kernel string, _ nn.Grid, _ ...any) { k[kernel] = true }
func (kernelSet) String() string                              { return "none" }
func (kernelSet) Run(_ any, record func() error) error        { return record() }
func (kernelSet) Upload(...any) error                         { return nil }
func (kernelSet) Download(...any) error                       { return nil }
func (kernelSet) Fetch(slices ...[]float32) func() ([][]float32, error) {
	return func() ([][]float32, error) { return slices, nil }
}

// Some operations choose their kernels by size, so a miniature could be too small to check all of them.
func TestMiniaturesLaunchTheKernelsOfLargeModels(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	covers := func(name string, build trainer.NewMiniature, large kernelSet) {
		small := kernelSet{}
		m, err := build(small)
		must(err)
		_, err = m.Step(nn.NewRand(1))
		must(err)
		_, _, err = nn.SampleLongSums(small)
		must(err)
		for kernel := range large {
			if !small[kernel] {
				t.Errorf("the self-check of %s does not launch %s", name, kernel)
			}
		}
	}
	for _, optimizer := range paramChoices(vit.Params(), "optimizer") {
		c, err := vit.NewConfig(map[string]any{"optimizer": optimizer, "batch_size": 4, "encoder_layers": 2})
		must(err)
		large := kernelSet{}
		m, err := newViTOnDevice(large, c)
		must(err)
		_, err = m.step()
		must(err)
		covers(optimizer, c.Miniature, large)
	}
	for _, generator := range paramChoices(dcgan.Params(), "generator") {
		c, err := dcgan.NewConfig(map[string]any{"generator": generator, "batch_size": 8, "generator_features": 8, "discriminator_features": 8})
		must(err)
		large := kernelSet{}
		m, err := dcgan.NewModelOn(large, c)
		must(err)
		_, err = m.Step()
		must(err)
		covers(generator, c.Miniature, large)
	}
}
