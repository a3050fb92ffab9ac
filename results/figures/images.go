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
	maxImageColumns = 4       // configurations side by side
	maxImageSteps   = 5       // epochs or steps whose pictures are shown
	maxPixels       = 1 << 25 // of a picture: a larger one is left out
)

// Images shows the pictures of an album: a row for each configuration, and a column for each epoch or step. If the
// file names have no epoch or step, the configurations are side by side. The first trial with pictures
// represents its configuration. read returns the content of a file.
func (d Data) Images(album Album, selection ImageSelection, read func(File) ([]byte, error)) (Figure, error) {
	others := slices.DeleteFunc(d.VaryingParams(), func(name string) bool { return slices.Contains(selection.By, name) })
	by := slices.Concat(selection.By, others)
	ofTrial := map[int64][]File{}
	for _, f := range album.Files {
		if f.Kept {
			ofTrial[f.Index] = append(ofTrial[f.Index], f)
		}
	}
	d.mergeContinuedTrials(ofTrial, selection.By, strings.Contains(album.Name, "*"))
	var groups []trialGroup
	for _, s := range d.sortedGroups(by) {
		if i := slices.IndexFunc(s.rows, func(r *results.Row) bool { return len(ofTrial[r.Index]) > 0 }); i >= 0 {
			s.rows = s.rows[i : i+1]
			groups = append(groups, s)
		}
	}
	groups, selectionCaption := d.selectImageGroups(groups, by, selection)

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
	var sideBySide []image.Image
	for i, s := range groups {
		name := d.multilineLabel(s, by)
		files := ofTrial[s.rows[0].Index]
		if len(steps) < 2 {
			img, err := readImage(files[0], read)
			if err != nil {
				return Figure{}, err
			}
			f.Columns = append(f.Columns, name)
			sideBySide = append(sideBySide, img)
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
	if count := len(sideBySide); count > 0 { // in rows of about equal length
		rows := (count + maxImageColumns - 1) / maxImageColumns
		f.Cells = slices.Collect(slices.Chunk(sideBySide, (count+rows-1)/rows))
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
	return Figure{f, "The figure shows " + caption + selectionCaption + "."}, nil
}

// mergeContinuedTrials gives the files of trials that continue each other to the longest of them. In a series over time, each has only the images
// of the epochs that it added, so together they fill one row. Otherwise, the longest trial of a multi-fidelity search represents its
// configuration, as in the summary. Trials stay apart if by has the parameter for their length.
func (d Data) mergeContinuedTrials(ofTrial map[int64][]File, by []string, isTimeSeries bool) {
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
	if slices.Contains(by, lengthParam) {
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
func (d Data) multilineLabel(s trialGroup, by []string) string {
	var lines []string
	for i, name := range by {
		lines = append(lines, sweeps.ParamText(name, s.values[i], d.distinctValues(name)...))
	}
	return strings.Join(lines, "\n")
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
