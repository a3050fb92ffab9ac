//go:build amd64 || arm64

package device

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"context"
	"encoding/gob"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"

	"golang.org/x/sys/unix"
)

// startHelper starts the helper program.
func startHelper(ctx context.Context, env []string) (*helper, error) {
	memory, err := createMemoryFile("swath-shared")
	if err != nil {
		return nil, fmt.Errorf("sharing memory: %w", err)
	}
	defer func() { _ = memory.Close() }()
	if err := memory.Truncate(sharedSize); err != nil {
		return nil, fmt.Errorf("sharing memory: %w", err)
	}
	shared, err := unix.Mmap(int(memory.Fd()), 0, sharedSize, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED)
	if err != nil {
		return nil, fmt.Errorf("sharing memory: %w", err)
	}
	h := &helper{env: env, staging: staging{sharedMemory: shared}, release: func() { _ = unix.Munmap(shared) }}
	if err := h.start(ctx, memory); err != nil {
		h.release()
		return nil, err
	}
	return h, nil
}

// start runs the program from memory, or where that is forbidden from a temporary file.
func (h *helper) start(ctx context.Context, memory *os.File) error {
	program, err := createMemoryFile("swath-gpu")
	if err != nil {
		return fmt.Errorf("unpacking the GPU's helper program: %w", err)
	}
	defer func() { _ = program.Close() }()
	if err := unpackHelper(program); err != nil {
		return err
	}
	err = h.run(ctx, "/proc/self/fd/4", memory, program) // the second of the extra files, which begin at 3
	if errors.Is(err, fs.ErrPermission) {
		err = h.runFromTempFile(ctx, memory)
	}
	if errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("starting the GPU's helper program, which needs the system's C library (glibc), as GPU drivers do: %w", err)
	}
	if err != nil {
		return fmt.Errorf("starting the GPU's helper program: %w", err)
	}
	return nil
}

func (h *helper) runFromTempFile(ctx context.Context, memory *os.File) error {
	f, err := os.CreateTemp("", "swath-gpu-*")
	if err != nil {
		return err
	}
	defer func() { _ = os.Remove(f.Name()) }() // a running program needs no name
	err = errors.Join(unpackHelper(f), f.Chmod(0o700), f.Close())
	if err != nil {
		return err
	}
	return h.run(ctx, f.Name(), memory)
}

func (h *helper) run(ctx context.Context, path string, files ...*os.File) error {
	h.process = exec.CommandContext(ctx, path)
	h.process.Env = append(os.Environ(), h.env...)
	h.process.ExtraFiles, h.process.Stderr = files, os.Stderr
	in, err := h.process.StdinPipe()
	if err != nil {
		return err
	}
	out, err := h.process.StdoutPipe()
	if err != nil {
		return err
	}
	h.in = in
	h.writer = bufio.NewWriter(in)
	h.answers = gob.NewDecoder(out)
	h.commands = gob.NewEncoder(h.writer)
	return h.process.Start()
}

// createMemoryFile makes a file that exists only in memory, until the last process closes it.
func createMemoryFile(name string) (*os.File, error) {
	fd, err := unix.MemfdCreate(name, unix.MFD_CLOEXEC)
	if err != nil {
		return nil, err
	}
	return os.NewFile(uintptr(fd), name), nil
}

// unpackHelper writes the helper program to a file.
func unpackHelper(to io.Writer) error {
	z, err := gzip.NewReader(bytes.NewReader(compressedHelper))
	if err == nil {
		_, err = io.Copy(to, z)
	}
	if err != nil {
		return fmt.Errorf("unpacking the GPU's helper program: %w", err)
	}
	return nil
}
