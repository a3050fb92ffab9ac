// Package export exports results to other tools.
//
// An export writes a whole sweep: the columns of `swath results` for each trial, and the points of its metrics.
// Trials are read one at a time, in order of index, so memory does not grow with the sweep. Exports are
// idempotent.
package export
