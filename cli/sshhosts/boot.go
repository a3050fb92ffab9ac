package sshhosts

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"swath/internal/fileio"
	"swath/internal/shell"
	"swath/launch"
)

// This file lets cron restart a server's processes after a reboot, while the user's own machine is off. Each process has a script that
// repeats its request. The crontab line names no binary, so it stays valid across upgrades, and does nothing after swath down.

const crontabLine = "@reboot sh ~/.swath/up/boot.sh"

const mainBootScript = `# Restarts what swath up has started on this machine. Machines may share this directory.
for script in "$HOME/.swath/up/boot/$(uname -n)"/*.sh; do
	test -f "$script" && sh "$script" >"$script.log" 2>&1 &
done
wait
`

// processBootScript takes the user's shell, a request and a command.
const processBootScript = `# The network, a mount or the coordinator may come up later, so this retries for an hour.
export SHELL=%s
tries=0
until printf '%%s\n' %s | %s; do
	sleep 5
	tries=$((tries + 1))
	test "$tries" -lt 720 && test -f "$0" || exit 1
done
`

// bootScriptPaths returns the script that cron runs, and that of a process.
func bootScriptPaths(b launch.Background) (mainScript, processScript string, err error) {
	user, homeErr := os.UserHomeDir()
	machine, nameErr := os.Hostname()
	dir := filepath.Join(user, ".swath", "up")
	return filepath.Join(dir, "boot.sh"), filepath.Join(dir, "boot", machine, b.Name+"-"+hostDigest(b.Dir)+".sh"), errors.Join(homeErr, nameErr)
}

// saveBootScript arranges that the crontab line passes a request to a command.
func saveBootScript(b launch.Background, request any, words ...string) error {
	text, err := json.Marshal(request)
	if err != nil {
		return err
	}
	mainScript, processScript, err := bootScriptPaths(b)
	if err == nil {
		err = os.MkdirAll(filepath.Dir(processScript), 0o700)
	}
	if err == nil {
		if err = fileio.Replace(mainScript, []byte(mainBootScript)); errors.Is(err, os.ErrNotExist) {
			err = nil // a container with the same PID has just written it
		}
	}
	if err == nil {
		script := fmt.Sprintf(processBootScript, shell.Quote(os.Getenv("SHELL")), shell.Quote(string(text)), quoteArgs(words))
		err = fileio.ReplacePrivateDurably(processScript, []byte(script))
	}
	if err != nil {
		return fmt.Errorf("write the script for reboots: %w", err)
	}
	return nil
}

func removeBootScript(b launch.Background) error {
	if _, processScript, err := bootScriptPaths(b); err == nil { // otherwise, none was written
		return errors.Join(removeIfExists(processScript), removeIfExists(processScript+".log"))
	}
	return nil
}
