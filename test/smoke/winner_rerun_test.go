package smoke

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// checkFilesAfterReruns reruns the trial whose result the winner reuses, and then the winner. The winner must have the files of its
// own result each time. Both results are equal, so a checkpoint of the new one does not win by its value.
func (c *contest) checkFilesAfterReruns() {
	best := decodeLines[contestSetting](c.t, c.swath("best", "s", "--json").Out)
	if len(best) == 0 {
		return
	}
	c.write("table.rerun", "")
	index := best[0].BestTrial
	winner := fmt.Sprint("s/", index)
	row := c.swath("results", "s", "--where", fmt.Sprint("index == ", index), "--columns", "reused_from", "--format", "jsonl").Want(c.t, 0).Out
	origin, _ := decodeLines[map[string]any](c.t, row)[0]["reused_from"].(string)
	if source, _, isReused := strings.Cut(origin, "#"); isReused {
		c.swath("rerun", source, "--http", "off").Want(c.t, 0)
		c.swath("checkpoints", "get", winner, "--out", c.t.TempDir()).WantStderr(c.t, "`swath artifacts get "+winner+" --out DIR`")
		c.checkFetched(map[string]string{"version": "old", "new": "", "replaced/1/checkpoint/version": "old"}, "artifacts", "get", winner)
		c.checkFetched(map[string]string{fmt.Sprint(index, "/version"): "old"}, "artifacts", "get", "s", "version")
	}
	c.swath("rerun", winner, "--http", "off").Want(c.t, 0)
	c.checkFetched(map[string]string{"version": "new", "old": ""}, "artifacts", "get", winner)
	if c.pruner { // it may have stopped the rerun, whose model is then beaten
		return
	}
	c.checkFetched(map[string]string{"version": "new"}, "checkpoints", "get", winner)
	// The script saves before it reports, so the best epoch may be unknown.
	if c.keepBest && c.swath("checkpoints", "get", winner, "--best", "--out", c.t.TempDir()).Code == 0 {
		c.checkFetched(map[string]string{"version": "new"}, "checkpoints", "get", winner, "--best")
	}
}

// checkFetched checks the contents of the files that a command downloads. An empty text stands for a file that must be absent.
func (c *contest) checkFetched(want map[string]string, args ...string) {
	c.t.Helper()
	out := c.t.TempDir()
	c.swath(append(args, "--out", out)...).Want(c.t, 0)
	for name, text := range want {
		if got, _ := os.ReadFile(filepath.Join(out, name)); string(got) != text {
			c.t.Errorf("after %v, %s has %q, want %q", args, name, got, text)
		}
	}
}
