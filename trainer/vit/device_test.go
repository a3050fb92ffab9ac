package vit

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"math"
	"slices"
	"strings"
	"testing"

	"swath/trainer/device/devicetest"
	"swath/trainer/nn"
	"swath/trainer/protocol"
)

// trainOn trains on a device, or on the CPU, and returns what was reported.
func trainOn(ctx context.Context, t *testing.T, on nn.Device, c Config, o Options) (*recorder, *Model, error) {
	t.Helper()
	d, err := Open(t.Context(), &c, "")
	if err != nil {
		t.Fatal(err)
	}
	m, err := NewModelOn(on, c)
	if err != nil {
		t.Fatal(err)
	}
	o.Device = on
	rec := &recorder{}
	return rec, m, Train(ctx, m, d, rec, o)
}

// compare checks the metrics reported on a device against those reported on the CPU.
func compare(t *testing.T, got, want *recorder) {
	t.Helper()
	if !slices.Equal(got.steps, want.steps) {
		t.Fatalf("reported at %v, want %v", got.steps, want.steps)
	}
	for i, metrics := range want.metrics {
		for name, w := range metrics {
			if g := got.metrics[i][name]; name != "images_per_second" && !(math.Abs(g-w) < 1e-3*math.Max(1, math.Abs(w))) {
				t.Errorf("step %d: %s is %v, want %v", want.steps[i], name, g, w)
			}
		}
	}
}

// TestDeviceTrainsAlike: batches, an incomplete one too, dropout, schedule, optimisers, evaluation and
// probes are those of the CPU.
func TestDeviceTrainsAlike(t *testing.T) {
	for name, params := range map[string]map[string]any{
		"adamw": {"optimizer": "adamw", "weight_decay": 0.1},
		"sgd":   {"optimizer": "sgd", "learning_rate": 0.01, "weight_decay": 0.01},
	} {
		t.Run(name, func(t *testing.T) {
			c, d := elaborate(t, params), devicetest.Open(t)
			want, _, err := trainOn(t.Context(), t, nil, c, Options{})
			if err != nil {
				t.Fatal(err)
			}
			got, _, err := trainOn(t.Context(), t, d, c, Options{ArtifactDir: t.TempDir()})
			if err != nil {
				t.Fatal(err)
			}
			compare(t, got, want)
		})
	}
}

// TestDeviceInBF16: with rounded factors the losses are near the CPU's in float32, and not the same.
func TestDeviceInBF16(t *testing.T) {
	d := devicetest.Open(t)
	if err := d.SetPrecision("bf16"); err != nil {
		t.Fatal(err)
	}
	var losses [2][]float64
	for i, on := range []nn.Device{nil, d} {
		m, err := NewModelOn(on, tiny(t, nil))
		if err != nil {
			t.Fatal(err)
		}
		for step := range 5 {
			fillRandom(m, uint64(step))
			r, err := m.Step()
			if err != nil {
				t.Fatal(err)
			}
			losses[i] = append(losses[i], r.Loss)
		}
	}
	devicetest.CheckRoundingError(t, losses[1], losses[0], 1e-6, 1e-2)
}

// TestDeviceResumes: a training run resumes from a checkpoint saved on another device, and reports that.
func TestDeviceResumes(t *testing.T) {
	c, gpu := elaborate(t, map[string]any{"optimizer": "adamw"}), devicetest.Open(t)
	want, _, err := trainOn(t.Context(), t, nil, c, Options{})
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	var said bytes.Buffer
	o := Options{CheckpointDir: dir, Log: slog.New(slog.NewTextHandler(&said, nil))}
	for i, on := range []nn.Device{nil, gpu, gpu, nil} {
		said.Reset()
		ctx := &countdown{t.Context(), 5}
		if i == 3 {
			ctx.left = 1000
		}
		got, _, err := trainOn(ctx, t, on, c, o)
		if i < 3 {
			if !errors.Is(err, context.Canceled) {
				t.Fatal(err)
			}
		} else if err != nil {
			t.Fatal(err)
		} else {
			compare(t, got, want)
		}
		if moved := strings.Contains(said.String(), "resumes on another kind of device"); moved != (i == 1 || i == 3) {
			t.Errorf("attempt %d says %q", i, said.String())
		}
	}
}

// TestDeviceDiverges: the first tensor that is not finite is named, and the weights stay as they were.
func TestDeviceDiverges(t *testing.T) {
	m, err := NewModelOn(devicetest.Open(t), tiny(t, nil))
	if err != nil {
		t.Fatal(err)
	}
	fillRandom(m, 1)
	if _, err := m.Step(); err != nil {
		t.Fatal(err)
	}
	if err := m.Params.Download(); err != nil {
		t.Fatal(err)
	}
	before := weightBits(m)
	m.TrainBatch().Images[3] = float32(math.NaN())
	if _, err := m.Step(); !errors.Is(err, protocol.ErrDiverged) || !strings.Contains(err.Error(), "first, input images has 1 NaN") {
		t.Errorf("error %v", err)
	}
	if err := m.Params.Download(); err != nil {
		t.Fatal(err)
	}
	if !slices.Equal(weightBits(m), before) {
		t.Error("the weights were updated")
	}
}
