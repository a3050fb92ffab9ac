package dcgan

import (
	"context"
	"errors"
	"math"
	"slices"
	"strings"
	"testing"

	"swath/trainer/device/devicetest"
	"swath/trainer/protocol"
)

// TestDeviceDivergesBehindTheNextStep: a step that has started after a bad one updates no weight, and does not change the message.
func TestDeviceDivergesBehindTheNextStep(t *testing.T) {
	for want, spoil := range map[string]func(m *Model){
		"the discriminator's loss on real images is NaN; first, input images has 1 NaN": func(m *Model) { m.RealBatch()[3] = float32(math.NaN()) },
		"the generator's loss": func(m *Model) { m.d.Optimizer.SetLearningRate(1e38) },
	} {
		gpu := devicetest.Open(t)
		var messages [2]string
		var weights [2][]float32
		for stepsAhead := range 2 {
			m, err := NewModelOn(gpu, config(t, small(nil)))
			if err != nil {
				t.Fatal(err)
			}
			bad := m.startStep(func() error { fillReal(m); spoil(m); return nil })
			for range stepsAhead {
				m.startStep(func() error { fillReal(m); return nil })
			}
			if _, err = bad(); !errors.Is(err, protocol.ErrDiverged) || !strings.Contains(err.Error(), want) {
				t.Fatalf("error %v, want %q", err, want)
			}
			messages[stepsAhead] = err.Error()
			if err := m.Params.Download(); err != nil {
				t.Fatal(err)
			}
			for _, w := range slices.Concat(m.d.Weights, m.g.Weights) {
				weights[stepsAhead] = append(weights[stepsAhead], w.Data()...)
			}
		}
		if messages[0] != messages[1] {
			t.Errorf("the next step changes the message from\n%s to\n%s", messages[0], messages[1])
		}
		if !slices.Equal(weights[0], weights[1]) {
			t.Errorf("%s: the next step has updated weights", want)
		}
	}
}

// TestDeviceResumesExactly interrupts a training at its first report, when the next step is under way.
func TestDeviceResumesExactly(t *testing.T) {
	c, gpu := config(t, small(map[string]any{"train_images": 80, "swd_images": 0})), devicetest.Open(t)
	want, err := train(t.Context(), t, c, &recorder{}, Options{Device: gpu, CheckpointDir: t.TempDir()})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	o := Options{Device: gpu, CheckpointDir: t.TempDir()}
	if _, err := train(ctx, t, c, &recorder{onReport: cancel}, o); err == nil || !strings.Contains(err.Error(), "interrupted after 3 of 10 steps") {
		t.Fatalf("the first attempt ends with %v", err)
	}
	got, err := train(t.Context(), t, c, &recorder{}, o)
	if err != nil {
		t.Fatal(err)
	}
	if !slices.Equal(got, want) {
		t.Error("the weights differ from those of an uninterrupted run")
	}
}
