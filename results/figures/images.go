package figures

import (
	"bytes"
	"cmp"
	"fmt"
	"image"
	_ "image/gif"  // trainers write pictures
	_ "image/jpeg" // in these formats
	_ "image/png"
	"math"
	"path"
	"slices"
	"strings"

	"swath/results"
	"swath/results/plot"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// File is an artifact of the trial with the index.
type File struct {
	Index int64
	sweeps.Artifact
}

// Album has pictures of the same thing, from different trials and different times.
type Album struct {
	Name  string // of the files, with a * for the number of the epoch or step
	Files []File
}

// Albums groups the pictures among artifacts into albums. Albums that show changes over time come first.
func Albums(files []File) []Album {
	var all []Album
	for _, f := range files {
		if !slices.Contains([]string{".png", ".jpg", ".jpeg", ".gif"}, strings.ToLower(path.Ext(f.Name))) {
			continue
		}
		at := slices.IndexFunc(all, func(a Album) bool { return a.Name == f.Series() })
		if at < 0 {
			at = len(all)
			all = append(all, Album{Name: f.Series()})
		}
		all[at].Files = append(all[at].Files, f)
	}
	slices.SortStableFunc(all, func(a, b Album) int {
		return -cmp.Compare(strings.Count(a.Name, "*"), strings.Count(b.Name, "*"))
	})
	return all
}

const (
	maxImageGroups = 4       // whose pictures are shown
	maxImageSteps  = 5       // epochs or steps for which they are shown
	maxPixels      = 1 << 25 // of a picture: a larger one is left out
)

// Images shows the pictures of an album: a row for each configuration, and a column for each epoch or step. If the
// file names have no epoch or step, there is a column for each configuration. The first trial with pictures
// represents its configuration. read returns the content of a file.
func (d Data) Images(album Album, read func(File) ([]byte, error)) (Figure, error) {
	by := d.VaryingParams()
	ofTrial := map[int64][]File{}
	for _, f := range album.Files {
		if f.Kept {
			ofTrial[f.Index] = append(ofTrial[f.Index], f)
		}
	}
	d.mergeContinuedTrials(ofTrial, strings.Contains(album.Name, "*"))
	var groups []trialGroup
	for _, s := range d.sortedGroups(by) {
		if i := slices.IndexFunc(s.rows, func(r *results.Row) bool { return len(ofTrial[r.Index]) > 0 }); i >= 0 {
			s.rows = s.rows[i : i+1]
			groups = append(groups, s)
		}
	}
	all := len(groups)
	groups = d.representativeGroups(groups, maxImageGroups)

	var unit string // such as "epoch"
	var steps []int64
	for _, s := range groups {
		for _, f := range ofTrial[s.rows[0].Index] {
			if u, n := f.Step(); u != "" {
				unit = u
				steps = append(steps, n)
			}
		}
	}
	slices.Sort(steps)
	steps = results.EvenlySpaced(slices.Compact(steps), maxImageSteps)

	var f plot.Images
	for i, s := range groups {
		name := s.multilineLabel(by)
		files := ofTrial[s.rows[0].Index]
		if len(steps) < 2 {
			if i == 0 {
				f.Cells = [][]image.Image{make([]image.Image, len(groups))}
			}
			img, err := readImage(files[0], read)
			if err != nil {
				return Figure{}, err
			}
			f.Columns = append(f.Columns, name)
			f.Cells[0][i] = img
			continue
		}
		f.Rows = append(f.Rows, name)
		f.Cells = append(f.Cells, make([]image.Image, len(steps)))
		for _, file := range files {
			_, n := file.Step()
			at := slices.Index(steps, n)
			if at < 0 {
				continue
			}
			img, err := readImage(file, read)
			if err != nil {
				return Figure{}, err
			}
			f.Cells[i][at] = img
		}
	}
	if len(steps) > 1 {
		for _, n := range steps {
			f.Columns = append(f.Columns, fmt.Sprintf("%s %d", unit, n))
		}
	}

	caption := album.Name
	if len(steps) == 1 { // no column shows the step
		caption = ofTrial[groups[0].rows[0].Index][0].Name
	}
	if len(groups) < all {
		caption += fmt.Sprintf(" of %d of %d configurations: the best for each %s", len(groups), all, d.ParamsByImportance()[0])
	}
	return Figure{f, caption + "."}, nil
}

// mergeContinuedTrials gives the files of trials that continue each other to the longest of them. In a series over time, each has only the images
// of the epochs that it added, so together they fill one row. Otherwise, the longest trial of a multi-fidelity search represents its
// configuration, as in the summary.
func (d Data) mergeContinuedTrials(ofTrial map[int64][]File, isTimeSeries bool) {
	lengthParam := d.File.Continue
	var derived []string
	switch {
	case d.File.Budget != nil:
		lengthParam = d.File.Budget.Parameter
		for _, p := range d.File.Space.Parameters() {
			if p.Distribution == spec.Derived { // it may depend on the budget
				derived = append(derived, p.Name)
			}
		}
	case lengthParam == "" || !isTimeSeries:
		return
	}
	chains := map[string][]*results.Row{}
	for i := range d.Rows {
		if r := &d.Rows[i]; len(ofTrial[r.Index]) > 0 {
			key := string(r.Params.Without(lengthParam).Without(derived...).JSON())
			chains[key] = append(chains[key], r)
		}
	}
	for _, chain := range chains {
		slices.SortFunc(chain, func(a, b *results.Row) int {
			x, _ := a.Params.Get(lengthParam)
			y, _ := b.Params.Get(lengthParam)
			return results.CompareValues(x, y)
		})
		var files []File
		for _, r := range chain {
			if !isTimeSeries {
				files = nil
			}
			files = append(files, ofTrial[r.Index]...)
			delete(ofTrial, r.Index)
		}
		ofTrial[chain[len(chain)-1].Index] = files
	}
}

// multilineLabel formats the parameters of a configuration, one in each line.
func (s trialGroup) multilineLabel(by []string) string {
	var lines []string
	for i, name := range by {
		lines = append(lines, sweeps.ParamText(name, s.values[i]))
	}
	return strings.Join(lines, "\n")
}

// representativeGroups limits the configurations: it keeps the best one for each value of the most important parameter.
func (d Data) representativeGroups(groups []trialGroup, limit int) []trialGroup {
	if len(groups) <= limit {
		return groups
	}
	var kept []trialGroup
	first := slices.Index(d.VaryingParams(), d.ParamsByImportance()[0])
	seen := map[string]bool{}
	for _, s := range d.sortBestFirst(groups, d.VaryingParams()) {
		if k := valueKey(s.values[first]); !seen[k] && len(kept) < limit {
			seen[k] = true
			kept = append(kept, s)
		}
	}
	return slices.DeleteFunc(slices.Clone(groups), func(s trialGroup) bool {
		return !slices.ContainsFunc(kept, func(f trialGroup) bool { return valueKey(f.values) == valueKey(s.values) })
	})
}

// readImage reads a picture; nil if the file is not a picture, or a huge one.
func readImage(f File, read func(File) ([]byte, error)) (image.Image, error) {
	b, err := read(f)
	if err != nil {
		return nil, err
	}
	size, _, _ := image.DecodeConfig(bytes.NewReader(b)) // 0 if it is not a picture: a trainer may write any file
	if size.Width <= 0 || size.Height <= 0 || size.Width > maxPixels/size.Height {
		return nil, nil
	}
	img, _, _ := image.Decode(bytes.NewReader(b)) // nil if it is not a picture
	return img, nil
}

// sortBestFirst orders configurations, whose parameters are by, as the summary does.
func (d Data) sortBestFirst(groups []trialGroup, by []string) []trialGroup {
	conclusion := d.conclusion()
	merges := slices.ContainsFunc(conclusion.VaryingParams, func(name string) bool { return !slices.Contains(by, name) })
	if merges || len(groups) != len(conclusion.Configurations) { // otherwise each group is a configuration
		conclusion = conclusion.GroupBy(by)
	}
	place := make(map[int64]int, len(d.Rows))
	if conclusion != nil {
		parts := conclusion.PartsOrSelf()
		for at, part := range parts { // the best configuration of each dataset or method comes first
			for i, s := range part.Configurations {
				for _, index := range s.Trials {
					place[index] = i*len(parts) + at
				}
			}
		}
	}
	places := make([]int, len(groups))
	for i, s := range groups {
		places[i] = math.MaxInt
		for _, r := range s.rows { // a multi-fidelity search ranks only the longest trial of a configuration
			if at, has := place[r.Index]; has {
				places[i] = at
				break
			}
		}
	}
	return sortGroups(groups, func(a, b int) int {
		if places[a] != places[b] {
			return places[a] - places[b]
		}
		return groups[a].compare(groups[b])
	})
}
