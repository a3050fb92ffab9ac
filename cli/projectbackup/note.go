package projectbackup

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"unicode/utf8"

	"swath/internal/bytesize"
	"swath/internal/fileio"
	"swath/internal/plural"
	"swath/internal/shell"
	"swath/sweeps"
)

// maxListed bounds the names in a note.
const maxListed = 6

// describeChanges returns the note about replaced files. Its commands restore the newest version of each that is known to be the user's.
func (m *manifest) describeChanges(dir string, changed []file) (note sweeps.Warning, hasChanges bool) {
	var names, copyDirs []string
	preferred := map[string]file{}
	for _, f := range changed {
		other, isListed := preferred[f.Path]
		if f.IsSuperseded {
			continue
		}
		if !isListed {
			names = append(names, f.Path)
		}
		if !isListed || f.isPreferredTo(other) {
			preferred[f.Path] = f
		}
	}
	if names == nil {
		return note, false
	}
	var size int64
	versions := "the versions from before the sweep"
	for _, f := range changed {
		if _, isListed := preferred[f.Path]; isListed {
			copyDirs = append(copyDirs, f.copyDir(dir))
			size += f.Version.Size
			if f.IsFromRenewal {
				versions = "the earlier versions"
			}
		}
	}
	slices.Sort(copyDirs)
	where := " in the project"
	if slices.ContainsFunc(names, filepath.IsAbs) {
		where = ""
	}
	problem := fmt.Sprintf("since the sweep began, a trial or you replaced or deleted %s%s (%s); %s (%s) are in %s",
		plural.Count(len(names), "file"), where, plural.JoinAtMost(names, maxListed), versions, bytesize.Format(size), plural.List(slices.Compact(copyDirs)))

	var commands []string
	for _, name := range names {
		commands = append(commands, m.restoreCommand(dir, preferred[name]))
	}
	fix := fmt.Sprintf("to restore a file, copy it back: `%s`", commands[0])
	// A script needs no recursive copy, which fails below a link, and would also undo the changes that the note leaves out.
	needsScript := len(commands) > 1 || !utf8.ValidString(commands[0])
	if script := filepath.Join(dir, "restore.sh"); needsScript && writeScript(script, commands) == nil {
		fix += fmt.Sprintf("\nto restore all of them, even those that you edited: `%s`", shell.Quote("sh", script))
	}
	return sweeps.Warning{
		Kind: sweeps.WarnReplacedFiles, Trial: sweeps.WholeSweep,
		Problem: strings.ToValidUTF8(problem, "?"), Fix: strings.ToValidUTF8(fix, "?"),
	}, true
}

func (f file) isPreferredTo(other file) bool {
	if f.MayBeFromTrial != other.MayBeFromTrial {
		return other.MayBeFromTrial
	}
	return f.Version.ChangeTime > other.Version.ChangeTime
}

func (m *manifest) restoreCommand(dir string, f file) string {
	original := pathIn(m.Root, f.Path)
	if !fileio.IsFile(original) { // cp does not write through a link whose target is deleted
		original = fileio.ResolveLinks(original)
	}
	command := shell.Quote("cp", "-p", f.copyPath(dir), original)
	if !fileio.IsDir(filepath.Dir(original)) {
		return shell.Quote("mkdir", "-p", filepath.Dir(original)) + " && " + command
	}
	return command
}

// writeScript writes a script that runs all commands, and fails if one of them does. It leaves an identical script alone.
func writeScript(path string, commands []string) error {
	const onFailure = " || status=1\n"
	text := "status=0\n" + strings.Join(commands, onFailure) + onFailure + "exit $status\n"
	if old, err := os.ReadFile(path); err == nil && string(old) == text {
		return nil
	}
	return fileio.Replace(path, []byte(text))
}

// RestoreCommand returns the command that restores a file which has changed since a sweep began; empty if it has not, or has no copy.
func (s Store) RestoreCommand(id sweeps.SweepID, path string) string {
	dir := s.backupDir(id)
	m, err := readManifest(dir)
	if err != nil {
		return ""
	}
	for _, f := range m.Files {
		if f.hasCopy(dir) && !f.IsSuperseded && fileio.SameFile(pathIn(m.Root, f.Path), path) {
			if _, isIntact := m.compare(dir, f); !isIntact {
				return m.restoreCommand(dir, f)
			}
		}
	}
	return ""
}
