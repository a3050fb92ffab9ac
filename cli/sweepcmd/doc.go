// Package sweepcmd has the commands that start, follow and change sweeps. Each command has its own file, with its options and
// its help text.
package sweepcmd
