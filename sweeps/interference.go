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
	// HarmlessErrors are the kinds of the lines that a trial has logged without a neighbor.
	HarmlessErrors []string `json:"harmless_errors,omitempty"`
	// HasCleanTrial says that a trial has run to its end without a line about GPU memory. Such a line is then no routine notice, even if a
	// large trial logs it alone too.
	HasCleanTrial bool `json:"clean_trial,omitempty"`
	// PortRepeats counts the trials that ran again for a port, and BindError is the latest one's line.
	PortRepeats int64     `json:"port_repeats,omitempty"`
	BindError   string    `json:"bind_error,omitempty"`
	Choice      GPUChoice `json:"choice,omitzero"`
}

// WhyOnePerMachine says why a machine runs only one trial of a sweep at a time; empty if it runs more. Running one after another is cheaper than
// running each twice. Once most trials have needed no repeat, they run together again, because the collisions may have been by chance.
func (s *Sweep) WhyOnePerMachine() string {
	r := &s.Interference
	switch {
	case r.Choice.IsFixed():
		return "the script always selects GPU " + r.Choice.GPUs + "; hint: do not set CUDA_VISIBLE_DEVICES in the script"
	case r.PortRepeats > 1 && 4*r.PortRepeats > s.Finished && r.FirstSuspect([]string{r.BindError}) != "":
		return "trials use the same port; hint: let each use its own, such as `$SWATH_PORT`"
	}
	return ""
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

// FirstSuspect returns the first of some lines that is not known to be harmless; empty for none.
func (r *InterferenceRecord) FirstSuspect(lines []string) string {
	for _, line := range lines {
		if !slices.Contains(r.HarmlessErrors, ErrorKind(line)) {
			return line
		}
	}
	return ""
}

// FirstMemorySuspect is FirstSuspect for the lines about GPU memory.
func (r *InterferenceRecord) FirstMemorySuspect(lines []string) string {
	if r.HasCleanTrial && len(lines) > 0 {
		return lines[0]
	}
	return r.FirstSuspect(lines)
}

// AddHarmless adds lines to HarmlessErrors.
func (r *InterferenceRecord) AddHarmless(lines []string) {
	const maxKinds = 50
	for _, line := range lines {
		if kind := ErrorKind(line); !slices.Contains(r.HarmlessErrors, kind) && len(r.HarmlessErrors) < maxKinds {
			r.HarmlessErrors = append(slices.Clip(r.HarmlessErrors), kind)
		}
	}
}
