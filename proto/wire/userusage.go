package wire

import (
	"context"

	"google.golang.org/protobuf/types/known/durationpb"

	pb "swath/proto/swath/v1"
	"swath/sweeps"
)

// UserUsageToProto converts what a user uses.
func UserUsageToProto(u sweeps.UserUsage) *pb.PersonUsage {
	return &pb.PersonUsage{
		Name: u.By, Slots: int64(u.SlotsNow), Gpus: u.GPUsNow, FirstDay: u.Day, Trials: u.Trials,
		SlotTime: durationpb.New(u.Slots), GpuTime: durationpb.New(u.GPUs),
		Quota: &pb.PersonQuota{Slots: int64(u.Quota.Slots), Gpus: u.Quota.GPUs, GpuHours: u.Quota.GPUHours},
	}
}

// UserUsageFromProto is the inverse of UserUsageToProto.
func UserUsageFromProto(p *pb.PersonUsage) sweeps.UserUsage {
	q := p.GetQuota()
	return sweeps.UserUsage{
		DailyUsage: sweeps.DailyUsage{By: p.GetName(), Day: p.GetFirstDay(), Trials: p.GetTrials(), Slots: p.GetSlotTime().AsDuration(), GPUs: p.GetGpuTime().AsDuration()},
		SlotsNow:   int(p.GetSlots()), GPUsNow: p.GetGpus(),
		Quota: sweeps.Quota{Slots: int(q.GetSlots()), GPUs: q.GetGpus(), GPUHours: q.GetGpuHours()},
	}
}

// UserUsage returns what each user uses, and used in a span of days; see sweeps.FirstDay.
func (c *Client) UserUsage(ctx context.Context, span string) ([]sweeps.UserUsage, error) {
	r, err := c.sweeps.ListPeople(ctx, &pb.ListPeopleRequest{Span: span})
	return ConvertAll(r.GetPeople(), UserUsageFromProto), c.translateError(err)
}
