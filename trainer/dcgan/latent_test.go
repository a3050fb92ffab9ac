package dcgan

import (
	"testing"

	"swath/trainer/nn"
)

func TestLatentsAreOneSeries(t *testing.T) {
	z := make([]float32, 3*latentsPerPart+5)
	drawLatents(z, 7, purposeStep, 9)
	r := nn.NewRand(7, purposeStep, 9)
	for i, got := range z {
		if want := float32(r.Normal()); got != want {
			t.Fatalf("latent %d is %v, want %v", i, got, want)
		}
	}
}
