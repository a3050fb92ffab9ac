package projectbackup

import (
	"maps"
	"slices"
	"strings"

	"swath/internal/plural"
	"swath/sweeps"
	"swath/worker/code"
)

// Credentials get no copy, so that a key which the user deletes is gone. A result may look like them, so its loss is reported.

func (m *manifest) recordCredentials(name string) {
	if m.Credentials == nil {
		m.Credentials = map[string]string{}
	}
	m.Credentials[name] = code.DigestOf(pathIn(m.Root, name))
}

func (m *manifest) hasReplacedCredentials(name string) bool {
	return m.Credentials[name] != "" && m.Credentials[name] != code.DigestOf(pathIn(m.Root, name))
}

// reportCredentials adds a note if skipped files have changed. It has no hint, because nothing restores them.
func (m *manifest) reportCredentials(warnings *sweeps.Warnings) {
	names := slices.DeleteFunc(slices.Sorted(maps.Keys(m.Credentials)), func(name string) bool { return !m.hasReplacedCredentials(name) })
	if len(names) > 0 {
		problem := "since the sweep began, a trial or you changed or deleted " + plural.JoinAtMost(names, maxListed) +
			"; the backup has no copy of files that look like credentials"
		warnings.Add(sweeps.Warning{Kind: sweeps.WarnReplacedFiles, Trial: sweeps.WholeSweep, Problem: strings.ToValidUTF8(problem, "?")})
	}
}
