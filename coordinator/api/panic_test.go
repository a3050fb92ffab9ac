package api_test

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"strings"
	"testing"

	"swath/coordinator"
	"swath/coordinator/dispatch"
	"swath/coordinator/storetest"
	"swath/proto/wire"
	"swath/sweeps"
)

// panicsOnRead and panicsOnCommit are stores with a bug.
type (
	panicsOnRead   struct{ coordinator.Store }
	panicsOnCommit struct{ coordinator.Store }
)

func (panicsOnRead) Sweep(string) (*sweeps.Sweep, error) { panic("a bug") }
func (panicsOnCommit) Commit(dispatch.Changes) error     { panic("a bug") }

func TestPanicInAQueryFailsOnlyThatQuery(t *testing.T) {
	t.Parallel()
	_, client := serve(t, panicsOnRead{storetest.NewMem()})
	if _, err := client.Sweep(t.Context(), "x"); err == nil || !strings.Contains(err.Error(), "internal error") || strings.Contains(err.Error(), "goroutine") {
		t.Errorf("the error is %v", err)
	}
	if _, err := client.Sweeps(t.Context()); err != nil {
		t.Errorf("the coordinator afterwards: %v", err)
	}
}

func TestOtherPanicsEndTheProcess(t *testing.T) {
	t.Parallel()
	submit := func(ctx context.Context, c *wire.Client) error {
		_, err := c.Submit(ctx, sweeps.Submission{ID: "s000000000001", Name: "s", Source: []byte("command: [x]\nmethod: grid\nparameters: {a: {values: [1]}}\n")})
		return err
	}
	for name, c := range map[string]struct {
		store coordinator.Store
		frame string
	}{
		"handler": {panicsOnRead{storetest.NewMem()}, "panicsOnRead.Sweep"},
		"loop":    {panicsOnCommit{storetest.NewMem()}, "panicsOnCommit.Commit"},
	} {
		t.Run(name, func(t *testing.T) {
			const child = "TEST_PANIC_CHILD"
			if os.Getenv(child) != "" {
				_, client := serve(t, c.store)
				t.Fatalf("the process is still alive; the request returned %v", submit(t.Context(), client))
			}
			ctx, cancel := context.WithTimeout(t.Context(), patience)
			defer cancel()
			cmd := exec.CommandContext(ctx, os.Args[0], "-test.run", "^TestOtherPanicsEndTheProcess$/^"+name+"$")
			cmd.Env = append(os.Environ(), child+"=1")
			out, err := cmd.CombinedOutput()
			if exit, ok := errors.AsType[*exec.ExitError](err); !ok || exit.ExitCode() != 2 {
				t.Errorf("the process ended with %v, want exit code 2", err)
			}
			if !strings.Contains(string(out), "panic: a bug") || !strings.Contains(string(out), c.frame) {
				t.Errorf("the output has no stack with %s:\n%s", c.frame, out)
			}
		})
	}
}
