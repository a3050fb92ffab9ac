package web

import (
	"fmt"
	"math"
	"mime"
	"net/http"
	"slices"
	"time"

	"swath/coordinator"
	"swath/coordinator/files"
	"swath/internal/shell"
	"swath/results/analysis"
	"swath/sweeps"
	"swath/sweeps/configfile"
)

// winner is the best configuration of a sweep, or of one value of its separate parameters.
type winner struct {
	For      string             `json:"for,omitempty"`
	Trial    int64              `json:"best_trial"`
	Metric   string             `json:"metric"` // of several objectives, the first
	Mean     analysis.NullFloat `json:"mean"`
	Count    int                `json:"count"` // 0 if no trial has finished; Mean is then the value that Trial has reached
	Feasible bool               `json:"feasible"`
	YAML     string             `json:"yaml"`
	// FrontSize counts the configurations on the Pareto front, if that is the result of the sweep.
	FrontSize int `json:"front_size,omitempty"`
	// Score is the result that pages show. Mean and Count are from the trials by which the winner is ranked.
	Score       analysis.Score        `json:"score"`
	FreshResult *analysis.FreshResult `json:"fresh,omitempty"`
}

// serveWinners lists the winners of a sweep, beginning with the one that SWEEP/best names. Unlike the summary, it is cheap for a large sweep.
func (s *Server) serveWinners(w http.ResponseWriter, r *http.Request, c *coordinator.Coordinator) error {
	d, err := s.datasets.get(r.Context(), c, r.PathValue("sweep"))
	if err != nil {
		return err
	}
	if len(d.parts) > 0 {
		return fmt.Errorf("%w: each sweep has its own winner\nhint: name one sweep", sweeps.ErrInvalid)
	}
	if sw, err := c.SweepRecord(sweeps.SweepID(r.PathValue("sweep"))); err == nil && c.HasMixedResults(sw) {
		return writeJSON(w, []winner{})
	}
	where := requestedFilter(r)
	list, err := memoize(d, "best "+where, func() ([]winner, error) { return d.winners(where) })
	if err != nil {
		return err
	}
	return writeJSON(w, list)
}

// rank ranks the trials that match a filter expression.
func (d *dataset) rank(where string) (analysis.Ranking, error) {
	if where == "" {
		return analysis.RankDataset(d.Dataset)
	}
	matching, err := d.Where(where)
	if err != nil {
		return analysis.Ranking{}, err
	}
	rows, err := matching.Read()
	return analysis.Rank(d.file, rows), err
}

func (d *dataset) winners(where string) ([]winner, error) {
	ranking, err := d.rank(where)
	if err != nil {
		return nil, err
	}
	list := []winner{}
	overall := ranking.Winner()
	for _, w := range ranking.Winners() {
		out := winner{For: w.PartName, Trial: w.Trial.Index, Mean: w.Score.Value, Feasible: w.Feasible, Score: w.Score, FreshResult: w.Score.FreshResult()}
		out.Metric = d.file.Objectives()[0].Name // there is no winner without one
		if d.file.ParetoObjectives() != nil {
			out.FrontSize = len(w.Front)
		}
		params := w.Trial.Params
		if w.Configuration != nil {
			out.Mean = w.Configuration.Mean
			out.Count = w.Configuration.Count
			params = w.Configuration.Params
		}
		text, err := configfile.ParamsYAML(params, false)
		if err != nil {
			return nil, err
		}
		out.YAML = string(text)
		at := len(list)
		if out.Trial == overall.Trial.Index {
			at = 0
		}
		list = slices.Insert(list, at, out)
	}
	return list, nil
}

// modelInfo describes the checkpoint that can be downloaded for a trial.
type modelInfo struct {
	Index int64              `json:"index"`
	Kept  bool               `json:"kept"`
	Step  int64              `json:"step"`
	Epoch int64              `json:"epoch,omitempty"` // at whose end it was saved; 0 if that is not known
	Value analysis.NullFloat `json:"value"`           // of the objective, when the checkpoint was saved
	Size  int64              `json:"size"`
	// Note says why there is no model, or why it is not the final one. It is empty if the trial never saved one.
	Note  string `json:"note,omitempty"`
	Rerun string `json:"rerun,omitempty"` // the command that trains a deleted model again

	sweep, digest string
	trial         sweeps.TrialKey
}

