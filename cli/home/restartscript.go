package home

import (
	"path/filepath"

	"swath/internal/fileio"
)

// RestartScriptPath returns the path of the script that restarts the home's coordinator if it has died. `swath up` writes it for a
// coordinator with a launcher, and `swath down` removes it. Users have this path in their crontab.
func RestartScriptPath(dir string) string { return filepath.Join(dir, "up", "restart.sh") }

// RestartScript returns [RestartScriptPath] if the home's coordinator is meant to be restarted, or else "".
func RestartScript(dir string) string {
	if script := RestartScriptPath(dir); fileio.Exists(script) && ConfiguredScheduler(dir) != "" {
		return script
	}
	return ""
}
