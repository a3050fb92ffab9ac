package web

import (
	"cmp"
	"fmt"
	"mime"
	"net/http"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"swath/coordinator"
	"swath/coordinator/files"
	"swath/results"
	"swath/sweeps"
)

// artifact is a file that a trial left.
type artifact struct {
	Index   int64     `json:"index"` // of the trial
	Name    string    `json:"name"`
	Series  string    `json:"series"`         // the name with a * for the epoch or step
	Unit    string    `json:"unit,omitempty"` // epoch or step, if the name has one
	Step    int64     `json:"step"`
	Image   bool      `json:"image"` // whether a browser can show the file as an image
	Size    int64     `json:"size"`
	SavedAt time.Time `json:"saved"`
	Worker  string    `json:"worker"`
	Kept    bool      `json:"kept"` // whether the coordinator has the content; otherwise only the worker has it
	// Score is the objective at the epoch or step of an image, if the request asks for it and the trial reported one there.
	Score *imageScore `json:"score,omitempty"`
}

type imageScore struct {
	Metric string         `json:"metric"`
	Value  results.Number `json:"value"`
}

// inlineContentTypes maps the file types that a browser may display to their content types. Files of all other types are downloaded.
var inlineContentTypes = map[string]string{
	".png": "image/png", ".jpg": "image/jpeg", ".jpeg": "image/jpeg", ".gif": "image/gif", ".webp": "image/webp", ".bmp": "image/bmp",
	".avif": "image/avif", ".svg": "image/svg+xml", ".txt": "text/plain; charset=utf-8", ".log": "text/plain; charset=utf-8",
}

func inlineContentType(name string) string {
	return inlineContentTypes[strings.ToLower(path.Ext(name))]
}

// serveArtifactList lists the files that a sweep's trials wrote. The parameter trials selects trials, such as trials=1,4-9.
// With scores=true, images have their scores. With replaced=true, it includes the files that a rerun has replaced.
func (s *Server) serveArtifactList(w http.ResponseWriter, r *http.Request, c *coordinator.Coordinator) error {
	wanted, err := parseIndexRanges(r.FormValue("trials"))
	if err != nil {
		return err
	}
	list, err := c.Artifacts(r.PathValue("sweep"), "")
	if err != nil {
		return err
	}
	out := []artifact{}
	for _, a := range list {
		if !wanted.has(a.Index) || (a.IsReplaced() && r.FormValue("replaced") != "true") {
			continue
		}
		unit, step := a.Step()
		out = append(out, artifact{
			Index:   a.Index,
			Name:    a.Name,
			Series:  a.Series(),
			Unit:    unit,
			Step:    step,
			Image:   strings.HasPrefix(inlineContentType(a.Name), "image/") && !a.IsReplaced(), // galleries show only the current result
			Size:    a.Size,
			SavedAt: a.Saved.UTC(),
			Worker:  a.Worker,
			Kept:    a.Kept,
		})
	}
	if r.FormValue("scores") == "true" {
		if err := addScores(c, sweeps.SweepID(r.PathValue("sweep")), out); err != nil {
			return err
		}
	}
	return writeJSON(w, out)
}

// addScores sets the score of each image whose name counts in the unit of the objective's steps. Epoch 5 is not step 5.
func addScores(c *coordinator.Coordinator, sweep sweeps.SweepID, list []artifact) error {
	images := map[int64][]*artifact{} // by trial
	for i, a := range list {
		if a.Image && a.Unit != "" {
			images[a.Index] = append(images[a.Index], &list[i])
		}
	}
	if len(images) == 0 {
		return nil
	}
	sw, file, err := readSweepAndFile(c, sweep)
	if err != nil || file.Objective.Name == "" {
		return err
	}
	status, err := c.Sweep(string(sw.ID))
	if err != nil {
		return err
	}
	objective := file.Objective.Name
	unit := status.EpochMetrics.StepUnit(objective)
	for index, ofTrial := range images {
		byStep := map[int64][]*artifact{}
		for _, a := range ofTrial {
			if a.Unit == unit {
				byStep[a.Step] = append(byStep[a.Step], a)
			}
		}
		if len(byStep) == 0 {
			continue
		}
		err := c.EachPoint(sweeps.TrialKey{Sweep: sw.ID, Index: index}, objective, func(p sweeps.Point) bool {
			for _, a := range byStep[p.Step] {
				a.Score = &imageScore{objective, results.Number(p.Value)}
			}
			return true
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// serveArtifact sends the content of a file that a trial wrote. The file is not trusted: the sandbox policy keeps any script
// in it from running.
func (s *Server) serveArtifact(w http.ResponseWriter, r *http.Request, c *coordinator.Coordinator) error {
	t, err := c.FindTrial(r.PathValue("sweep") + "/" + r.PathValue("index"))
	if err != nil {
		return err
	}
	name := r.PathValue("name")
	if t.LatestAttempt().Attempt > 1 { // a file from before a rerun may still be stored under this name
		list, err := c.Files.Artifacts.OfTrial(t)
		if !slices.ContainsFunc(list, func(a files.ListedArtifact) bool { return a.Name == name }) {
			return cmp.Or(err, fmt.Errorf("%w: trial %d has no artifact %q", sweeps.ErrNotFound, t.Index, name))
		}
	}
	content, err := c.OpenArtifact(r.Context(), t.TrialKey, name)
	if err != nil {
		return err
	}
	defer func() { _ = content.Close() }() // it was only read
	h := w.Header()
	h.Set("Content-Security-Policy", "sandbox; default-src 'none'; style-src 'unsafe-inline'; img-src data:")
	h.Set("Content-Type", inlineContentType(name))
	if inlineContentType(name) == "" {
		h.Set("Content-Type", "application/octet-stream")
		h.Set("Content-Disposition", mime.FormatMediaType("attachment", map[string]string{"filename": path.Base(name)}))
	}
	if r.FormValue("saved") != "" { // the address changes with the content
		h.Set("Cache-Control", "private, max-age=86400, immutable")
	}
	http.ServeContent(w, r, "", time.Time{}, content)
	return nil
}

// indexRange is a range of indices, both ends included.
type indexRange struct{ first, last int64 }

// indexRanges are the ranges of a list such as 1,4-9. An empty list includes every index.
type indexRanges []indexRange

func (l indexRanges) has(index int64) bool {
	for _, x := range l {
		if x.first <= index && index <= x.last {
			return true
		}
	}
	return len(l) == 0
}

func parseIndexRanges(list string) (indexRanges, error) {
	if list == "" {
		return nil, nil
	}
	var out indexRanges
	for item := range strings.SplitSeq(list, ",") {
		first, last, ranged := strings.Cut(item, "-")
		if !ranged {
			last = first
		}
		from, err := strconv.ParseInt(first, 10, 64)
		to, err2 := strconv.ParseInt(last, 10, 64)
		if err != nil || err2 != nil || from < 0 || to < from {
			return nil, invalidTrialListError(list)
		}
		out = append(out, indexRange{from, to})
	}
	return out, nil
}

func invalidTrialListError(list string) error {
	return fmt.Errorf("%w: trials=%s: expected indices and ranges, such as 1,4-9", sweeps.ErrInvalid, list)
}
