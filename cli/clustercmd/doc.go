// Package clustercmd has the commands for coordinators, workers, clusters, authentication and the home directory. Each command has
// its own file, with its options and its help text.
package clustercmd
