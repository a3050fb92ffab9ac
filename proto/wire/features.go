package wire

import (
	"context"
	"errors"
	"fmt"
	"io"

	reflectionpb "google.golang.org/grpc/reflection/grpc_reflection_v1"

	pb "swath/proto/swath/v1"
	"swath/sweeps"
)

// FeaturesToProto converts a list of features.
func FeaturesToProto(list []sweeps.Feature) []string { return convertStrings[string](list) }

// workerMessage is what pb.Hello and pb.Worker have in common.
type workerMessage interface {
	GetFeatures() []string
	GetVersion() string
	GetData() bool
	GetDefineByRun() bool
}

// workerFeatures returns the features that a worker lists, or else those of its release. If its version names no commit, that is the
// newest release that sends the same flags.
func workerFeatures(w workerMessage, takesTasks bool) []sweeps.Feature {
	if listed := w.GetFeatures(); len(listed) > 0 {
		return convertStrings[sweeps.Feature](listed)
	}
	// Compatibility: needed for releases up to 1d76eb96.
	release, named := sweeps.ReleaseOf(w.GetVersion())
	switch {
	case named: // its version identifies the release
	case w.GetDefineByRun():
		release = sweeps.Release1d76eb9
	case takesTasks:
		release = sweeps.Release6eb4e9f
	default:
		release = sweeps.Releasee46d3f4
	}
	if !w.GetData() {
		return sweeps.MissingFeatures(release.Features(), []sweeps.Feature{sweeps.FeatureData})
	}
	return release.Features()
}

// methodAddedByRelease has a method that each release added to SweepService. Released coordinators do not report their version.
// Compatibility: needed for releases up to 1d76eb96.
var methodAddedByRelease = map[sweeps.Release]string{
	sweeps.Release1d76eb9: "ReportLauncher",
	sweeps.Release6eb4e9f: "DiscardTrials",
	sweeps.Release72a3007: "StopTrials",
	sweeps.Releasee46d3f4: "EditSweep",
	sweeps.Releasefd32974: "QueryTrials",
}

// RequireFeatures returns an error if the coordinator lacks one of the features. An older coordinator would accept the sweep file, and ignore the
// keys that it does not know.
func (c *Client) RequireFeatures(ctx context.Context, need []sweeps.Feature) error {
	if len(need) == 0 {
		return nil
	}
	have, err := c.coordinatorFeatures(ctx)
	if err != nil {
		return c.translateError(err)
	}
	if missing := sweeps.MissingFeatures(need, have); len(missing) > 0 {
		return fmt.Errorf("%w: the coordinator at %s runs an older version of swath, which does not support %s\nhint: update swath on the coordinator, or change the sweep file",
			sweeps.ErrConflict, c.addr, sweeps.JoinFeatures(missing))
	}
	return nil
}

// coordinatorFeatures returns the features that the coordinator lists, or else those of the release whose API it serves.
func (c *Client) coordinatorFeatures(ctx context.Context) ([]sweeps.Feature, error) {
	r, err := c.sweeps.ListWorkers(ctx, &pb.ListWorkersRequest{})
	if err != nil || len(r.GetFeatures()) > 0 {
		return convertStrings[sweeps.Feature](r.GetFeatures()), err
	}
	// Compatibility: needed for releases up to 1d76eb96.
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stream, err := reflectionpb.NewServerReflectionClient(c.conn).ServerReflectionInfo(ctx)
	if err != nil {
		return nil, err
	}
	for _, release := range sweeps.Releases() {
		method, added := methodAddedByRelease[release]
		if !added {
			break
		}
		symbol := &reflectionpb.ServerReflectionRequest_FileContainingSymbol{FileContainingSymbol: pb.SweepService_ServiceDesc.ServiceName + "." + method}
		if err := stream.Send(&reflectionpb.ServerReflectionRequest{MessageRequest: symbol}); err != nil && !errors.Is(err, io.EOF) { // Recv has the cause of EOF
			return nil, err
		}
		reply, err := stream.Recv()
		if err != nil {
			return nil, err
		}
		if reply.GetErrorResponse() == nil {
			return release.Features(), nil
		}
	}
	return sweeps.Release026a5fd.Features(), nil
}
