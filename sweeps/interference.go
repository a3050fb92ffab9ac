package sweeps

import "slices"

// Trials on one machine compete for ports and GPU memory. A script may survive losing, and then score its neighbor's server, or train with a
// smaller batch. Workers report the signs, and the dispatcher runs such a trial again alone.

// Interference is what a worker has seen of that in one attempt.
type Interference struct {
	HadNeighbor bool `json:"had_neighbor,omitempty"` // another trial ran on the worker meanwhile
	// BindErrors and MemoryErrors are a few lines of its log, about a port in use and a GPU without memory.
	BindErrors   []string `json:"bind_errors,omitempty"`
	MemoryErrors []string `json:"memory_errors,omitempty"`
	// ChosenGPUs is the value by which its script has replaced the assigned GPUs; empty if it has not.
	ChosenGPUs string `json:"chosen_gpus,omitempty"`
}

// InterferenceRecord is what a sweep has learned from such reports. Its slices are immutable.
type InterferenceRecord struct {
	// HarmlessErrors are the kinds of the lines that have recurred in a trial alone.
	HarmlessErrors []string `json:"harmless_errors,omitempty"`
	// ChosenGPUs is the first choice of a script. IsChoiceFixed says that another attempt has repeated it, and ChoiceVaries that one has not.
	ChosenGPUs    string `json:"chosen_gpus,omitempty"`
	IsChoiceFixed bool   `json:"choice_fixed,omitempty"`
	ChoiceVaries  bool   `json:"choice_varies,omitempty"`
}

// RecordChoice records the GPUs that a script has chosen, or that it has chosen none, and reports whether that is news.
func (r *InterferenceRecord) RecordChoice(gpus string) (changed bool) {
	switch {
	case r.ChosenGPUs == "":
		r.ChosenGPUs = gpus
		return gpus != ""
	case r.ChoiceVaries, r.IsChoiceFixed && gpus == r.ChosenGPUs:
		return false
	}
	r.IsChoiceFixed, r.ChoiceVaries = gpus == r.ChosenGPUs, gpus != r.ChosenGPUs
	return true
}

// DescribeFixedChoice says what follows from IsChoiceFixed; empty if that is false.
func (r *InterferenceRecord) DescribeFixedChoice() string {
	if !r.IsChoiceFixed {
		return ""
	}
	return "the script always selects GPU " + r.ChosenGPUs + ", so each machine runs one trial at a time; hint: do not set CUDA_VISIBLE_DEVICES in the script"
}

// FirstSuspect returns the first of some lines that is not known to be harmless; empty for none.
func (r *InterferenceRecord) FirstSuspect(lines []string) string {
	for _, line := range lines {
		if !slices.Contains(r.HarmlessErrors, ErrorKind(line)) {
			return line
		}
	}
	return ""
}

// AddHarmless records lines that a trial has logged alone too.
func (r *InterferenceRecord) AddHarmless(lines []string) {
	const maxKinds = 50
	for _, line := range lines {
		if kind := ErrorKind(line); !slices.Contains(r.HarmlessErrors, kind) && len(r.HarmlessErrors) < maxKinds {
			r.HarmlessErrors = append(slices.Clip(r.HarmlessErrors), kind)
		}
	}
}
