package progress

import (
	"context"
	"fmt"
	"slices"

	"swath/cli/console"
	"swath/cli/home"
	"swath/proto/wire"
	"swath/sweeps"
	"swath/sweeps/command"
	"swath/sweeps/spec"
	"swath/worker"
)

// DescribeOutput returns the lines that say where the output of a sweep's best trial is, and how to fetch it. There are none if the
// trial saved nothing, or if the coordinator does not answer: the results matter more.
func (a *Follower) DescribeOutput(ctx context.Context, cl *home.Client, sw *sweeps.Sweep, file *spec.Spec) (lines []string) {
	checkpoints, _ := cl.Checkpoints(ctx, string(sw.ID), "")
	// Finding the best trial reads all records. That is too slow for a very large sweep whose trials save nothing.
	const small = 20_000
	if len(checkpoints) == 0 && sw.Dispatched > small {
		return nil
	}
	found, err := cl.FindTrials(ctx, string(sw.ID)+"/"+sweeps.BestTrial)
	if err != nil || len(found) != 1 {
		if len(checkpoints) > 0 {
			return []string{"checkpoints:  swath checkpoints " + sw.Name}
		}
		return nil
	}
	best, name := found[0], sw.Name+"/"+sweeps.BestTrial
	trial := fmt.Sprintf("%s/%d", sw.ID, best.Index)
	checkpoints, _ = cl.Checkpoints(ctx, "", trial)
	unsent, _ := cl.Unsent(ctx, "", trial)
	final := slices.IndexFunc(unsent, func(u sweeps.Unsent) bool { return u.Complete })
	switch {
	case final >= 0:
		lines = append(lines, fmt.Sprintf("best trial's checkpoint (%s):  only in %s", console.ByteSize(unsent[final].Size), unsent[final].Location()))
	case best.Outcome.Hint.Kind == sweeps.WarnOutput:
		lines = append(lines, "its checkpoint was not uploaded; see the warning above")
	case len(checkpoints) > 0:
		lines = append(lines, fmt.Sprintf("best trial's checkpoint (%s):  swath checkpoints get %s --out DIR", console.ByteSize(checkpoints[0].Size), name))
	case len(best.Checkpoints) > 0:
		lines = append(lines, "warning: the checkpoint of the best trial has been deleted", "hint: `swath rerun "+name+"` trains it again")
	case file.DiscardOutput:
		lines = append(lines, "its checkpoint was not kept, because the sweep file has `keep_best: 0`")
	}
	artifacts, _ := cl.Artifacts(ctx, "", trial)
	if command.CopiedSettings(file.Task().Command, best.Params).Path != "" && len(artifacts) == 1 {
		return lines // only swath's copy of the config file
	}
	if len(artifacts) == 0 {
		return lines
	}
	size := int64(0)
	for _, x := range artifacts {
		size += x.Size
	}
	where := fmt.Sprintf("swath artifacts get %s --out DIR", name)
	if i := slices.IndexFunc(artifacts, func(x wire.ListedArtifact) bool { return !x.Kept }); i >= 0 {
		where = fmt.Sprintf("on worker %s, in artifacts/%s/%d of its home directory", artifacts[i].Worker, sw.Name, best.Index)
	}
	// A large file there may be a hard link to the stored one, so saving over it would change the only copy.
	isLinked := func(x wire.ListedArtifact) bool { return x.Kept && x.Size >= sweeps.MinLinkedArtifact }
	if dir := worker.ArtifactsUpTo(a.Config.Home, sw.Name, best.Latest()); dir != "" && !slices.ContainsFunc(artifacts, isLinked) {
		where = dir
	}
	return append(lines, fmt.Sprintf("best trial's artifacts (%s):  %s", console.ByteSize(size), where))
}
