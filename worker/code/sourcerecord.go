package code

import (
	"path"
	"path/filepath"
	"slices"
	"strings"
	"unicode/utf8"

	"swath/internal/fileio"
	"swath/sweeps"
	"swath/sweeps/command"
	"swath/sweeps/configfile"
)

// RecordOptions says what [Program.Record] records besides the program's own files.
type RecordOptions struct {
	Task     *sweeps.Task // its outputs and data are left out
	Values   []any        // those of the parameters, which may name more files of the version; see [NamedFilesVersion]
	Snapshot Tree         // the snapshot; zero for none
}

// Record returns the files of the program's version and the other scripts and configs of its project, with as much of their text as a sweep
// stores. The caller adds the version, the data and the ID.
func (p *Program) Record(options RecordOptions) sweeps.SourceText {
	isSkipped := func(name string) bool {
		return options.Task.Outputs.Covers(name) || slices.ContainsFunc(options.Task.Data, func(d sweeps.Data) bool { return strings.HasPrefix(name+"/", d.Path+"/") })
	}
	project := OpenProject(p.dir, isSkipped)
	r := recorder{project: project, bytesLeft: sweeps.MaxSourceText, seen: map[string]bool{}, outsideProjects: map[string]*Project{}}
	r.Dir = strings.ToValidUTF8(project.dir, "_")
	r.Partial = project.partial
	r.Inode, _ = fileio.Inode(p.dir) // without it, no directory counts as the submitter's

	programs := []*Program{p}
	for _, v := range options.Values {
		if name, _ := v.(string); name != "" && fileio.IsFile(p.abs(name)) {
			programs = append(programs, Open(p.dir, []string{name}))
		}
	}
	// If a stored record has no compiled sources, they would look like files that were added since.
	// Compatibility: needed for data of releases up to 40ad6954.
	skipsCompiled := options.Task.Sources != nil && !strings.Contains(" "+options.Task.Code.Version, compiledPart)
	for _, program := range programs {
		for _, f := range program.versionedFiles() {
			if skipsCompiled && f.reach == reachCompiled {
				continue
			}
			if name, err := filepath.Rel(p.dir, f.path); err == nil && filepath.IsLocal(filepath.Join(project.dir, name)) {
				r.add(filepath.ToSlash(name), f.path, sweeps.FileOfVersion)
			} else {
				r.add(filepath.Base(f.path), f.path, sweeps.FileOutside)
			}
		}
	}
	for _, name := range project.sources {
		r.add(project.relativeToWorkDir(name), project.abs(name), sweeps.FileOfProject)
	}

	r.count = 0 // the snapshot's files have a limit of their own
	for _, file := range options.Snapshot.Files {
		name, err := filepath.Rel(project.root, filepath.Join(options.Snapshot.Root, file))
		name = filepath.ToSlash(name)
		if err == nil && !project.isLikelyOutput(name) && !isSkipped(project.relativeToWorkDir(name)) {
			r.add(project.relativeToWorkDir(name), project.abs(name), sweeps.FileOfSnapshot)
		}
	}
	return r.SourceText
}

type recorder struct {
	sweeps.SourceText
	project          *Project
	bytesLeft, count int
	seen             map[string]bool
	outsideProjects  map[string]*Project // the directories of the files outside the project
}

func (r *recorder) add(name, file string, role sweeps.FileRole) {
	if r.seen[name] || !utf8.ValidString(name) {
		return
	}
	if r.count == sweeps.MaxSourceFiles {
		r.Partial = true
		return
	}
	r.seen[name] = true
	f := sweeps.SourceFile{Path: name, Role: role, Omitted: true, Tracked: r.project.isTracked[path.Join(r.project.dir, name)]}
	info, now := stampOf(file)
	content, current := readContentAndDigest(file, info)
	if current == sweeps.DigestMissing {
		return
	}
	if !f.InVersion() && isConfig(name) && configfile.IsSweepFile(content) {
		return
	}
	f.Digest, f.Stamp = string(current), string(now)
	f.Executable = info.Mode()&0o100 != 0
	isText := int64(len(content)) == info.Size() && !slices.Contains(content, 0)
	if isText && len(content) <= r.bytesLeft && r.mayStoreText(f, file) && !command.IsCredentialsFile(file, content) {
		f.Text = string(content)
		f.Omitted = false
		r.bytesLeft -= len(content)
	}
	r.Files = append(r.Files, f)
	r.count++
}

// mayStoreText reports whether a sweep keeps the text of a file. A config that neither git nor the program vouches for may be a downloaded key.
func (r *recorder) mayStoreText(f sweeps.SourceFile, file string) bool {
	switch f.Role {
	case sweeps.FileOutside:
		dir := filepath.Dir(file)
		if r.outsideProjects[dir] == nil {
			r.outsideProjects[dir] = OpenProject(dir, func(name string) bool { return strings.Contains(name, "/") })
		}
		return !isConfig(f.Path) && !r.outsideProjects[dir].MayBeSecret(f.Path)
	case sweeps.FileOfSnapshot:
		return false
	case sweeps.FileOfProject:
		if !slices.ContainsFunc(r.Files, func(other sweeps.SourceFile) bool { return other.Role == sweeps.FileOfVersion }) {
			return false // the program is elsewhere, so the directory may have nothing to do with it
		}
	}
	return (f.InVersion() || f.Tracked || !isConfig(f.Path)) && !r.project.MayBeSecret(f.Path)
}

// versionedFiles returns the files that count for the version.
func (p *Program) versionedFiles() []file {
	p.Digest()
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(p.files), func(f file) bool { return f.digest == "" || p.isData(f) })
}

// relativeName returns the name of a file in a version, which does not depend on where the program's directory is.
func (p *Program) relativeName(path string) string {
	name, err := filepath.Rel(p.dir, path)
	if err != nil || strings.HasPrefix(name, "..") {
		name = filepath.Base(path)
	}
	return filepath.ToSlash(name)
}
