// Package harness runs swath for the black-box tests in test/smoke, test/e2e and test/system: in the test's own process ([RunInProcess]), or
// in a process that can be killed ([Start]). It also has the sweeps and projects that more than one of those packages uses.
package harness

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"swath/cli"
	"swath/cli/home"
	"swath/internal/testutil"
	"swath/sweeps"
	"swath/trainer/fake"
	"swath/trainer/protocol"
	"swath/worker"
)

// AsProgram is the environment variable that makes the test binary the swath program. Its
// name does not begin with SWATH_, because trials do not inherit those.
const AsProgram = "TEST_SWATH_PROGRAM"

// LogLimit is the environment variable that lowers a worker's log limit, in bytes, so that a test need not print 64 MiB to exceed it.
const LogLimit = "TEST_SWATH_LOG_LIMIT"

// HangMinute is the environment variable with the duration that stands for a minute in the rules on hung trials.
const HangMinute = "TEST_SWATH_HANG_MINUTE"

// scratchDir is a temporary directory of this run. It contains the home of commands that specify none.
var scratchDir string

// Main is the TestMain of a package of black-box tests. It lets the test binary act as three programs: the tests; swath itself, so
// that processes can be started and killed; and the fake trainer, if a worker started it as a trial's command.
//
// address replaces swath's default address, where the user's own coordinator may listen. Packages are tested concurrently, so each
// needs its own. env has NAME=VALUE settings for all of its tests. The tests run outside the checkout; see [Inputs].
func Main(m *testing.M, address string, env ...string) {
	home.DefaultAddress = address
	home.RestartWait = 0 // many tests expect an unreachable coordinator; package home tests the retries
	if limit, err := strconv.ParseInt(os.Getenv(LogLimit), 10, 64); err == nil {
		worker.DefaultLogLimit = limit
	}
	if minute, err := time.ParseDuration(os.Getenv(HangMinute)); err == nil {
		sweeps.HangMinute = minute
	}
	switch {
	case protocol.Attempted() && len(os.Args) > 1 && os.Args[1] == "fake":
		os.Exit(runFake())
	case os.Getenv(AsProgram) != "", protocol.Attempted():
		os.Exit(cli.Main())
	case len(os.Args) > 1 && !strings.HasPrefix(os.Args[1], "-"):
		// It was to run as the program, and its environment was lost on the way. All tests would run, and start it again.
		fmt.Fprintln(os.Stderr, "the test binary was started as swath, without its environment")
		os.Exit(1)
	}
	defer testutil.Isolate()()
	var err error
	if scratchDir, err = os.MkdirTemp("", "swath-test-"); err == nil {
		err = os.Chmod(scratchDir, 0o755) // some tests act as other users
	}
	if err != nil {
		panic(err)
	}
	defer func() { _ = os.RemoveAll(scratchDir) }() // a leftover in the temporary directory is no failure
	unused := filepath.Join(scratchDir, "swath-test-nobody-uses-this")
	for _, setting := range append([]string{"SWATH_HOME=" + unused, "SWATH_DATA=" + unused}, env...) {
		name, value, _ := strings.Cut(setting, "=")
		if err := os.Setenv(name, value); err != nil {
			panic(err)
		}
	}
	testutil.Parallel(6)
	if err := leaveCheckout(); err != nil {
		panic(err)
	}
	m.Run()
}

func runFake() int {
	session, err := protocol.FromEnv()
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	return session.Finish(fake.Run(context.Background(), session))
}

// WriteTempFile makes a file in a new directory and returns its path.
func WriteTempFile(t *testing.T, name, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	return path
}

// TestBinary is the test binary's path, for the command of a sweep file.
func TestBinary(t *testing.T) string {
	t.Helper()
	path, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	return path
}

// WriteFakeSweep writes a sweep file that runs the fake trainer; extraYAML is added to it.
func WriteFakeSweep(t *testing.T, name, extraYAML string) string {
	t.Helper()
	return WriteTempFile(t, name+".yaml", fmt.Sprintf("name: %s\nmetric: {name: loss, goal: minimize}\ncommand: [%q, fake]\n%s\n", name, TestBinary(t), extraYAML))
}
