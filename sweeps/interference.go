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
	// ChosenGPUs is the numbers to which its script has set CUDA_VISIBLE_DEVICES; empty for none.
	ChosenGPUs string `json:"chosen_gpus,omitempty"`
}

// InterferenceRecord is what a sweep has learned from such reports. Its slices are immutable.
type InterferenceRecord struct {
	// HarmlessErrors are the kinds of the lines that have recurred in a trial alone.
	HarmlessErrors []string  `json:"harmless_errors,omitempty"`
	Choice         GPUChoice `json:"choice,omitzero"`
}

// GPUChoice is what the attempts of a sweep have set CUDA_VISIBLE_DEVICES to.
type GPUChoice struct {
	GPUs string `json:"gpus,omitempty"` // in the first one that has set it
	// These say that a later attempt has set the same, that one has not, and that it was not the assignment of some attempt.
	IsRepeated bool `json:"repeated,omitempty"`
	Varies     bool `json:"varies,omitempty"`
	Overrides  bool `json:"overrides,omitempty"`
}

// With returns the record after another attempt, whose choice is empty if it has made none.
func (c GPUChoice) With(chosen, assigned string) GPUChoice {
	if c.GPUs == "" {
		c.GPUs = chosen
	} else {
		c.IsRepeated, c.Varies = c.IsRepeated || chosen == c.GPUs, c.Varies || chosen != c.GPUs
	}
	c.Overrides = c.Overrides || (chosen != "" && chosen != assigned)
	return c
}

// IsFixed reports whether all trials take the same GPUs, whichever they are given.
func (c GPUChoice) IsFixed() bool { return c.IsRepeated && c.Overrides && !c.Varies }

// Describe says what follows from a fixed choice; empty for any other.
func (c GPUChoice) Describe() string {
	if !c.IsFixed() {
		return ""
	}
	return "the script always selects GPU " + c.GPUs + ", so each machine runs one trial at a time; hint: do not set CUDA_VISIBLE_DEVICES in the script"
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
