package autoscale

import (
	"context"
	"errors"
	"os"
	"path/filepath"

	"swath/internal/fileio"
	"swath/sweeps"
)

// A job's token is revoked when its worker has connected, or the job has ended. Until then, a file in [Options.TokenDir] is named after
// the token's id and contains the job's. So a launcher that was restarted, or could not reach the coordinator, still revokes it.

// recordToken notes the single-use token of a job. It does nothing for an empty id.
func (k *Autoscaler) recordToken(id, job string) {
	if id == "" {
		return
	}
	err := os.MkdirAll(k.options.TokenDir, 0o700)
	if err == nil {
		err = fileio.Replace(filepath.Join(k.options.TokenDir, id), []byte(job))
	}
	if err != nil {
		k.options.Warn("cannot record the token %s, which stays valid if job %s does not start: %s", id, job, k.options.Message(err))
	}
}

// recordedTokens returns the job of each token that has yet to be revoked.
func (k *Autoscaler) recordedTokens() map[string]string {
	jobs := map[string]string{}
	files, _ := os.ReadDir(k.options.TokenDir) // it is missing before the first token
	for _, file := range files {
		if job, err := os.ReadFile(filepath.Join(k.options.TokenDir, file.Name())); err == nil && filepath.Ext(file.Name()) != ".tmp" {
			jobs[file.Name()] = string(job)
		}
	}
	return jobs
}

// revokeUnneededTokens revokes the tokens that their jobs no longer need.
func (k *Autoscaler) revokeUnneededTokens(ctx context.Context, jobs map[string]string) {
	for token, id := range jobs {
		if job := k.Jobs[id]; (job == nil || job.WasConnected || job.Canceled) && k.revokeToken(ctx, token) {
			_ = os.Remove(filepath.Join(k.options.TokenDir, token)) // the next pass tries again
		}
	}
}

// revokeToken invalidates a single-use token, and reports whether it is gone. The worker that joined with it stays authenticated.
func (k *Autoscaler) revokeToken(ctx context.Context, id string) bool {
	if id == "" {
		return true
	}
	_, _, err := k.client.Revoke(ctx, id)
	if err == nil || errors.Is(err, sweeps.ErrNotFound) {
		return true
	}
	k.printOnce(k.options.Warn, "cannot revoke the token %s: %s", id, k.options.Message(err))
	return false
}
