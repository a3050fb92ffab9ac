package spec_test

import (
	"fmt"
	"strings"
	"testing"

	"swath/sweeps/spec"
)

func TestAnIndentationErrorNamesItsOwnLine(t *testing.T) {
	lines := []string{
		"program: t.py", "method: grid", "parameters:", "  a:", "    min: 1", "    max: 2", "  b:", "    values:", "      - 1", "      - 2", "  c: {value: 1}", "  d: {value: 2}",
	}
	for line, indentation := range map[int]int{2: 1, 6: 3, 7: 1, 10: 5, 11: 3, 12: 1} {
		wrong := append([]string{}, lines...)
		wrong[line-1] = strings.Repeat(" ", indentation) + strings.TrimSpace(wrong[line-1])
		_, err := spec.Parse([]byte(strings.Join(wrong, "\n")+"\n"), "s.yaml")
		if err == nil || !strings.HasPrefix(err.Error(), fmt.Sprintf("s.yaml:%d:", line)) {
			t.Errorf("with %d spaces in line %d: %v", indentation, line, err)
		}
	}
}
