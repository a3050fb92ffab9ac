package wire

import (
	"context"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	pb "swath/proto/swath/v1"
	"swath/sweeps"
)

// convertStrings converts a list of one string type to another.
func convertStrings[To, From ~string](list []From) []To {
	return Each(list, func(s From) To { return To(s) })
}

// UnsentToProto converts the description of an unsent checkpoint.
func UnsentToProto(u sweeps.Unsent) *pb.UnsentCheckpoint {
	return &pb.UnsentCheckpoint{
		Ref: RefToProto(u.Ref), TrialId: string(u.Trial), WorkerId: string(u.Worker), WorkerName: u.WorkerName, Path: u.Path,
		Temporary: u.Temporary, Running: u.Running, Complete: u.Complete, Step: u.Step, Value: u.Value, Size: u.Size, Reason: u.Reason,
	}
}

func unsentFromProto(p *pb.UnsentCheckpoint) sweeps.Unsent {
	return sweeps.Unsent{
		Ref: RefFromProto(p.GetRef()), Trial: sweeps.TrialID(p.GetTrialId()), Worker: sweeps.WorkerID(p.GetWorkerId()),
		WorkerName: p.GetWorkerName(), Path: p.GetPath(), Temporary: p.GetTemporary(), Running: p.GetRunning(),
		Complete: p.GetComplete(), Step: p.GetStep(), Value: p.Value, Size: p.GetSize(), Reason: p.GetReason(),
	}
}

// FileReportFromProto converts a worker's report of its files.
func FileReportFromProto(p *pb.ReportFilesRequest) sweeps.FileReport {
	return sweeps.FileReport{
		Worker: sweeps.WorkerID(p.GetWorkerId()), Unsent: Each(p.GetUnsent(), unsentFromProto),
		Cached: convertStrings[sweeps.SweepID](p.GetCached()), Since: timeFromProto(p.GetSince()),
	}
}

// FileOrdersToProto converts the response to a worker's report of its files.
func FileOrdersToProto(o sweeps.FileOrders) *pb.ReportFilesResponse {
	p := &pb.ReportFilesResponse{
		Unsent: convertStrings[string](o.Unsent), Uncache: convertStrings[string](o.Uncache),
		Artifacts: map[string]*durationpb.Duration{}, Until: timeToProto(o.Until),
	}
	for id, ago := range o.Artifacts {
		p.Artifacts[string(id)] = durationpb.New(ago)
	}
	return p
}

// ReportFiles reports the files that a worker holds, and returns what it should do with them.
func (c *Client) ReportFiles(ctx context.Context, r sweeps.FileReport) (sweeps.FileOrders, error) {
	p, err := c.checkpoints.ReportFiles(ctx, &pb.ReportFilesRequest{
		WorkerId: string(r.Worker), Unsent: Each(r.Unsent, UnsentToProto), Cached: convertStrings[string](r.Cached), Since: timeToProto(r.Since),
	})
	if err != nil {
		return sweeps.FileOrders{}, c.translateError(err)
	}
	o := sweeps.FileOrders{
		Unsent: convertStrings[sweeps.Disposition](p.GetUnsent()), Uncache: convertStrings[sweeps.SweepID](p.GetUncache()),
		Artifacts: map[sweeps.SweepID]time.Duration{}, Until: timeFromProto(p.GetUntil()),
	}
	for id, ago := range p.GetArtifacts() {
		o.Artifacts[sweeps.SweepID(id)] = ago.AsDuration()
	}
	return o, nil
}

// Unsent lists the checkpoints of a sweep that are only on workers; or those of a trial, if trial is not empty.
func (c *Client) Unsent(ctx context.Context, sweep, trial string) ([]sweeps.Unsent, error) {
	r, err := c.checkpoints.ListCheckpoints(ctx, &pb.ListCheckpointsRequest{Sweep: sweep, Trial: trial})
	if err != nil {
		return nil, c.translateError(err)
	}
	return Each(r.GetUnsent(), unsentFromProto), nil
}

// Clean deletes the checkpoints or artifacts of a sweep that has ended, and keeps its results.
func (c *Client) Clean(ctx context.Context, nameOrID string, what sweeps.Clean) (sweeps.Cleaned, error) {
	r, err := c.sweeps.CleanSweep(ctx, &pb.CleanSweepRequest{Sweep: nameOrID, Checkpoints: what.Checkpoints, Artifacts: what.Artifacts, DryRun: what.DryRun})
	if err != nil {
		return sweeps.Cleaned{}, c.translateError(err)
	}
	return sweeps.Cleaned{Checkpoints: r.GetCheckpoints(), Artifacts: r.GetArtifacts(), Unsent: r.GetUnsent(), ReusedBy: r.GetReusedBy()}, nil
}
