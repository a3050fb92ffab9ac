package launch

import (
	"os"
	"path/filepath"
	"testing"
	"time"
)

func TestTheEndOfAnAllocation(t *testing.T) {
	dir := t.TempDir()
	t.Setenv("PATH", dir)
	now := time.Unix(1_700_000_000, 0)
	for _, c := range []struct {
		end, job, left string
		want           time.Duration // from now; 0 for no end
	}{
		{"", "", "10:00", 0},
		{"1700003600", "7", "", time.Hour},
		{"1700003600", "7", "2:00:00", 2 * time.Hour}, // the limit was raised after the launch
		{"1700003600", "7", "10:00", 10 * time.Minute},
		{"1700003600", "7", "UNLIMITED", 0},
		{"1699999999", "7", "10:00", 10 * time.Minute},
		{"1699999999", "7", "", 0},
		{"1699999999", "7", "0:00", 0},
		{"1699999999", "7", "INVALID", 0},
		{"", "7", "59:30", 59*time.Minute + 30*time.Second},
		{"", "7", "2:03:04", 2*time.Hour + 3*time.Minute + 4*time.Second},
		{"", "7", "1-00:00:05", 24*time.Hour + 5*time.Second},
		{"", "7", "UNLIMITED", 0},
		{"", "7", "", 0},
	} {
		t.Setenv("SLURM_JOB_END_TIME", c.end)
		t.Setenv("SLURM_JOB_ID", c.job)
		if err := os.WriteFile(filepath.Join(dir, "squeue"), []byte("#!/bin/sh\necho '"+c.left+"'\n"), 0o755); err != nil {
			t.Fatal(err)
		}
		end := AllocationEnd(t.Context(), now)
		if c.want == 0 && !end.IsZero() || c.want > 0 && !end.Equal(now.Add(c.want)) {
			t.Errorf("%+v: the end is %s", c, end)
		}
	}
}

func TestTheEndOfAnAllocationWithoutSqueue(t *testing.T) {
	dir := t.TempDir()
	t.Setenv("PATH", dir)
	t.Setenv("SLURM_JOB_ID", "7")
	t.Setenv("SLURM_JOB_END_TIME", "1700003600")
	now := time.Unix(1_700_000_000, 0)
	check := func(squeue string) {
		t.Helper()
		if end := AllocationEnd(t.Context(), now); !end.Equal(now.Add(time.Hour)) {
			t.Errorf("if squeue %s, the end is %s, want that of the variable", squeue, end)
		}
	}
	check("is missing")
	if err := os.WriteFile(filepath.Join(dir, "squeue"), []byte("#!/bin/sh\necho 10:00; exit 1\n"), 0o755); err != nil {
		t.Fatal(err)
	}
	check("fails")
}
