package exec

import (
	"slices"
	"testing"
)

// TestJoinEnv: an added entry replaces the one of its name, and none whose name only begins alike.
func TestJoinEnv(t *testing.T) {
	got := joinEnv([]string{"LR_DECAY=0.1", "LR=1", "HOME=/a", "LR=2"}, []string{"LR=3", "LR_MIN=0", "HOM=b"})
	if want := []string{"LR_DECAY=0.1", "LR=3", "HOME=/a", "LR_MIN=0", "HOM=b"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	if definesVariable([]string{"MASTER_PORTS=1"}, "MASTER_PORT=") || !definesVariable([]string{"A=1", "MASTER_PORT=1"}, "MASTER_PORT=") {
		t.Error("a name is taken for another one that begins alike")
	}
}
