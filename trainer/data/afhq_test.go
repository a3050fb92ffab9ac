package data

import (
	"archive/zip"
	"bytes"
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func zipOf(t *testing.T, names ...string) []byte {
	t.Helper()
	var b bytes.Buffer
	w := zip.NewWriter(&b)
	for _, name := range names {
		f, err := w.CreateHeader(&zip.FileHeader{Name: name})
		if err == nil {
			_, err = f.Write([]byte("pixels"))
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

func TestUnpackAFHQ(t *testing.T) {
	whole := zipOf(t, "afhq/train/dog/a.jpg", "afhq/val/dog/b.jpg")
	for name, c := range map[string]struct {
		archive []byte
		problem string
	}{
		"first version":  {whole, ""},
		"second version": {zipOf(t, "train/dog/a.jpg", "test/dog/b.jpg"), ""},
		"missing":        {nil, afhqURL},
		"truncated":      {whole[:len(whole)/2], afhqURL},
		"other images":   {zipOf(t, "cats/a.jpg"), "has no directory"},
		"damaged":        {bytes.Replace(whole, []byte("pixels"), []byte("pixelz"), 1), "checksum"},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			if c.archive != nil {
				if err := os.WriteFile(filepath.Join(dir, "afhq.zip"), c.archive, 0o600); err != nil {
					t.Fatal(err)
				}
			}
			interrupted, cancel := context.WithCancel(t.Context())
			cancel()
			if _, err := UnpackAFHQ(interrupted, dir); c.problem == "" && !errors.Is(err, context.Canceled) {
				t.Errorf("an interrupted call returned %v", err)
			}
			for range 2 {
				root, err := UnpackAFHQ(t.Context(), dir)
				image, _ := os.ReadFile(filepath.Join(root, "train", "dog", "a.jpg"))
				left, _ := os.ReadDir(dir)
				if c.problem == "" && (err != nil || string(image) != "pixels" || len(left) != 2) {
					t.Errorf("got %q and %v, with the files %v", image, err, left)
				}
				if c.problem != "" && (err == nil || !strings.Contains(err.Error(), c.problem) || len(left) > 1) {
					t.Errorf("got %v with the files %v, want %q and only the archive", err, left, c.problem)
				}
			}
		})
	}
}
