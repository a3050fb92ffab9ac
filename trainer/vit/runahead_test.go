package vit

import (
	"context"
	"errors"
	"math"
	"slices"
	"strings"
	"testing"

	"swath/trainer/device/devicetest"
	"swath/trainer/nn"
	"swath/trainer/protocol"
)

// TestDeviceDivergesBehindTheNextStep: neither the bad step nor the one that has started after it updates the weights, and the
// tensor that is named is the bad step's.
func TestDeviceDivergesBehindTheNextStep(t *testing.T) {
	m, err := NewModelOn(devicetest.Open(t), tiny(t, nil))
	if err != nil {
		t.Fatal(err)
	}
	before := weightBits(m)
	bad := m.startStep(func() error {
		fillRandom(m, 1)
		m.TrainBatch().Images[3] = float32(math.NaN())
		return nil
	})
	m.startStep(func() error { fillRandom(m, 2); return nil })
	if _, err := bad(); !errors.Is(err, protocol.ErrDiverged) || !strings.Contains(err.Error(), "first, input images has 1 NaN") {
		t.Errorf("error %v", err)
	}
	if err := m.Params.Download(); err != nil {
		t.Fatal(err)
	}
	if !slices.Equal(weightBits(m), before) {
		t.Error("the weights were updated")
	}
}

// TestDeviceResumesExactly interrupts a training again and again, with a step or an evaluation under way.
func TestDeviceResumesExactly(t *testing.T) {
	c, gpu := elaborate(t, map[string]any{"optimizer": "adamw", "epochs": 2, "train_images": 100}), devicetest.Open(t)
	_, want, err := trainOn(t.Context(), t, gpu, c, Options{CheckpointDir: t.TempDir()})
	if err != nil {
		t.Fatal(err)
	}
	o := Options{CheckpointDir: t.TempDir()}
	var got *Model
	err = context.Canceled
	for checks := 2; errors.Is(err, context.Canceled); checks++ {
		_, got, err = trainOn(&countdown{t.Context(), checks}, t, gpu, c, o)
	}
	if err != nil {
		t.Fatal(err)
	}
	if !slices.Equal(weightBits(got), weightBits(want)) {
		t.Error("the weights differ from those of an uninterrupted run")
	}
}

// traffic writes F where a device begins to fetch, W where that is waited for, and D for a download.
type traffic struct {
	nn.Device
	log     string
	fetched int // elements
}

func (d *traffic) Download(memory ...any) error {
	d.log += "D"
	return d.Device.Download(memory...)
}

func (d *traffic) Fetch(memory ...[]float32) func() ([][]float32, error) {
	d.log += "F"
	d.fetched += len(slices.Concat(memory...))
	wait := d.Device.Fetch(memory...)
	return func() ([][]float32, error) {
		d.log += "W"
		return wait()
	}
}

// TestDeviceEvaluatesAhead: a batch is waited for once, after the next has started, and only its loss and logits leave the device.
func TestDeviceEvaluatesAhead(t *testing.T) {
	c, gpu := elaborate(t, nil), &traffic{Device: devicetest.Open(t)}
	d, err := Open(t.Context(), &c, "")
	if err != nil {
		t.Fatal(err)
	}
	m, err := NewModelOn(gpu, c)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := evaluate(t.Context(), m, d, d.Train); err != nil {
		t.Fatal(err)
	}
	batches := c.stepsPerEpoch(d.Train.Len())
	if want := "F" + strings.Repeat("FW", batches-1) + "W"; batches < 2 || gpu.log != want {
		t.Errorf("the traffic of %d batches is %s, want %s", batches, gpu.log, want)
	}
	if want := batches * (1 + (1+c.ClassTokenLayer)*c.BatchSize*c.Classes); gpu.fetched != want {
		t.Errorf("%d elements leave the device, want %d", gpu.fetched, want)
	}
}
