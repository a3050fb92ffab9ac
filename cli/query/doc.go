// Package query finds sweeps by name or pattern, queries the coordinator for their trials, and prints the rows while they arrive.
// Package results evaluates the queries.
package query
