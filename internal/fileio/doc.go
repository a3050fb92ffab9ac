// Package fileio provides the file operations that the standard library lacks: crash-safe replacement and renaming, private
// directories, safe file names, locks and leases between processes, and free disk space. It is the only package that makes these
// system calls.
//
// A change is durable if it survives a crash of the machine. That requires syncing the file for its content, and syncing its
// directory for its name.
//
// A machine keeps its identity when its host name changes, because leases, background processes and worker directories also record the boot ID
// (machine.go). Clones and containers may share a machine ID, so an equal machine ID never frees a lease. It only lets a rebooted Mac recognize
// the worker directories on its own disk.
package fileio
