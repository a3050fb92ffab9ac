// Package fileio provides the file operations that the standard library lacks: crash-safe replacement and renaming, private
// directories, safe file names, locks and leases between processes, and free disk space. It is the only package that makes these
// system calls.
//
// A change is durable if it survives a crash of the machine. That requires syncing the file for its content, and syncing its
// directory for its name.
package fileio
