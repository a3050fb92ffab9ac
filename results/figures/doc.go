// Package figures chooses how to show the trials of a sweep: the parameters, the scales, and means over the
// seeds. Package plot draws the result.
//
// A configuration is a point of the space without its seed, so the trials of a configuration are repeats of each other.
// Only parameters that differ between the trials are shown. Each figure has a caption that says what readers
// cannot see in it.
package figures
