package upload

import (
	"bytes"
	"context"
	"errors"
	"io"
	"os"
	"time"

	"swath/internal/retry"
	"swath/sweeps"
	"swath/worker/bundle"
)

// download writes a file of the coordinator to w. While the coordinator cannot be reached, it retries, and continues where it stopped.
func download(ctx context.Context, t Transfer, digest string, offset int64, w io.Writer) error {
	counted := &bundle.CountingWriter{Writer: w, Count: offset}
	for {
		err := t.ReadCheckpoint(ctx, digest, counted.Count, counted)
		if !errors.Is(err, sweeps.ErrUnavailable) || ctx.Err() != nil {
			return err
		}
		retry.Wait(ctx, time.Second)
	}
}

// Fetch downloads a file from the coordinator, and verifies it. If the file exists, the download continues at its end.
func Fetch(ctx context.Context, t Transfer, digest, path string) error {
	for retries := 0; ; retries++ {
		if err := fetchRest(ctx, t, digest, path); err != nil {
			_ = os.Remove(path)
			return err
		}
		err := bundle.Verify(path, digest)
		if err == nil {
			return nil
		}
		_ = os.Remove(path)
		if retries > 0 {
			return err
		}
	}
}

// FetchChunk downloads a small file from the coordinator into memory. It does not verify the content.
func FetchChunk(ctx context.Context, t Transfer, digest string, size int64) ([]byte, error) {
	b := bytes.NewBuffer(make([]byte, 0, size))
	err := download(ctx, t, digest, 0, b)
	return b.Bytes(), err
}

func fetchRest(ctx context.Context, t Transfer, digest, path string) (err error) {
	f, err := os.OpenFile(path, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o644)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	st, err := f.Stat()
	if err != nil {
		return err
	}
	return download(ctx, t, digest, st.Size(), f)
}
