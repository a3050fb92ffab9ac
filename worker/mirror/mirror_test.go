package mirror

import (
	"os"
	"path/filepath"
	"testing"
)

// The property test of listings is in package view.

func TestADirectoryThatCannotBeListedIsNotShownAsEmpty(t *testing.T) {
	from := filepath.Join(t.TempDir(), "project")
	if err := os.WriteFile(from, nil, 0o644); err != nil { // listing a file fails, as a stale mount would
		t.Fatal(err)
	}
	if _, err := (Mirror{From: from, To: t.TempDir(), Root: ".", Work: "."}).Build(); err == nil {
		t.Error("an empty mirror was built")
	}
}
