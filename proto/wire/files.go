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
	return ConvertAll(list, func(s From) To { return To(s) })
}

// UnsentToProto converts the description of an unsent checkpoint.
func UnsentToProto(u sweeps.UnsentCheckpoint) *pb.UnsentCheckpoint {
	return &pb.UnsentCheckpoint{
		Ref: RefToProto(u.Ref), TrialId: string(u.Trial), WorkerId: string(u.Worker), WorkerName: u.WorkerName, Path: u.Path,
		Temporary: u.Temporary, Running: u.Running, Complete: u.Complete, Step: u.Step, Value: u.Value, Size: u.Size, Reason: u.Reason,
	}
}

func unsentFromProto(p *pb.UnsentCheckpoint) sweeps.UnsentCheckpoint {
	return sweeps.UnsentCheckpoint{
		Ref: RefFromProto(p.GetRef()), Trial: sweeps.TrialID(p.GetTrialId()), Worker: sweeps.WorkerID(p.GetWorkerId()),
		WorkerName: p.GetWorkerName(), Path: p.GetPath(), Temporary: p.GetTemporary(), Running: p.GetRunning(),
		Complete: p.GetComplete(), Step: p.GetStep(), Value: p.Value, Size: p.GetSize(), Reason: p.GetReason(),
	}
}

// FileReportFromProto converts a worker's report of its files.
func FileReportFromProto(p *pb.ReportFilesRequest) sweeps.FileReport {
	return sweeps.FileReport{
		Worker: sweeps.WorkerID(p.GetWorkerId()), UnsentCheckpoints: ConvertAll(p.GetUnsent(), unsentFromProto),
		CachedSweeps: convertStrings[sweeps.SweepID](p.GetCached()), Since: timeFromProto(p.GetSince()),
	}
}

// FileOrdersToProto converts the response to a worker's report of its files.
func FileOrdersToProto(o sweeps.FileOrders) *pb.ReportFilesResponse {
	p := &pb.ReportFilesResponse{
		Unsent: convertStrings[string](o.Dispositions), Uncache: convertStrings[string](o.Uncache),
		Artifacts: map[string]*durationpb.Duration{}, Until: timeToProto(o.LastDeletion),
	}
	for id, ago := range o.Artifacts {
		p.Artifacts[string(id)] = durationpb.New(ago)
	}
	return p
}

// ReportFiles reports the files that a worker holds, and returns what it should do with them.
func (c *Client) ReportFiles(ctx context.Context, r sweeps.FileReport) (sweeps.FileOrders, error) {
	p, err := c.checkpoints.ReportFiles(ctx, &pb.ReportFilesRequest{
		WorkerId: string(r.Worker), Unsent: ConvertAll(r.UnsentCheckpoints, UnsentToProto), Cached: convertStrings[string](r.CachedSweeps), Since: timeToProto(r.Since),
	})
	if err != nil {
		return sweeps.FileOrders{}, c.translateError(err)
	}
	o := sweeps.FileOrders{
		Dispositions: convertStrings[sweeps.Disposition](p.GetUnsent()), Uncache: convertStrings[sweeps.SweepID](p.GetUncache()),
		Artifacts: map[sweeps.SweepID]time.Duration{}, LastDeletion: timeFromProto(p.GetUntil()),
	}
	for id, ago := range p.GetArtifacts() {
		o.Artifacts[sweeps.SweepID(id)] = ago.AsDuration()
	}
	return o, nil
}

// UnsentCheckpoints lists the checkpoints of a sweep that are only on workers; or those of a trial, if trial is not empty.
func (c *Client) UnsentCheckpoints(ctx context.Context, sweep, trial string) ([]sweeps.UnsentCheckpoint, error) {
	r, err := c.checkpoints.ListCheckpoints(ctx, &pb.ListCheckpointsRequest{Sweep: sweep, Trial: trial})
	return ConvertAll(r.GetUnsent(), unsentFromProto), c.translateError(err)
}

// Clean deletes the checkpoints or artifacts of a sweep that has ended, and keeps its results.
func (c *Client) Clean(ctx context.Context, nameOrID string, what sweeps.CleanRequest) (sweeps.CleanResult, error) {
	r, err := c.sweeps.CleanSweep(ctx, &pb.CleanSweepRequest{Sweep: nameOrID, Checkpoints: what.Checkpoints, Artifacts: what.Artifacts, DryRun: what.DryRun})
	return sweeps.CleanResult{Checkpoints: r.GetCheckpoints(), Artifacts: r.GetArtifacts(), UnsentBytes: r.GetUnsent(), ReusedBy: r.GetReusedBy()}, c.translateError(err)
}
