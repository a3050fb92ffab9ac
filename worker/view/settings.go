package view

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"time"

	"swath/internal/fileio"
)

// writeConfigFiles puts the trial's config files in place of the links to the user's. Like source files, they are not published.
func (v *View) writeConfigFiles(p Project) error {
	v.Edited = map[string][]string{}
	for _, f := range p.EditedFiles {
		name := path.Join(v.Work, f.Path)
		file := v.inView(name)
		if dir, err := resolve(filepath.Dir(file)); err != nil || !fileio.Contains(v.treeDir(), dir) { // never write through a link
			return fmt.Errorf("the directory of %s cannot be listed", f.Path)
		}
		if err := fileio.RemoveTree(file); err != nil {
			return err
		}
		if p.Paths != nil {
			f.Text = []byte(p.Paths.Redirect(string(f.Text), v.Dir(), nil))
		}
		// It is older than the trial, so that it is no result file. Most systems record a read only if the last one precedes the write.
		written := time.Now().Add(-2 * time.Second)
		if err := errors.Join(os.WriteFile(file, f.Text, 0o600), os.Chtimes(file, written.Add(-time.Hour), written)); err != nil {
			return err
		}
		info, err := os.Lstat(file)
		if err != nil {
			return err
		}
		v.Copies[name] = stampOf(info)
		v.Edited[name] = f.Keys
	}
	return nil
}

// UnreadConfigFile returns a config file that the script has not read, with the parameters that it has therefore not got. It finds nothing unless the
// file system records reads. Call it once, after the script has ended.
func (v *View) UnreadConfigFile() (file string, keys []string) {
	var unread, delivered []string
	for _, name := range slices.Sorted(maps.Keys(v.Edited)) {
		if v.isUnread(name) {
			unread = append(unread, name)
		} else {
			delivered = append(delivered, v.Edited[name]...)
		}
	}
	for _, name := range unread {
		keys = slices.DeleteFunc(slices.Clone(v.Edited[name]), func(key string) bool { return slices.Contains(delivered, key) })
		if len(keys) > 0 {
			return relativeName(v.Dir(), v.inView(name)), keys
		}
	}
	return "", nil
}

func (v *View) isUnread(name string) bool {
	showsRead := func() bool {
		info, err := os.Lstat(v.inView(name))
		return err != nil || stampOf(info) != v.Copies[name] || !fileio.AccessTime(info).Before(info.ModTime())
	}
	if showsRead() {
		return false
	}
	_, _ = os.ReadFile(v.inView(name)) // a probe: if this read does not show either, nothing is known
	return showsRead()
}
