package sshhosts

import (
	"context"
	"os/exec"
	"strings"
	"time"
)

// pythonVersion returns an interpreter's version, or "". It omits the patch level, which rarely affects the packages that pip chooses.
func pythonVersion(ctx context.Context, python string, env []string) string {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	cmd := exec.CommandContext(ctx, python, "-S", "-c", "import sys; print('%d.%d' % sys.version_info[:2])")
	cmd.Env = env
	cmd.WaitDelay = time.Second
	out, _ := cmd.Output() // a worker needs no Python
	return strings.TrimSpace(string(out))
}

// reportPythonVersions prints a note if the hosts' versions differ.
func (a *commands) reportPythonVersions(hosts []hostRecord) {
	versions := hostGroups{}
	for _, h := range hosts {
		if h.PythonVersion != "" {
			versions.add(h, h.PythonVersion)
		}
	}
	if len(versions) > 1 {
		a.Note("note: the hosts have different Python versions (%s), so pip may install different package versions\n"+
			"hint: pin your requirements with ==, so that results are comparable", strings.Join(versions.lines(), "; "))
	}
}
