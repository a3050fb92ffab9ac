// Package resultcmd has the commands that query, plot, export and import results. Each command has its own file, with its options
// and its help text.
package resultcmd
