package trainer_test

import (
	"errors"
	"log/slog"
	"slices"
	"strings"
	"testing"

	"swath/internal/testutil"
	"swath/trainer"
	"swath/trainer/bench"
	"swath/trainer/device"
	"swath/trainer/device/devicetest"
	"swath/trainer/nn"
	"swath/trainer/protocol"
)

// If a ReLU's input is nearly 0, a correct GPU may round it to the other side, and compute a very different gradient. The
// noise here is about ten times that of rounding. If a change to a model makes this test fail, give its miniature another seed.
func TestMiniaturesTolerateRounding(t *testing.T) {
	testutil.Slow(t)
	for name, build := range bench.Miniatures() {
		for seed := range uint64(8) {
			disturbed := func(d nn.Device) (trainer.Miniature, error) {
				m, err := build(d)
				r := nn.NewRand(seed)
				for _, l := range m.Learners {
					for _, w := range l.Weights {
						for i := range w.Data() {
							w.Data()[i] += float32(2e-7 * r.Normal())
						}
					}
				}
				return m, err
			}
			if err := trainer.GradientsAgree(disturbed, build); err != nil {
				t.Errorf("%s, seed %d: %v", name, seed, err)
			}
		}
	}
}

func TestSelfCheckAcceptsTheDevice(t *testing.T) {
	d := devicetest.Open(t)
	for _, precision := range append([]string{"float32"}, d.Precisions...) {
		if err := trainer.CheckMatrixProducts(d, precision); err != nil {
			t.Error(err)
		}
	}
	for name, build := range bench.Miniatures() {
		if err := trainer.CheckTraining(d, build); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestSelfCheckOnTheEmulator(t *testing.T) {
	devicetest.UseCUDAEmulator(t, "device")
	t.Setenv(trainer.EnvStandIn, "")
	t.Setenv("CUDA_VISIBLE_DEVICES", "0")
	t.Setenv("ROCR_VISIBLE_DEVICES", "")
	const adam, sgd, dcgan, style = "vit with optimizer adam", "vit with optimizer sgd", "dcgan with generator dcgan", "dcgan with generator style"
	open := func(t *testing.T, model, precision string) (nn.Device, error) {
		o := &trainer.Options{Log: slog.New(slog.DiscardHandler)}
		t.Cleanup(o.CloseDevice)
		err := o.OpenDevice("auto", precision, bench.Miniatures()[model])
		return o.Device, err
	}

	t.Run("inexact hardware passes", func(t *testing.T) {
		t.Setenv("SWATH_CUDA_INEXACT", "1")
		for model, precision := range map[string]string{adam: "bf16", sgd: "float32", dcgan: "tf32", style: "bf16"} {
			if _, err := open(t, model, precision); err != nil {
				t.Errorf("%s in %s: %v", model, precision, err)
			}
		}
	})

	for _, c := range []struct{ fault, model, precision, want string }{
		{"product 0", adam, "float32", "the loss"},
		{"softmax nan", adam, "float32", "not finite"},
		{"layer_norm_dw 1.01", adam, "bf16", "the gradient of"},
		{"adam 1.001", adam, "float32", "the "},
		{"sgd 1.001", sgd, "float32", "the "},
		{"norm_dx 1.01", dcgan, "tf32", "the "},
		{"column_sums 1.01", dcgan, "float32", "a sum over many rows"},
		{"remember 1.01", dcgan, "float32", "the updated"},
		{"noise_dw 1.01", style, "float32", "the gradient of"},
		{"product_tf32 1.001", dcgan, "tf32", "a matrix product in tf32"},
		{"product_bf16 1.001", adam, "bf16", "a matrix product in bf16"},
	} {
		t.Run(c.fault, func(t *testing.T) {
			t.Setenv("SWATH_CUDA_FAULT", c.fault)
			d, err := open(t, c.model, c.precision)
			if d != nil || !errors.Is(err, trainer.ErrWrongResults) || !strings.Contains(err.Error(), c.want) {
				t.Errorf("got %v, want wrong results with %q", err, c.want)
			}
			if err != nil && !strings.Contains(err.Error(), "failed its self-check: wrong results") { // sweeps.SelfCheckFailed
				t.Errorf("the coordinator would not take the GPU out of service after %q", err)
			}
			if errors.Is(err, protocol.ErrDiverged) || errors.Is(err, protocol.ErrSpec) {
				t.Errorf("the parameters are blamed: %v", err)
			}
		})
	}

	t.Run("results do not change", func(t *testing.T) {
		checked, err := open(t, adam, "bf16")
		if err != nil {
			t.Fatal(err)
		}
		fresh, err := device.Open(device.CUDA)
		if err != nil {
			t.Fatal(err)
		}
		defer fresh.Close()
		if err := fresh.SetPrecision("bf16"); err != nil {
			t.Fatal(err)
		}
		var results [2][]float32
		for i, d := range []nn.Device{checked, fresh} {
			m, err := bench.Miniatures()[adam](d)
			if err != nil {
				t.Fatal(err)
			}
			for _, run := range []func(*nn.Rand) ([]float32, error){m.Step, m.Evaluate} {
				values, err := run(nn.NewRand(5))
				if err != nil {
					t.Fatal(err)
				}
				results[i] = append(results[i], values...)
			}
		}
		if !slices.Equal(results[0], results[1]) {
			t.Errorf("got %v after the self-check, and %v without it", results[0], results[1])
		}
	})
}
