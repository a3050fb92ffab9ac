package fileio

import (
	"os"
	"path/filepath"
	"testing"
)

func TestOwnerIsRecognizedUnderANewName(t *testing.T) {
	type step struct {
		machine identity
		owns    bool
	}
	for name, steps := range map[string][]step{
		"renamed, then rebooted": {{identity{"a", "1", ""}, true}, {identity{"b", "1", ""}, true}, {identity{"b", "2", ""}, true}},
		"rebooted, then renamed": {{identity{"a", "1", ""}, true}, {identity{"a", "2", ""}, true}, {identity{"b", "2", ""}, true}},
		"both, on a local disk":  {{identity{"a", "1", "x"}, true}, {identity{"b", "2", "x"}, true}},
		"another machine":        {{identity{"a", "1", "x"}, true}, {identity{"b", "2", "y"}, false}, {identity{"c", "1", "x"}, true}},
		"a clone on the network": {{identity{"a", "1", "x"}, true}, {identity{"b", "2", ""}, false}},
		"only names are known":   {{identity{"a", "", ""}, true}, {identity{"b", "", ""}, false}},
	} {
		file := filepath.Join(t.TempDir(), "machine")
		for _, s := range steps {
			if owns, err := s.machine.claimOwnership(file); owns != s.owns || err != nil {
				t.Errorf("%s: %+v owns the directory: %t, %v", name, s.machine, owns, err)
			}
		}
	}
}

func TestOwnerFileOfAReleasedVersion(t *testing.T) {
	file := filepath.Join(t.TempDir(), "machine")
	earlier := identityAt(file)
	earlier.Name = "earlier-name"
	if err := os.WriteFile(file, []byte(earlier.Name), 0o644); err != nil {
		t.Fatal(err)
	}
	if owns, err := earlier.claimOwnership(file); !owns || err != nil {
		t.Fatalf("the directory was not adopted: %v", err)
	}
	if !OwnedHere(file) {
		t.Error("the directory was lost with the name")
	}
	if err := os.WriteFile(file, []byte("another-machine"), 0o644); err != nil {
		t.Fatal(err)
	}
	if OwnedHere(file) {
		t.Error("the identity of the previous owner still counts")
	}
}
