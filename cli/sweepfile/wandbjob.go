package sweepfile

import (
	"path/filepath"
	"strings"

	"swath/internal/fileio"
)

// wandbJobProgram finds the program of a job of W&B Launch; empty if it is not on this machine. A job is named after its
// source and the program. Each / in their paths is replaced by _, as in
// team/project/job-source-project-examples_train.py:v0.
func wandbJobProgram(job string) string {
	name, _, _ := strings.Cut(job[strings.LastIndex(job, "/")+1:], ":")
	for rest := name; rest != ""; {
		if program := findUnderscoredPath(".", rest); program != "" {
			return program
		}
		next := strings.IndexAny(rest, "-_")
		if next < 0 {
			return ""
		}
		rest = rest[next+1:]
	}
	return ""
}

// findUnderscoredPath finds the file whose path below a directory has _ for some of its slashes.
func findUnderscoredPath(dir, name string) string {
	if path := filepath.Join(dir, name); name != "" && fileio.IsFile(path) {
		return path
	}
	for i := range name {
		if name[i] != '_' {
			continue
		}
		sub := filepath.Join(dir, name[:i])
		if i > 0 && fileio.IsDir(sub) {
			if path := findUnderscoredPath(sub, name[i+1:]); path != "" {
				return path
			}
		}
	}
	return ""
}
