package apijson

import "swath/sweeps"

// UserUsage is a user's resource usage and quota.
type UserUsage struct {
	Name      string  `json:"name"`
	Slots     int     `json:"slots"` // of running trials
	GPUs      float64 `json:"gpus"`  // of running trials
	FirstDay  string  `json:"first_day,omitempty"`
	Trials    int64   `json:"trials"`
	SlotHours float64 `json:"slot_hours"`
	GPUHours  float64 `json:"gpu_hours"`
	Limits    Quota   `json:"limits"`
}

// Quota limits the resources of one user. An omitted field means no limit.
type Quota struct {
	Slots    int     `json:"slots,omitempty"`
	GPUs     float64 `json:"gpus,omitempty"`
	GPUHours float64 `json:"gpu_hours,omitempty"` // in a month
}

// FromUserUsage converts a user's usage to its JSON form.
func FromUserUsage(u sweeps.UserUsage) UserUsage {
	return UserUsage{
		Name: u.By, Slots: u.SlotsNow, GPUs: u.GPUsNow, FirstDay: u.Day, Trials: u.Trials, SlotHours: u.Slots.Hours(), GPUHours: u.DailyUsage.GPUs.Hours(),
		Limits: Quota(u.Quota),
	}
}
