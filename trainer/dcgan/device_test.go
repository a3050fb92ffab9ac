package dcgan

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

// generators are the parameters of a small model with each generator.
var generators = map[string]map[string]any{
	"dcgan": {"generator": plainGenerator}, "adain": {"generator": adainGenerator}, "style": {"generator": styleGenerator},
}

// TestDeviceStep: losses, verdicts and gradients of a step on a device are the CPU's, and so are
// the losses and verdicts of the steps after it, which see the updated weights.
func TestDeviceStep(t *testing.T) {
	for name, params := range generators {
		t.Run(name, func(t *testing.T) {
			d := devicetest.Open(t)
			var results [2][]float64
			var gradients [2][][]float32
			for i, on := range []nn.Device{nil, d} {
				m, err := NewModelOn(on, config(t, small(params)))
				if err != nil {
					t.Fatal(err)
				}
				for _, p := range m.Params.All() {
					if strings.HasSuffix(p.Name, ".strength") {
						devicetest.FillWithNoise(p.Data(), 1) // it begins at 0, which leaves noise without effect
					}
				}
				for step := range 4 {
					devicetest.FillWithNoise(m.RealBatch(), step)
					r, err := m.Step()
					if err != nil {
						t.Fatal(err)
					}
					results[i] = append(results[i], r.LossD, r.LossG, r.DX, r.DGZ1, r.DGZ2)
					if step == 0 {
						gradients[i] = totals(t, on, slices.Concat(m.g.Weights, m.d.Weights))
					}
				}
			}
			for i, want := range results[0] {
				if got := results[1][i]; !(math.Abs(got-want) < 1e-4) {
					t.Errorf("result %d of step %d is %v, want %v", i%5, i/5, got, want)
				}
			}
			for i, want := range gradients[0] {
				if e := devicetest.Difference(gradients[1][i], want); !(e < 1e-4) {
					t.Errorf("gradient %d differs by %.2g of its size", i, e)
				}
			}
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
		m, err := NewModelOn(on, config(t, small(nil)))
		if err != nil {
			t.Fatal(err)
		}
		for step := range 5 {
			devicetest.FillWithNoise(m.RealBatch(), step)
			r, err := m.Step()
			if err != nil {
				t.Fatal(err)
			}
			losses[i] = append(losses[i], r.LossD, r.LossG)
		}
	}
	devicetest.CheckRoundingError(t, losses[1], losses[0], 1e-6, 1e-2)
}

// TestDeviceStyleBegins expects the CPU's losses from the style generator's real initial weights, which TestDeviceStep changes.
func TestDeviceStyleBegins(t *testing.T) {
	var losses [2][]float64
	for i, on := range []nn.Device{nil, devicetest.Open(t)} {
		m, err := NewModelOn(on, config(t, small(generators["style"])))
		if err != nil {
			t.Fatal(err)
		}
		for step := range 6 {
			devicetest.FillWithNoise(m.RealBatch(), step)
			r, err := m.Step()
			if err != nil {
				t.Fatal(err)
			}
			losses[i] = append(losses[i], r.LossD, r.LossG)
		}
	}
	for i, want := range losses[0] {
		if got := losses[1][i]; !(math.Abs(got-want) < 2e-5) {
			t.Errorf("loss %d of step %d is %v, want %v", i%2, i/2, got, want)
		}
	}
}

// totals returns copies of what the weights were updated by.
func totals(t *testing.T, on nn.Device, weights []*nn.Trainable) (all [][]float32) {
	t.Helper()
	for _, w := range weights {
		g, err := w.TotalGrad()
		if err == nil && on != nil {
			err = on.Download(g)
		}
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, slices.Clone(g))
	}
	return all
}

// TestDeviceResumes: a training run resumes from a checkpoint saved on another device, and reports that. Losses, scores and swd match
// those of a CPU-only run.
func TestDeviceResumes(t *testing.T) {
	for name, params := range generators {
		t.Run(name, func(t *testing.T) {
			c, gpu := config(t, small(params)), devicetest.Open(t)
			want := &recorder{}
			if _, err := train(t.Context(), t, c, want, Options{}); err != nil {
				t.Fatal(err)
			}
			var said bytes.Buffer
			o := Options{CheckpointDir: t.TempDir(), Log: slog.New(slog.NewTextHandler(&said, nil))}
			for i, on := range []nn.Device{nil, gpu} {
				said.Reset()
				ctx, cancel := context.WithCancel(t.Context())
				defer cancel()
				got := &recorder{}
				if i == 0 {
					got.onReport = cancel
				}
				o.Device = on
				if _, err := train(ctx, t, c, got, o); (i == 0) != errors.Is(err, context.Canceled) {
					t.Fatal(err)
				}
				if moved := strings.Contains(said.String(), "resumes on another kind of device"); moved != (i == 1) {
					t.Errorf("attempt %d says %q", i, said.String())
				}
				if i == 0 {
					continue
				}
				for metric, values := range want.metrics {
					tolerance := 1e-3
					switch metric {
					case "images_per_second":
						continue
					case "swd": // sees the smallest differences between images
						tolerance = 1e-2
					}
					for j, w := range values {
						if g := got.metrics[metric]; len(g) != len(values) || !(math.Abs(g[j]-w) < tolerance*math.Max(1, w)) {
							t.Errorf("%s is %v, want %v", metric, g, values)
							break
						}
					}
				}
			}
		})
	}
}

// counting counts what a device is told.
type counting struct {
	nn.Device
	runs, launches int
}

func (c *counting) Run(key any, record func() error) error {
	c.runs++
	return c.Device.Run(key, record)
}

func (c *counting) Launch(kernel string, grid nn.Grid, args ...any) {
	c.launches++
	c.Device.Launch(kernel, grid, args...)
}

// TestDeviceStepIsOneRecording: after the first step, which records it, a step replays one recording and launches nothing.
func TestDeviceStepIsOneRecording(t *testing.T) {
	d := &counting{Device: devicetest.Open(t)}
	m, err := NewModelOn(d, config(t, small(nil)))
	if err != nil {
		t.Fatal(err)
	}
	fillReal(m)
	for step := range 3 {
		d.runs = 0
		if step == 1 {
			d.launches = 0
		}
		if _, err := m.Step(); err != nil {
			t.Fatal(err)
		}
		if d.runs != 1 {
			t.Errorf("step %d runs %d recordings", step, d.runs)
		}
	}
	if d.launches != 0 {
		t.Errorf("%d kernels are launched beside the recording", d.launches)
	}
}

// TestDeviceGeneratorDiverges: a generator whose loss is not finite is not updated, though the discriminator was.
func TestDeviceGeneratorDiverges(t *testing.T) {
	for _, on := range []nn.Device{nil, devicetest.Open(t)} {
		m, err := NewModelOn(on, config(t, small(nil)))
		if err != nil {
			t.Fatal(err)
		}
		fillReal(m)
		m.d.Optimizer.SetLearningRate(1e38)
		before := slices.Clone(m.g.Weights[0].Data())
		if _, err := m.Step(); !errors.Is(err, protocol.ErrDiverged) || !strings.Contains(err.Error(), "the generator's loss") {
			t.Errorf("on %v: error %v", on, err)
		}
		if err := m.Params.Download(); err != nil {
			t.Fatal(err)
		}
		if !slices.Equal(m.g.Weights[0].Data(), before) {
			t.Errorf("on %v: the generator was updated", on)
		}
	}
}

// TestDeviceDiverges: the first tensor that is not finite is named.
func TestDeviceDiverges(t *testing.T) {
	m, err := NewModelOn(devicetest.Open(t), config(t, small(nil)))
	if err != nil {
		t.Fatal(err)
	}
	fillReal(m)
	m.RealBatch()[3] = float32(math.NaN())
	if _, err := m.Step(); !errors.Is(err, protocol.ErrDiverged) || !strings.Contains(err.Error(), "first, input images has 1 NaN") {
		t.Errorf("error %v", err)
	}
}
