package gpu

import (
	"context"
	"slices"
	"strconv"
)

// FindForJob is [Find] for the worker of a scheduler's job. assigned says that all visible devices are known to be the job's. They also
// are if the job sees exactly as many as it requested. If it sees more, the scheduler only counts GPUs, and a count means any free ones.
func FindForJob(ctx context.Context, want string, assigned bool, lookup func(string) (string, bool)) (Set, error) {
	if n, err := strconv.Atoi(want); err == nil && n > 0 {
		if set, err := Find(ctx, "all", lookup); err == nil && len(set.Devices) >= n {
			set.Restricted = true
			set.Assigned = assigned || len(set.Devices) == n
			if len(set.Devices) > n {
				r, _ := Read(ctx) // without a reading, all devices seem equally busy
				set.Devices = set.pickDevices(n, r, reserveDevice)
			}
			return set, nil
		}
	}
	set, err := Find(ctx, want, lookup)
	set.Assigned = assigned
	return set, err
}

// pickDevices returns n devices. It prefers those that it can reserve, and among them the idle ones. A reservation is needed because jobs start
// at the same time, and a job's GPU is idle between its trials.
func (s Set) pickDevices(n int, r Reading, reserve func(id string) bool) []Device {
	s.Assigned = false // of this copy, because BusyReasons ignores other programs on assigned devices
	busy := s.BusyReasons(r, nil)
	var picked []string
	for _, takes := range []func(id string) bool{
		func(id string) bool { return busy[id] == "" && reserve(id) },
		reserve,
		func(string) bool { return true }, // the node is oversubscribed; the coordinator does not give one GPU to two trials
	} {
		for _, d := range s.Devices {
			if len(picked) < n && !slices.Contains(picked, d.ID) && takes(d.ID) {
				picked = append(picked, d.ID)
			}
		}
	}
	return slices.DeleteFunc(slices.Clone(s.Devices), func(d Device) bool { return !slices.Contains(picked, d.ID) })
}
