//go:build linux

// Program helper loads the library of a GPU's driver, and executes a trainer's commands with it. It is a program of
// its own for two reasons. A program that loads a C library has to be linked against the system's, and swath is static.
// If a driver crashes, it ends only this program: the trainer survives and logs the error.
//
// A [driver] is one device, used through one API. Package device is the trainer's side, and package wire is the
// protocol between the two.
package main

import (
	"fmt"
	"os"
	"os/signal"
	"runtime"
	"syscall"

	"golang.org/x/sys/unix"

	"swath/trainer/device/wire"
)

func main() {
	// Workers, terminals and schedulers signal all processes of a trial. The trainer then still needs the device to save its progress.
	signal.Ignore(syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP)
	go exitWithTrainer()
	runtime.LockOSThread() // a driver keeps state per thread, such as CUDA's current context
	if err := serve(os.Stdin, os.Stdout, shared); err != nil {
		fmt.Fprintln(os.Stderr, "swath's GPU helper:", err)
		os.Exit(1)
	}
}

// exitWithTrainer ends this program when the trainer has closed its end of the input or has died, even if the driver hangs.
// The exit releases the device.
func exitWithTrainer() {
	input := []unix.PollFd{{Fd: 0}} // asks for no event, so poll reports only the hangup
	for input[0].Revents == 0 {
		_, _ = unix.Poll(input, -1) // fails only if a signal interrupts it
	}
	os.Exit(0)
}

// shared maps the memory that the trainer shares with this program.
func shared(size int) ([]byte, error) {
	return syscall.Mmap(wire.Shared, 0, size, syscall.PROT_READ|syscall.PROT_WRITE, syscall.MAP_SHARED)
}
