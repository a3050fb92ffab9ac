package advice

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"swath/internal/lazyregexp"
)

var (
	// invalidOrdinalPattern matches the error of CUDA and HIP themselves, which proves that the script chose a GPU that it cannot see.
	invalidOrdinalPattern = lazyregexp.New(`(?i)invalid device ordinal`)
	// missingGPUPattern matches the errors of libraries that check the number first. These errors can also have other causes.
	missingGPUPattern = lazyregexp.New(`(?i)invalid (gpu|cuda|device)|(gpu|cuda|device).*(not available|not found|not exist|out of range|only has|device_count)`)
	// gpuNumberPattern matches an option that selects a GPU, as in --device cuda:1 or gpu_id=1. Plurals such as --gpus are often counts.
	gpuNumberPattern = lazyregexp.New(`(?i)(?:(?:-[\w-]+ |[\w.-]+=)?\b(?:cuda|gpu):|-*\b(?:gpu|device)(?:[_-]?(?:id|idx|index))?[= ])(\d+)\b`)
)

// gpuNumberHint returns advice if the script has selected a GPU by its number on the machine, and failed because a trial sees only its own.
func (t *Trial) gpuNumberHint() string {
	isProven := invalidOrdinalPattern().MatchString(t.Outcome.Message)
	if t.GPUCount == 0 || (!isProven && !missingGPUPattern().MatchString(t.Outcome.Message)) {
		return ""
	}
	const problem = "%s selects a GPU that the trial cannot see, because a trial's own GPUs are numbered from 0; " +
		"hint: select GPU 0, as in cuda:0; hint: to choose which GPUs swath uses, pass --gpus to `swath run` or `swath worker`"
	words := slices.Clone(t.Task.Command)
	for _, name := range slices.Sorted(maps.Keys(t.Params)) {
		words = append(words, fmt.Sprintf("%s=%v", name, t.Params[name]))
	}
	for _, match := range gpuNumberPattern().FindAllStringSubmatch(strings.Join(words, " "), -1) {
		if number, err := strconv.Atoi(match[1]); err == nil && number >= t.GPUCount {
			return fmt.Sprintf(problem, "`"+match[0]+"`")
		}
	}
	if isProven {
		return fmt.Sprintf(problem, "the script")
	}
	return ""
}
