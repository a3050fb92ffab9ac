package smoke_test

import (
	"os"
	"path/filepath"
	"testing"

	"swath/test/harness"
)

const oneTrial = "name: one\nmethod: grid\ncommand: [echo]\nparameters: {a: {value: 1}}\n"

// A value in a config file is kept as written: 3.10 is not parsed as a number.
func TestSettingsAreAsWritten(t *testing.T) {
	dir := t.TempDir()
	sweep := harness.WriteTempFile(t, "one.yaml", oneTrial)
	t.Chdir(dir)
	t.Setenv("SWATH_HOME", "") // it would win
	if err := os.WriteFile("swath.yaml", []byte("home: 3.10\nslots: 08\nlabel: {Zone: 007}\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	harness.RunInProcess(t, "run", sweep).Want(t, 0)
	if _, err := os.Stat(filepath.Join(dir, "3.10", "state.db")); err != nil {
		t.Error(err)
	}
}

// A sweep file may have the same name as the config file, and neither is mistaken for the other.
func TestASweepCalledSwath(t *testing.T) {
	home := t.TempDir()
	t.Chdir(t.TempDir())
	if err := os.WriteFile("swath.yaml", []byte(oneTrial), 0o600); err != nil {
		t.Fatal(err)
	}
	harness.RunInProcess(t, "plan", "swath.yaml", "--home", home).Want(t, 0).WantStderr(t, "1 trial")
	harness.RunInProcess(t, "ls", "--home", home, "--config", "swath.yaml").Want(t, 2).WantStderr(t, "is a sweep file, not a config file", "swath run swath.yaml")
	settings := harness.WriteTempFile(t, "my.yaml", "slots: 2\nhome: "+home+"\n")
	harness.RunInProcess(t, "plan", settings, "--home", home).Want(t, 2).WantStderr(t, "is a swath config file")
}
