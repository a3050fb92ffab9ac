package trainer

import (
	"errors"
	"strings"
	"testing"

	"swath/trainer/device"
	"swath/trainer/device/wire"
	"swath/trainer/protocol"
)

// TestPrecisionRefused: whoever asks for a precision that there is not hears which parameter to change, and to what.
func TestPrecisionRefused(t *testing.T) {
	old := &device.Device{Device: wire.Device{Name: "an old GPU"}}
	for _, p := range []string{bf16, tf32} {
		if err := setPrecision(p, old); !errors.Is(err, protocol.ErrSpec) || !strings.Contains(err.Error(), "an old GPU cannot multiply in "+p) || !strings.Contains(err.Error(), "use float32") {
			t.Errorf("%s on an old GPU: %v", p, err)
		}
	}
	if err := setPrecision(float32Precision, old); err != nil {
		t.Errorf("float32 on an old GPU: %v", err)
	}
	if err := setPrecision(tf32, nil); !errors.Is(err, protocol.ErrSpec) || !strings.Contains(err.Error(), "resources: {gpus: 1}") {
		t.Errorf("tf32 without a GPU: %v", err)
	}
	if LacksBF16() == nil {
		return
	}
	if err := setPrecision(bf16, nil); err == nil || !strings.HasPrefix(err.Error(), "precision: bf16: ") || !strings.Contains(err.Error(), "use float32") {
		t.Errorf("on a processor without AMX: %v", err)
	}
}

// TestCheckDevice: parameters that need a GPU are refused where a trial has none.
func TestCheckDevice(t *testing.T) {
	for _, c := range []struct {
		device, precision string
		gpu               bool
		want              string
	}{
		{"auto", "tf32", false, "precision: tf32 needs a GPU"},
		{"auto", "tf32", true, ""},
		{"cpu", "tf32", true, "precision: tf32 is for GPUs"},
		{"gpu", "float32", false, "device: gpu needs a GPU"},
		{"gpu", "float32", true, ""},
		{"auto", "bf16", false, ""},
	} {
		got := ""
		if err := CheckDevice(map[string]any{"device": c.device, "precision": c.precision}, c.gpu); err != nil {
			got = err.Error()
		}
		if !strings.HasPrefix(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}
