package device_test

import (
	"errors"
	"slices"
	"testing"

	"swath/trainer/device/devicetest"
	"swath/trainer/nn"
)

func TestACopyOfWeightsKeepsTheValuesOfItsLastUpdate(t *testing.T) {
	params, space := nn.NewParams(1), nn.NewWorkspace()
	space.Device = devicetest.Open(t)
	n := nn.NewNet(params, space, &nn.Clock{})
	n.Linear(n.Input("x", 1, 10), "layer", 30)
	w := params.All()[0] // of 300 elements
	set := func(value float32) error {
		copy(w.Data(), slices.Repeat([]float32{value}, 300))
		return params.Upload()
	}
	kept := params.NewCopy()
	if err := errors.Join(kept.Update(), set(2), kept.Update(), set(3)); err != nil {
		t.Fatal(err)
	}
	values, err := kept.Values()
	if err != nil || !slices.Equal(values[0], slices.Repeat([]float32{2}, 300)) {
		t.Errorf("the copy has %v, %v; want 2 everywhere", values, err)
	}
}
