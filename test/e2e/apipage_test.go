//go:build e2e && unix

package e2e_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"testing"

	"swath/internal/fileio"
	"swath/test/harness"
)

// fencedBlock matches the language, the title and the text of a block of the manual.
var fencedBlock = regexp.MustCompile("(?ms)^```([a-z ]+?)(?: title=\"([^\"]+)\")?\n(.*?)^```")

// TestAPIPage follows docs/reference/api.md against a coordinator that requires authentication. It saves the page's files, runs its
// commands in one shell, and compares what they print with the page.
func TestAPIPage(t *testing.T) {
	t.Parallel()
	if _, err := exec.LookPath("grpcurl"); err != nil {
		t.Skip("no grpcurl here")
	}
	repository := harness.InCheckout(".")
	page, err := os.ReadFile(filepath.Join(repository, "docs/reference/api.md"))
	if err != nil {
		t.Fatal(err)
	}
	project := t.TempDir()
	var commands, output strings.Builder
	var onLoopback string
	commands.WriteString("cp /path/to/swath/go.sum .\n") // so that Go needs no checksum database
	for _, block := range fencedBlock.FindAllStringSubmatch(string(page), -1) {
		language, title, text := block[1], block[2], block[3]
		switch {
		case title != "":
			if err := os.WriteFile(filepath.Join(project, title), []byte(text), 0o644); err != nil {
				t.Fatal(err)
			}
		case language == "sh slow" && onLoopback == "":
			onLoopback = text
		case language == "sh slow":
			commands.WriteString(text)
		case language == "text":
			output.WriteString(text)
		default:
			t.Fatalf("this block would not be tested:\n%s", block[0])
		}
	}

	home, userHome, dashboard := t.TempDir(), t.TempDir(), harness.ReserveAddress(t)
	_, addr, workerToken := harness.StartTLSCoordinator(t, home, "--http", strings.Replace(dashboard, "127.0.0.1", "0.0.0.0", 1))
	harness.Start(t, "worker", "--join", addr+"/"+workerToken, "--home", harness.WorkerHome(t))
	script := strings.NewReplacer(
		"swath login", `"$1" login --home "$2"`,
		"~/.swath", `"$2"`,
		"/path/to/swath", `"$3"`,
		"machine-a:7420/TOKEN", harness.CreateToken(t, home, addr, "--role", "user", "--name", "anna"),
		"machine-a:7420", addr,
		"machine-a_7420", fileio.SafeName(addr),
		"machine-a:7421", dashboard,
	).Replace(commands.String())
	shell := exec.Command("sh", "-ec", script, "sh", harness.TestBinary(t), userHome, repository)
	shell.Dir = project
	process := harness.StartCommand(t, shell, []string{script})
	<-process.Done // with an empty build cache, compiling the client can take longer than Wait allows
	process.Wait().Want(t, 0).WantStdout(t, output.String())

	// Only the certificate can have told the coordinator this name.
	for _, sweep := range []string{"over-http", "over-grpc"} {
		harness.RunInProcess(t, "ls", sweep, "--json", "--home", home).Want(t, 0).WantStdout(t, `"anna"`)
	}
	if calls, _ := os.ReadFile(filepath.Join(project, "calls.txt")); !strings.Contains(string(calls), "swath.v1.SweepService.Submit") {
		t.Errorf("grpcurl lists the calls %q", calls)
	}
	if runtime.GOOS == "linux" {
		testCallsOnLoopback(t, onLoopback)
	}
}

// testCallsOnLoopback checks that each line lists a sweep, without credentials.
func testCallsOnLoopback(t *testing.T, lines string) {
	dashboard := harness.ReserveAddress(t)
	_, addr := harness.StartCoordinator(t, t.TempDir(), "--http", dashboard)
	harness.RunInProcess(t, "submit", harness.WriteFakeSweep(t, "on-loopback", "method: grid\nparameters: {x: {values: [1]}}"), "--coordinator", addr).Want(t, 0)
	for line := range strings.Lines(strings.NewReplacer("127.0.0.1:7420", addr, "127.0.0.1:7421", dashboard).Replace(lines)) {
		if out := harness.Output(t, "sh", "-ec", line); !strings.Contains(string(out), `"on-loopback"`) {
			t.Errorf("%s printed %s", line, out)
		}
	}
}
