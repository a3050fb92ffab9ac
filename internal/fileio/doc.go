// Package fileio has the file operations that the standard library lacks: replacing and renaming
// files so that they are right after a crash, private folders, names for files, locks between
// processes, and the free space of a disk. It is a leaf, and the only package that asks the system for these.
//
// A change is durable once it survives a crash of the machine. That takes a sync of the file
// for its content, and a sync of its folder for its name.
package fileio