// findModel returns the checkpoint that `swath checkpoints get --stored` would fetch for the trial of a request.
func findModel(r *http.Request, c *coordinator.Coordinator) (m modelInfo, err error) {
	find := c.FindTrial
	if _, isBest := sweeps.ParseBestTrialName(r.PathValue("index")); isBest || r.URL.Query().Get("any_seed") == "true" {
		find = c.FindTrialWithModel
	}
	t, err := find(r.PathValue("sweep") + "/" + r.PathValue("index"))
	if err != nil {
		return m, err
	}
	sw, err := c.SweepRecord(t.Sweep)
	if err != nil {
		return m, err
	}
	key := fmt.Sprintf("%s/%d", t.Sweep, t.Index) // by index, because the best trial may change
	list, err := c.Checkpoints("", key)
	if err != nil {
		return m, err
	}
	unsent, err := c.UnsentCheckpoints("", key)
	if err != nil {
		return m, err
	}
	if r.URL.Query().Get("last") == "true" {
		list = slices.DeleteFunc(list, func(k files.ListedCheckpoint) bool { return !k.Last })
	}
	m = modelInfo{Index: t.Index, Kept: len(list) > 0, Value: analysis.NullFloat(math.NaN()), sweep: sw.Name, trial: t.TrialKey}
	missing := false
	if m.Kept {
		checkpoint := list[0]
		m.Step = checkpoint.Step
		m.Value = analysis.NullFloat(checkpoint.Value)
		m.Size = checkpoint.Size
		m.digest = checkpoint.Digest
		m.Kept = !checkpoint.Missing
		missing = checkpoint.Missing
	}
	rerun := "swath rerun " + shell.Quote(fmt.Sprintf("%s/%d", sw.Name, t.Index))
	newerUnsent := slices.IndexFunc(unsent, func(u sweeps.UnsentCheckpoint) bool {
		return u.Complete && t.HasNoNewerCheckpoint(u.Ref.Attempt, u.Step)
	})
	switch {
	case newerUnsent >= 0:
		m.Note = "the last checkpoint is not uploaded: " + unsent[newerUnsent].Describe()
	case t.Outcome.OutputUnsent:
		m.Note = "the last checkpoint is not uploaded: " + t.Outcome.Hint.Text
	case m.Kept && t.State != sweeps.TrialFinished:
		m.Note = fmt.Sprintf("this is not a final model, because trial %d is %s", t.Index, t.State)
	case missing:
		m.Note = fmt.Sprintf("the model of trial %d is missing from the shared directory", t.Index)
		m.Rerun = rerun
	case !m.Kept && len(t.Checkpoints) > 0:
		m.Note = fmt.Sprintf("the model of trial %d is not kept", t.Index)
		m.Rerun = rerun
	}
	return m, nil
}

func (s *Server) serveModelInfo(w http.ResponseWriter, r *http.Request, c *coordinator.Coordinator) error {
	m, err := findModel(r, c)
	if err != nil {
		return err
	}
	if m.Epoch, err = epochOfModel(c, m); err != nil {
		return err
	}
	return writeJSON(w, m)
}

// epochOfModel returns the epoch at whose end a built-in trainer saved a model; 0 if that is not known. Its checkpoints count optimizer
// steps, but have a value only if their own weights were evaluated. So the value identifies the epoch, unless several epochs share it.
func epochOfModel(c *coordinator.Coordinator, m modelInfo) (epoch int64, err error) {
	_, file, err := readSweepAndFile(c, m.trial.Sweep)
	if err != nil || file.Trainer == "" {
		return 0, err
	}
	status, err := c.Sweep(string(m.trial.Sweep))
	if err != nil || status.EpochMetrics.StepUnit(file.Objective.Name) != sweeps.UnitEpoch {
		return 0, err
	}
	matches := 0
	err = c.EachPoint(m.trial, file.Objective.Name, func(p sweeps.Point) bool {
		if p.Value == float64(m.Value) {
			epoch = p.Step
			matches++
		}
		return true
	})
	if matches != 1 {
		return 0, err
	}
	return epoch, err
}

// serveModelArchive sends a trial's checkpoint. It is stored as a tar file, so it is sent unchanged, and a download can be resumed,
// unless it has another user's secrets.
func (s *Server) serveModelArchive(w http.ResponseWriter, r *http.Request, c *coordinator.Coordinator) error {
	m, err := findModel(r, c)
	switch {
	case err != nil:
		return err
	case m.Rerun != "":
		return fmt.Errorf("%w: %s\nhint: `%s` trains it again", sweeps.ErrNotFound, m.Note, m.Rerun)
	case !m.Kept && m.Note != "":
		return fmt.Errorf("%w: %s", sweeps.ErrNotFound, m.Note)
	case !m.Kept:
		return fmt.Errorf("%w: trial %d has no checkpoint", sweeps.ErrNotFound, m.Index)
	}
	read, err := c.Files.OpenBlob(m.digest)
	if err != nil {
		return err
	}
	filtered, err := c.FilterCheckpoint(r.Context(), m.digest)
	if err != nil {
		return err
	}
	h := w.Header()
	h.Set("Content-Type", "application/x-tar")
	h.Set("Content-Disposition", mime.FormatMediaType("attachment", map[string]string{"filename": fmt.Sprintf("%s-%d.tar", m.sweep, m.Index)}))
	if filtered != nil {
		if err := filtered.CopyTo(w); err != nil {
			_ = http.NewResponseController(w).SetWriteDeadline(time.Unix(1, 0)) // this breaks the response, so that no client takes a part for the whole
		}
		return nil
	}
	h.Set("ETag", `"`+m.digest+`"`)
	return serveVerified(w, r, read, m.Size, m.digest)
}
