//go:build unix

package smoke_test

import (
	"bytes"
	"encoding/gob"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"swath/test/harness"
)

// The copies that a release has kept are still reported, and are restored by the printed command.
func TestReleasedHomeKeepsCopiesOfReplacedFiles(t *testing.T) {
	t.Parallel()
	eachHomeWith(t, "overwriting", func(t *testing.T, _, home string) {
		swath := swathWith(t, "--home", home)
		project := filepath.Join(filepath.Dir(home), "overwriting")
		moveBackedUpProject(t, home, project)
		// This comes first, so that the other commands read a home that the current version has written to.
		swath("rerun", "chosen/0", "--yes")

		status := harness.JSONValues(t, swath("status", "overwriting", "--json").Out)[0].(map[string]any)
		notes := fmt.Sprint(status["notes"])
		namesChangedFiles := strings.Contains(notes, "model.pt") && strings.Contains(notes, "results/scores.csv")
		if !namesChangedFiles || strings.Contains(notes, "notes.txt") {
			t.Errorf("the notes are %s, want the two changed files and no other", notes)
		}
		restoreAll := regexp.MustCompile("restore all[^`]*`([^`]+)`").FindStringSubmatch(notes)
		if restoreAll == nil {
			t.Fatalf("the notes have no command that restores all files: %s", notes)
		}
		if out, err := exec.Command("sh", "-c", restoreAll[1]).CombinedOutput(); err != nil {
			t.Fatalf("%s: %v\n%s", restoreAll[1], err, out)
		}
		for name, want := range map[string]string{
			"model.pt": "model of the user\n", "results/scores.csv": "scores of the user\n", "notes.txt": "notes of the user\n",
		} {
			if got, err := os.ReadFile(filepath.Join(project, name)); string(got) != want {
				t.Errorf("%s has %q, want %q; error %v", name, got, want, err)
			}
		}
	})
}

// releasedManifest has the fields of a backup's manifest as 53458fa8 wrote them. It is independent of today's type, so that a renamed
// field fails the test. Add the fields of later releases, or moveBackedUpProject drops them.
type releasedManifest struct {
	Sweep, Root, Machine string
	Project              struct {
		WorkDir                      string
		Inputs, Outputs, Command     []string
		RunsInSnapshot, IsFinalModel bool
	}
	Files []struct {
		Path                                        string
		Version, RestoredVersion                    struct{ Size, ModTime, ChangeTime int64 }
		Slot                                        int
		IsFromRenewal, MayBeFromTrial, IsSuperseded bool
		IsRecent, IsDropped, HasLateChange          bool
	}
	HasAllModels, IsPruned, RanInPlace, IsReleased bool
	Credentials                                    map[string]string
	PrunedEnd                                      int64
	StartTime, StopTime, RenewTime                 time.Time
}

// moveBackedUpProject points the home's only backup to where its project was unpacked, because a manifest has an absolute path.
func moveBackedUpProject(t *testing.T, home, project string) {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(home, "originals", "*", "manifest"))
	if err != nil || len(files) != 1 {
		t.Fatalf("the manifests are %v, want one; error %v", files, err)
	}
	released, err := os.ReadFile(files[0])
	if err != nil {
		t.Fatal(err)
	}
	var manifest releasedManifest
	if err := gob.NewDecoder(bytes.NewReader(released)).Decode(&manifest); err != nil {
		t.Fatal(err)
	}
	manifest.Project.WorkDir = strings.Replace(manifest.Project.WorkDir, manifest.Root, project, 1) // it is empty in the home of 583e855c
	manifest.Root = project
	var moved bytes.Buffer
	if err := gob.NewEncoder(&moved).Encode(manifest); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(files[0], moved.Bytes(), 0o600); err != nil {
		t.Fatal(err)
	}
}
