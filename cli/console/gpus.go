package console

import (
	"cmp"
	"fmt"
	"strings"

	"swath/internal/bytesize"
	"swath/sweeps"
)

// GPUSummary describes a worker's devices briefly, as in "8 x NVIDIA H200 (139.8 GiB), 1 unavailable".
func GPUSummary(list []sweeps.GPU) string {
	if len(list) == 0 {
		return "-"
	}
	var kinds []string
	count := map[string]int{}
	busy := 0
	for _, g := range list {
		kind := cmp.Or(g.Model, "GPU")
		if g.Memory > 0 {
			kind += " (" + bytesize.Format(g.Memory) + ")"
		}
		count[kind]++
		if count[kind] == 1 {
			kinds = append(kinds, kind)
		}
		if g.Busy != "" {
			busy++
		}
	}
	var parts []string
	for _, kind := range kinds {
		parts = append(parts, fmt.Sprintf("%d x %s", count[kind], kind))
	}
	if busy > 0 {
		parts = append(parts, fmt.Sprintf("%d unavailable", busy))
	}
	return strings.Join(parts, ", ")
}
