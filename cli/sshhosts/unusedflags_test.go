package sshhosts

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/pflag"

	"swath/cli/app"
	"swath/cli/config"
)

// upInEmptyHome runs swath up, and returns its flags and messages. Without a host or a launcher, it starts nothing.
func upInEmptyHome(t *testing.T, args ...string) (*pflag.FlagSet, string) {
	var out bytes.Buffer
	a := app.New("", nil, &out, &out)
	a.Config.Home = t.TempDir()
	cmd := UpCommand(a)
	config.AddGlobalFlags(cmd.Flags())
	cmd.SetContext(t.Context())
	if err := cmd.ParseFlags(args); err != nil {
		t.Fatal(err)
	}
	fmt.Fprintln(&out, cmd.RunE(cmd, nil))
	return cmd.Flags(), out.String()
}

func TestUpAppliesOrReportsEveryFlag(t *testing.T) {
	usedByUp := []string{"status", "json", "on", "binary", "home", "coordinator", "verbose"}
	all, _ := upInEmptyHome(t)
	all.VisitAll(func(flag *pflag.Flag) {
		name := "--" + flag.Name
		arg := name + "=" + cmp.Or(map[string]string{"bool": "true", "duration": "1m"}[flag.Value.Type()], "1")
		_, out := upInEmptyHome(t, "--status", arg)
		if got, want := strings.Contains(out, name+" has no effect"), !slices.Contains(statusFlags, flag.Name); got != want {
			t.Errorf("up --status %s: warned is %t, want %t:\n%s", arg, got, want, out)
		}
		if slices.Contains(usedByUp, flag.Name) || strings.HasPrefix(flag.Usage, "ignored") {
			return
		}

		line, out := upInEmptyHome(t, arg)
		forWorkers := slices.Contains(workerArgs(line), name)
		forCoordinator := len(givenFlags(line, coordinatorFlagSet())) > 0
		reported := strings.Contains(out, name) || strings.Contains(out, "belongs to no host")
		if !reported && (forWorkers || !forCoordinator) {
			t.Errorf("up %s: want a message that the flag does not apply, got:\n%s", arg, out)
		}
	})
}

func TestNoWarningForAWorkerFlagThatTheCoordinatorGets(t *testing.T) {
	var out bytes.Buffer
	a := &commands{app.New("", nil, &out, &out)}
	a.warnOfUnusedWorkerFlags(upOptions{workerFlags: []string{"--shared-checkpoints", "/v"}, coordinatorFlags: flagValues{"shared-checkpoints": {"/v"}}})
	if out.Len() > 0 {
		t.Errorf("got %q, want no warning", &out)
	}
}
