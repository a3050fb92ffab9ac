package worker

import (
	"context"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"swath/internal/fileio"
	"swath/worker/gpu"
)

// HandoverDirs returns the directories in which jobs have left their results in a coordinator's home.
func HandoverDirs(root string) (dirs []string) {
	names, _ := fs.Glob(os.DirFS(root), "worker/"+handoverPrefix+"*/"+offerFile) // the pattern is valid
	for _, name := range names {
		dirs = append(dirs, filepath.Join(root, filepath.Dir(name)))
	}
	return dirs
}

// CollectHandover reports one of [HandoverDirs] as the worker of its job, and runs no trials. cfg has the home and the connection. It removes
// the directory, unless it has files of which the coordinator has no copy.
func CollectHandover(ctx context.Context, cfg Config, dir string) (err error) {
	var o jobOffer
	if err := fileio.ReadJSON(filepath.Join(dir, offerFile), &o); err != nil {
		return err
	}
	if cfg.handoverDir, err = filepath.Abs(dir); err != nil {
		return err
	}
	cfg.Name = o.Name
	cfg.Slots = o.Slots
	cfg.Resources = o.Resources
	cfg.Labels = o.Labels
	cfg.GPUs = gpu.Set{Devices: o.GPUs}
	cfg.OwnGPU = o.OwnGPU
	cfg.SharedDir = o.SharedDir
	cfg.WorkDir, cfg.IdleExit = cfg.handoverDir, time.Second
	a, err := New(cfg)
	if err != nil {
		return err
	}
	if err := a.Run(ctx); err != nil || !hasNoEntries(a.home.attemptsDir()) || !hasNoEntries(filepath.Join(dir, unsentDir)) {
		return err
	}
	return fileio.RemoveTree(dir)
}

// isCollectingHandover reports whether the agent belongs to [CollectHandover].
func (a *Agent) isCollectingHandover() bool { return a.cfg.handoverDir != "" }

// claimHandover locks a directory that a job has left. Any machine may take it, because none of its trials is running.
func claimHandover(root, dir string) (*home, error) {
	f, err := os.OpenFile(filepath.Join(dir, lockName), os.O_CREATE|os.O_RDWR, 0o644)
	if err != nil {
		return nil, homeError(root, err)
	}
	if err := fileio.TryLock(f); err != nil {
		_ = f.Close() // nothing was written
		return nil, homeError(root, err)
	}
	return (&home{root: root, dir: dir, lock: f}).load()
}
