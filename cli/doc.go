// Package cli is the root of the command line: it assembles the commands, and has help, shell completion and the exit code.
//
// A command reads its configuration (package config), works through a client of the coordinator (package home), and returns an error.
// [Run] prints the error and turns it into the exit code.
//
// The packages below cli form layers, from the bottom: console, home, config, app, sweepfile, query, progress, server, localrun. Each
// imports only lower ones. The packages of commands (sweepcmd, resultcmd, clustercmd, benchcmd) are on top, and never import each other.
package cli
