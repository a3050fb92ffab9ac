package fileio

import (
	"io"
	"os"
	"strings"
	"testing"
)

func TestReadLimitedAcceptsExactlyTheLimit(t *testing.T) {
	if got, err := ReadLimited(strings.NewReader("abc"), 3); err != nil || string(got) != "abc" {
		t.Errorf("at the limit: %q, %v; want abc", got, err)
	}
	if got, err := ReadLimited(strings.NewReader("abcd"), 3); err == nil {
		t.Errorf("past the limit: %q, want an error", got)
	}
}

func TestReadLimitedDoesNotReadALargeFile(t *testing.T) {
	f, err := os.Open("readlimited.go")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = f.Close() }() // opened for reading
	if _, err := ReadLimited(f, 3); err == nil {
		t.Error("the file was accepted, want an error")
	}
	if offset, _ := f.Seek(0, io.SeekCurrent); offset != 0 {
		t.Errorf("%d bytes were read, want none", offset)
	}
}
