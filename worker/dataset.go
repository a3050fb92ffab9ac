package worker

import (
	"context"
	"errors"
	"fmt"

	"swath/worker/exec"
)

// errNoDataset means that this machine does not have the dataset of a built-in trainer's trial.
var errNoDataset = errors.New("cannot get the trial's data")

// ensureDataset checks that a built-in trainer will find its dataset from a working directory, and downloads a missing public one.
func (at *attempt) ensureDataset(workDir string) error {
	cfg := at.agent.cfg
	if cfg.MissingDataset == nil {
		return nil
	}
	set, err := cfg.MissingDataset(at.task.Trainer, workDir, at.start.Params)
	if set != "" {
		err = at.fetchDataset(set, workDir)
	}
	if err != nil {
		return fmt.Errorf("worker %s on host %s %w: %w", cfg.Name, numberedHostname(0), errNoDataset, err)
	}
	return nil
}

// fetchDataset downloads a public dataset, once for all attempts.
func (at *attempt) fetchDataset(set, workDir string) error {
	cfg := at.agent.cfg
	isReady := func(string) bool {
		missing, err := cfg.MissingDataset(at.task.Trainer, workDir, at.start.Params)
		return missing == "" && err == nil
	}
	err := at.agent.cache.runSetupOnce(at, "data-"+set, isReady, func(ctx context.Context, dir string) error {
		return at.runSetupCommand(ctx, dir, exec.Spec{Argv: []string{cfg.Binary, "data", "fetch", set, "--data", cfg.DataDir}})
	})
	if err != nil {
		return fmt.Errorf("dataset %s is missing from %s, and its download failed: %w; "+
			"hint: run `swath data fetch %[1]s` on a machine with internet access, and copy its files there", set, cfg.DataDir, err)
	}
	return nil
}
