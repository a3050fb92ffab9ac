package sweeps

import "slices"

// Data is a directory of data, or a single file, that every trial of a sweep finds at the same path.
type Data struct {
	// Path is relative to the working directory of trials, with slashes.
	Path string `json:"path"`
	// Digest is the SHA-256, in hexadecimal digits, of the manifest: see package chunk. It is also the name of the manifest's file.
	// If it is empty, the data was not copied, and only machines that have it can run trials.
	Digest string `json:"digest,omitempty"`
	// Stamp is a digest of names, sizes and times. Data with the same stamp need not be copied.
	Stamp string `json:"stamp,omitempty"`
	File  string `json:"file,omitempty"` // the name of the one file in the manifest, if the data is a file; empty for a directory
	// Source is the directory, on the coordinator's machine, from which the coordinator reads the data. It is empty if the coordinator has
	// a copy.
	Source string `json:"source,omitempty"`
	Size   int64  `json:"size,omitempty"`  // of all files, in bytes
	Files  int64  `json:"files,omitempty"` // how many
}

// ReadsDataInPlace reports whether the coordinator serves any data from the user's own files, so that an edit leaves no copy of it.
func (s *Sweep) ReadsDataInPlace() bool {
	return slices.ContainsFunc(s.Data, func(d Data) bool { return d.Source != "" })
}
