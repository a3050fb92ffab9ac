package wire

import (
	"context"
	"strings"
	"time"

	pb "swath/proto/swath/v1"
	"swath/sweeps"
)

// ReportLauncher replaces a launcher's report.
func (c *Client) ReportLauncher(ctx context.Context, r sweeps.LauncherReport) error {
	q := &pb.ReportLauncherRequest{Launcher: r.Launcher, Seconds: uint32(r.TTL / time.Second), Sweeps: map[string]*pb.LaunchStatus{}}
	for name, s := range r.Sweeps {
		q.Sweeps[name] = &pb.LaunchStatus{Text: strings.ToValidUTF8(s.Text, "?"), Notable: s.Notable, NoGpu: s.NoGPU} // the text may quote a job's output
	}
	_, err := c.sweeps.ReportLauncher(ctx, q)
	return c.translateError(err)
}

// LauncherReportFromProto converts a launcher's report.
func LauncherReportFromProto(q *pb.ReportLauncherRequest) sweeps.LauncherReport {
	r := sweeps.LauncherReport{Launcher: q.GetLauncher(), TTL: time.Duration(q.GetSeconds()) * time.Second, Sweeps: map[string]sweeps.LaunchStatus{}}
	for name, s := range q.GetSweeps() {
		r.Sweeps[name] = sweeps.LaunchStatus{Text: s.GetText(), Notable: s.GetNotable(), NoGPU: s.GetNoGpu()}
	}
	return r
}
