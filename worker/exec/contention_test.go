package exec

import (
	"os"
	"strings"
	"testing"
)

func TestFindContentionErrors(t *testing.T) {
	t.Parallel()
	const traceback = "Traceback (most recent call last):\n  File \"serve.py\", line 2, in <module>\n"
	bars := strings.Repeat("\r 50%|#####     | 5/10", 100_000)
	for name, c := range map[string]struct {
		log           string
		binds, memory int
	}{
		"Python":               {traceback + "OSError: [Errno 98] Address already in use (while attempting to bind on address ('127.0.0.1', 8000))\n", 1, 0},
		"a prefixed server":    {traceback + "(APIServer pid=12) OSError: [Errno 98] Address already in use\n", 1, 0},
		"Node":                 {"Error: listen EADDRINUSE: address already in use :::3000\n    at Server.setupListenHandle\n", 1, 0},
		"Dask":                 {traceback + "UserWarning: Port 8787 is already in use.\nPerhaps you already have a cluster running?\n", 0, 0},
		"another port is used": {"OSError: Address already in use; trying 8001\n", 0, 0},
		"a smaller batch":      {"CUDA out of memory, so the batch is 32\nCUDA out of memory, so the batch is 16\n", 0, 1},
		"amid progress bars":   {bars + "\ntorch.OutOfMemoryError: CUDA out of memory.\n" + bars, 0, 1},
		"other libraries": {"CUDA: failed to allocate memory\nDst tensor is not initialized\nFree memory is less than desired GPU memory utilization\n" +
			"NVML_SUCCESS == r INTERNAL ASSERT FAILED at CUDACachingAllocator.cpp\n", 0, 4},
		"main memory":       {"MemoryError\n", 0, 0},
		"a report of usage": {"GPU memory allocated: 2.1 GiB, zoom=2\n", 0, 0},
	} {
		dir := t.TempDir()
		if err := os.WriteFile(logFile(dir, Stderr), []byte(c.log), 0o644); err != nil {
			t.Fatal(err)
		}
		if binds, memory := FindContentionErrors(dir, true); len(binds) != c.binds || len(memory) != c.memory {
			t.Errorf("%s: found %q and %q", name, binds, memory)
		}
	}
}
