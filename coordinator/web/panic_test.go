package web_test

import (
	"errors"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"strings"
	"testing"

	"swath/coordinator"
	"swath/coordinator/storetest"
	"swath/coordinator/web"
	"swath/sweeps"
)

// panicsOnRead is a store with a bug.
type panicsOnRead struct{ coordinator.Store }

func (panicsOnRead) Sweep(string) (*sweeps.Sweep, error) { panic("a bug") }

func buggySite(t *testing.T, log *slog.Logger) *httptest.Server {
	options := optionsFor(coordinator.New(panicsOnRead{storetest.NewMem()}, &storetest.MemMetrics{}, &storetest.MemLogs{}, coordinator.Config{}))
	options.Log = log
	server := httptest.NewServer(web.New(options))
	t.Cleanup(server.Close)
	return server
}

func TestPanicInAQueryFailsOnlyThatRequest(t *testing.T) {
	var log strings.Builder
	server := buggySite(t, slog.New(slog.NewTextHandler(&log, nil)))
	if code, body := call(t, server, "GET", "/api/sweeps/s", "", nil); code != http.StatusInternalServerError || !strings.Contains(string(body), "internal error") {
		t.Errorf("the query got %d %s", code, body)
	}
	if code, body := call(t, server, "GET", "/api/sweeps", "", nil); code != http.StatusOK {
		t.Errorf("the next query got %d %s", code, body)
	}
	server.Close() // waits for the handlers, which write the log
	if !strings.Contains(log.String(), "panicsOnRead.Sweep") {
		t.Errorf("the log has no stack:\n%s", &log)
	}
}

func TestPanicInAChangeEndsTheProcess(t *testing.T) {
	const child = "TEST_PANIC_CHILD"
	if os.Getenv(child) != "" {
		code, _ := call(t, buggySite(t, nil), "DELETE", "/api/sweeps/s", "", nil)
		t.Fatalf("the process is still alive; the request got %d", code)
	}
	cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.run", "^"+t.Name()+"$")
	cmd.Env = append(os.Environ(), child+"=1")
	out, err := cmd.CombinedOutput()
	if exit, ok := errors.AsType[*exec.ExitError](err); !ok || exit.ExitCode() != 2 || !strings.Contains(string(out), "panicsOnRead.Sweep") {
		t.Errorf("the process ended with %v, want exit code 2 and the stack:\n%s", err, out)
	}
}
