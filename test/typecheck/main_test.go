package main

import (
	"os"
	"strings"
	"testing"
	"testing/fstest"
)

func TestATaggedTestThatIsInvalidOnOnePlatform(t *testing.T) {
	dir := t.TempDir()
	err := os.CopyFS(dir, fstest.MapFS{
		"go.mod":    {Data: []byte("module m\n\ngo 1.26\n")},
		"m.go":      {Data: []byte("package m\n")},
		"m_test.go": {Data: []byte("//go:build e2e\n\npackage m\n\nimport \"syscall\"\n\nfunc stop() error { return syscall.Kill(1, 0) }\n")},
	})
	if err != nil {
		t.Fatal(err)
	}
	if err := check(dir, "darwin/arm64", "e2e"); err != nil {
		t.Errorf("macOS has syscall.Kill, but: %v", err)
	}
	if err := check(dir, "windows/amd64", "e2e"); err == nil || !strings.Contains(err.Error(), "undefined: syscall.Kill") {
		t.Errorf("Windows has no syscall.Kill, but: %v", err)
	}
}
