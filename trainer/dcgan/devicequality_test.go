package dcgan

import (
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"testing"

	"swath/trainer"
	"swath/trainer/dcgan/swd"
	"swath/trainer/device"
	"swath/trainer/device/devicetest"
	"swath/trainer/nn"
	"swath/trainer/protocol"
)

func checkClose(t *testing.T, what string, got, want float64) {
	t.Helper()
	if !(math.Abs(got-want) <= 1e-4*want) {
		t.Errorf("%s is %v, want %v", what, got, want)
	}
}

// TestDeviceComparesImages expects the CPU's distances for any number and size of images.
func TestDeviceComparesImages(t *testing.T) {
	for _, c := range []struct {
		name               string
		count, size, batch int
		options            swd.Options
		change             func(reference, images []float32)
	}{
		{name: "one patch", count: 1, size: 16, batch: 2, options: swd.Options{Patches: 1, Directions: 2}},
		{name: "default options", count: 2, size: 32, batch: 128},
		{name: "five levels", count: 2, size: 256, batch: 1, options: swd.Options{Patches: 9, Directions: 130}},
		{name: "more images than members", count: 131, size: 16, batch: 50, options: swd.Options{Patches: 1, Directions: 2}},
		{name: "five of the longest runs", count: 3, size: 16, batch: 2, options: swd.Options{Patches: 5500, Directions: 1}},
		{name: "equal sets", count: 3, size: 32, batch: 2, options: swd.Options{Patches: 8, Directions: 3},
			change: func(reference, images []float32) { copy(images, reference) }},
		{name: "flat images", count: 3, size: 32, batch: 2, options: swd.Options{Patches: 8, Directions: 3},
			change: func(_, images []float32) { fill(images, -1) }},
	} {
		t.Run(c.name, func(t *testing.T) {
			d := devicetest.Open(t)
			length := c.count * c.size * c.size * channels
			reference, images := make([]float32, length), make([]float32, length)
			devicetest.FillWithNoise(reference, 1)
			devicetest.FillWithNoise(images, 2)
			for i := range images {
				images[i] += float32(i%channels + i*3/length) // colors and images differ in their means
			}
			if c.change != nil {
				c.change(reference, images)
			}
			want, wantNeighbors, err := compareImages(nil, reference, images, c.size, c.batch, c.options)
			if err != nil {
				t.Fatal(err)
			}
			got, neighbors, err := compareImages(d, reference, images, c.size, c.batch, c.options)
			if err != nil || len(got) != len(want) {
				t.Fatalf("got the levels %v (%v), want %v", got, err, want)
			}
			checkClose(t, "the distance between neighbors", neighbors, wantNeighbors)
			for i, w := range want {
				checkClose(t, fmt.Sprint("the distance at size ", w.Size), got[i].Distance, w.Distance)
			}
		})
	}
}

// downloads records the lengths of the slices of each download.
type downloads struct {
	nn.Device
	lengths [][]int
}

func (d *downloads) Download(all ...any) error {
	var lengths []int
	for _, s := range all {
		lengths = append(lengths, len(s.([]float32)))
	}
	d.lengths = append(d.lengths, lengths)
	return d.Device.Download(all...)
}

func qualityMeterOn(t *testing.T, d nn.Device, params map[string]any) *qualityMeter {
	t.Helper()
	c := config(t, small(params))
	c.BatchSize, c.SWDImages = 2, 3
	m, err := NewModelOn(d, c)
	if err != nil {
		t.Fatal(err)
	}
	q, err := newQualityMeter(m, shapes(t, &c))
	if err != nil {
		t.Fatal(err)
	}
	return q
}

// TestDeviceMeasuresQuality expects the CPU's metrics, the same bits each time, and a single download without images.
func TestDeviceMeasuresQuality(t *testing.T) {
	for name, params := range generators {
		t.Run(name, func(t *testing.T) {
			d := &downloads{Device: devicetest.Open(t)}
			onCPU, onDevice := qualityMeterOn(t, nil, params), qualityMeterOn(t, d, params)
			d.lengths = nil
			var results []map[string]float64
			for _, q := range []*qualityMeter{onCPU, onDevice, onDevice} {
				metrics, err := q.measure(t.Context())
				if err != nil {
					t.Fatal(err)
				}
				results = append(results, metrics)
			}
			for _, metric := range []string{"swd", "diversity"} {
				checkClose(t, metric, results[1][metric], results[0][metric])
			}
			if !maps.Equal(results[1], results[2]) {
				t.Errorf("the same model has %v and then %v", results[1], results[2])
			}
			if want := [][]int{{128, 3}, {128, 3}}; !slices.EqualFunc(d.lengths, want, slices.Equal) {
				t.Errorf("two measurements download %v numbers, want %v", d.lengths, want)
			}
		})
	}
}

// TestDeviceQualityDiverges: one image that is not finite is enough, and the message names the tensor.
func TestDeviceQualityDiverges(t *testing.T) {
	q := qualityMeterOn(t, devicetest.Open(t), nil)
	q.latents[len(q.latents)-1] = float32(math.NaN())
	if _, err := q.measure(t.Context()); !errors.Is(err, protocol.ErrDiverged) || !strings.Contains(err.Error(), "images are not finite; first, ") {
		t.Errorf("error %v", err)
	}
}

// TestSelfCheckCoversQuality: a fault in any kernel of the metrics fails the self-check.
func TestSelfCheckCoversQuality(t *testing.T) {
	devicetest.UseCUDAEmulator(t, "../device")
	for _, fault := range []string{"swd_reduce 1.1", "swd_patches 0", "swd_moments 1.01", "swd_project 1.01", "swd_sort 1.01", "swd_merge 1.01",
		"swd_differences 1.01", "make_thumbnails 1.01", "nearest_thumbnail 1.01"} {
		t.Run(fault, func(t *testing.T) {
			t.Setenv("SWATH_CUDA_FAULT", fault)
			d, err := device.Open(device.CUDA)
			if err != nil {
				t.Fatal(err)
			}
			defer d.Close()
			if err := trainer.CheckTraining(d, config(t, small(nil)).Miniature); !errors.Is(err, trainer.ErrWrongResults) {
				t.Errorf("error %v", err)
			}
		})
	}
}
