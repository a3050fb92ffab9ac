package export

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"net/http"
	"net/url"
	"path"
	"strconv"
	"strings"
	"time"

	"swath/internal/lazyregexp"
	"swath/internal/retry"
	"swath/results"
	"swath/sweeps"
)

// MLflow is a tracking server.
type MLflow struct {
	URL            string // of the server, as in http://127.0.0.1:5000
	User, Password string // for basic authentication, if the server requires it
	Token          string // a bearer token; if set, user and password are not sent
	Progress       func(Count)
}

// Limits of the server for one call, and for the length of names and values.
const (
	maxMLflowMetrics = 900 // 1000 with the parameters
	maxMLflowParams  = 100
	maxMLflowName    = 250
	maxMLflowValue   = 6000
)

// Tags of the runs that an export made.
const (
	tagSweep   = "swath.sweep"
	tagTrial   = "swath.trial"
	tagAttempt = "swath.attempt"
)

// Export writes the sweep into the experiment of its name, one run for each trial. Runs that an earlier export
// completed are left as they are. Incomplete runs are replaced, and so are runs of trials that ran again since.
func (m *MLflow) Export(ctx context.Context, s *Source) (n Count, err error) {
	if u, err := url.Parse(m.URL); err != nil || u.Host == "" || (u.Scheme != "http" && u.Scheme != "https") {
		return n, fmt.Errorf("%w: %q is not the address of an MLflow server\nhint: use a URL such as http://127.0.0.1:5000", sweeps.ErrInvalid, m.URL)
	}
	fields, err := s.fields()
	if err != nil {
		return n, err
	}
	e := mlflowExport{MLflow: m, sweep: s, params: results.ParamColumns(fields), paramNames: mlflowNames(fields.Params()), metricNames: mlflowNames(fields.Metrics())}
	if e.experiment, err = m.findOrCreateExperiment(ctx, s.Name); err != nil {
		return n, err
	}
	existing, err := m.exportedRuns(ctx, e.experiment, string(s.ID))
	if err != nil {
		return n, err
	}
	err = s.forEachTrialWithPoints(func(t *sweeps.Trial, at results.Cursor, points pointSeq) error {
		old, exported := existing[strconv.FormatInt(t.Index, 10)]
		if !exported || !old.ended || old.attempt != t.LatestAttempt().String() {
			if exported {
				if err := m.call(ctx, "runs/delete", object{"run_id": old.id}, nil); err != nil {
					return err
				}
			}
			written, err := e.exportTrial(ctx, t, at, points)
			if err != nil {
				return fmt.Errorf("trial %d: %w", t.Index, err)
			}
			n.Points += written
		} else if annotation := s.Annotations[t.Index]; !annotation.Empty() { // users may have annotated it since the run completed
			for _, x := range annotationTags(annotation) {
				if err := m.call(ctx, "runs/set-tag", object{"run_id": old.id, "key": x["key"], "value": x["value"]}, nil); err != nil {
					return err
				}
			}
		}
		n.Trials++
		if m.Progress != nil {
			m.Progress(n)
		}
		return nil
	})
	return n, err
}

type object = map[string]any

func tag(key, value string) object { return object{"key": key, "value": value} }

// findOrCreateExperiment returns the id of the experiment with the given name. It creates the experiment if there is none.
func (m *MLflow) findOrCreateExperiment(ctx context.Context, name string) (string, error) {
	var got struct {
		ID         string `json:"experiment_id"`
		Experiment struct {
			ID    string `json:"experiment_id"`
			Stage string `json:"lifecycle_stage"`
		}
	}
	err := m.call(ctx, "experiments/get-by-name?experiment_name="+url.QueryEscape(name), nil, &got)
	var refused *mlflowError
	switch {
	case errors.As(err, &refused) && refused.Code == "RESOURCE_DOES_NOT_EXIST":
		err = m.call(ctx, "experiments/create", object{"name": name}, &got)
		return got.ID, err
	case err == nil && got.Experiment.Stage == "deleted":
		return "", fmt.Errorf("%w: the experiment %s of the MLflow server is deleted\nhint: restore it in MLflow", sweeps.ErrConflict, name)
	}
	return got.Experiment.ID, err
}

// mlflowRun is a run that the server has.
type mlflowRun struct {
	id, attempt string
	ended       bool
}

// exportedRuns returns the runs that earlier exports of the sweep created, by trial index.
func (m *MLflow) exportedRuns(ctx context.Context, experiment, sweep string) (map[string]mlflowRun, error) {
	found := map[string]mlflowRun{}
	token := ""
	for {
		var page struct {
			Runs []struct {
				Info struct {
					ID     string `json:"run_id"`
					Status string
				}
				Data struct{ Tags []struct{ Key, Value string } }
			}
			Next string `json:"next_page_token"`
		}
		err := m.call(ctx, "runs/search", object{
			"experiment_ids": []string{experiment}, "filter": "tags.`" + tagSweep + "` = '" + sweep + "'", "max_results": 1000, "page_token": token,
		}, &page)
		if err != nil {
			return nil, err
		}
		for _, run := range page.Runs {
			tags := map[string]string{}
			for _, t := range run.Data.Tags {
				tags[t.Key] = t.Value
			}
			found[tags[tagTrial]] = mlflowRun{run.Info.ID, tags[tagAttempt], run.Info.Status != "RUNNING"}
		}
		token = page.Next
		if token == "" {
			return found, nil
		}
	}
}

// mlflowExport is one export.
type mlflowExport struct {
	*MLflow
	sweep                   *Source
	experiment              string
	params                  []results.Column
	paramNames, metricNames map[string]string // from the sweep's names of parameters and metrics to names that the server accepts
}

// exportTrial creates the run of a trial, and returns the number of its points. It ends the run last, so an ended run
// is complete.
func (e *mlflowExport) exportTrial(ctx context.Context, t *sweeps.Trial, at results.Cursor, points pointSeq) (written int64, err error) {
	var made struct {
		Run struct {
			Info struct {
				ID string `json:"run_id"`
			}
		}
	}
	err = e.call(ctx, "runs/create", object{
		"experiment_id": e.experiment, "run_name": fmt.Sprintf("%s/%d", e.sweep.Name, t.Index), "start_time": millis(t.Started),
		"tags": append(annotationTags(e.sweep.Annotations[t.Index]), tag(tagSweep, string(e.sweep.ID)), tag(tagTrial, strconv.FormatInt(t.Index, 10)),
			tag(tagAttempt, t.LatestAttempt().String()), tag("mlflow.source.name", e.sweep.File)),
	}, &made)
	if err != nil {
		return 0, err
	}
	run := made.Run.Info.ID
	params, metrics := []object{}, []object{} // not nil, because the server rejects null
	send := func() error {
		written += int64(len(metrics))
		err := e.call(ctx, "runs/log-batch", object{"run_id": run, "params": params, "metrics": metrics}, nil)
		params, metrics = params[:0], metrics[:0]
		return err
	}
	for _, c := range e.params {
		if v := c.Value(at); v != nil {
			text := []rune(sweeps.FormatValue(v))
			params = append(params, tag(e.paramNames[c.Name()], string(text[:min(len(text), maxMLflowValue)])))
		}
		if len(params) == maxMLflowParams {
			if err := send(); err != nil {
				return written, err
			}
		}
	}
	for p := range points {
		metrics = append(metrics, object{
			"key": cmp.Or(e.metricNames[p.Metric], mlflowName(p.Metric)), "value": jsonNumber(p.Value), "step": p.Step, "timestamp": millis(p.Time),
		})
		if len(metrics) == maxMLflowMetrics {
			if err := send(); err != nil {
				return written, err
			}
		}
	}
	if len(params)+len(metrics) > 0 {
		if err := send(); err != nil {
			return written, err
		}
	}
	status := map[sweeps.TrialState]string{sweeps.TrialFinished: "FINISHED", sweeps.TrialFailed: "FAILED", sweeps.TrialCancelled: "KILLED"}[t.State]
	if status == "" {
		return written, nil // the trial still runs: the next export replaces this run
	}
	return written, e.call(ctx, "runs/update", object{"run_id": run, "status": status, "end_time": millis(t.Ended)}, nil)
}

// annotationTags returns a trial's annotations as tags of its run. MLflow's page shows the note as the run's description.
func annotationTags(m sweeps.Annotation) (list []object) {
	if len(m.Tags) > 0 {
		list = append(list, tag("tags", strings.Join(m.Tags, " ")))
	}
	if m.Note != "" {
		list = append(list, tag("mlflow.note.content", m.Note))
	}
	return list
}

func millis(t time.Time) int64 {
	if t.IsZero() {
		return 0
	}
	return t.UnixMilli()
}

// jsonNumber returns a number as protobuf's JSON encodes it.
func jsonNumber(f float64) any {
	switch {
	case math.IsNaN(f):
		return "NaN"
	case math.IsInf(f, 1):
		return "Infinity"
	case math.IsInf(f, -1):
		return "-Infinity"
	}
	return f
}

// notInMLflow matches the characters that MLflow rejects in names of metrics and parameters.
var notInMLflow = lazyregexp.New(`[^\pL\pN_\-. :/]`)

// mlflowNames maps each name to a unique name that the server accepts.
func mlflowNames(names []string) map[string]string {
	serverNames, taken := map[string]string{}, map[string]bool{}
	for _, name := range names {
		serverName := mlflowName(name)
		for taken[serverName] {
			serverName += "_"
		}
		serverNames[name] = serverName
		taken[serverName] = true
	}
	return serverNames
}

// mlflowName converts a name to one that the server accepts. The server also uses the name as a path.
func mlflowName(name string) string {
	name = path.Clean("/" + notInMLflow().ReplaceAllString(name, "_"))[1:]
	runes := []rune(name)
	return string(runes[:min(len(runes), maxMLflowName)])
}

// mlflowError is an error response of the server.
type mlflowError struct {
	Code    string `json:"error_code"`
	Message string
}

func (e *mlflowError) Error() string { return e.Message + " (" + e.Code + ")" }

var (
	mlflowClient      = &http.Client{Timeout: 2 * time.Minute} // as in MLflow's own client
	mlflowRetryDelays = []time.Duration{time.Second, 5 * time.Second, 15 * time.Second, time.Minute}
)

// call sends a request to the server, and repeats it while the server is busy.
func (m *MLflow) call(ctx context.Context, endpoint string, body, result any) error {
	return retry.Do(ctx, mlflowRetryDelays, func() error { return m.callOnce(ctx, endpoint, body, result) })
}

// callOnce sends a request to the server: POST if it has a body, otherwise GET.
func (m *MLflow) callOnce(ctx context.Context, endpoint string, body, result any) error {
	method := http.MethodGet
	content := io.Reader(nil)
	if body != nil {
		b, err := json.Marshal(body)
		if err != nil {
			return fmt.Errorf("MLflow: %s: %w", endpoint, err)
		}
		method = http.MethodPost
		content = bytes.NewReader(b)
	}
	r, err := http.NewRequestWithContext(ctx, method, strings.TrimSuffix(m.URL, "/")+"/api/2.0/mlflow/"+endpoint, content)
	if err != nil {
		return fmt.Errorf("%w: MLflow server: %w", sweeps.ErrInvalid, err)
	}
	r.Header.Set("Content-Type", "application/json")
	switch {
	case m.Token != "":
		r.Header.Set("Authorization", "Bearer "+m.Token)
	case m.User != "":
		r.SetBasicAuth(m.User, m.Password)
	}
	response, err := mlflowClient.Do(r)
	if err != nil {
		if urlErr := (*url.Error)(nil); errors.As(err, &urlErr) {
			err = urlErr.Err // without the address, which is named below
		}
		return fmt.Errorf("%w: no MLflow server answers at %s: %w", sweeps.ErrUnavailable, m.URL, err)
	}
	defer func() { _ = response.Body.Close() }() // read to its end, or not wanted
	b, err := io.ReadAll(response.Body)
	if err != nil {
		return fmt.Errorf("%w: MLflow server: %w", sweeps.ErrUnavailable, err)
	}
	endpoint, _, _ = strings.Cut(endpoint, "?")
	if response.StatusCode != http.StatusOK {
		serverErr := &mlflowError{}
		if json.Unmarshal(b, serverErr) != nil || serverErr.Code == "" {
			serverErr = &mlflowError{Code: response.Status, Message: strings.TrimSpace(string(b[:min(len(b), 200)]))}
		}
		err = fmt.Errorf("the MLflow server refuses %s: %w", endpoint, serverErr)
		// After other failures, the request may have taken effect, and repeating it could create a second run.
		if response.StatusCode == http.StatusTooManyRequests || response.StatusCode == http.StatusServiceUnavailable {
			return &retry.Error{Err: err, RetryAfter: response.Header.Get("Retry-After")}
		}
		return err
	}
	if result == nil {
		return nil
	}
	if err := json.Unmarshal(b, result); err != nil {
		return fmt.Errorf("%s is not an MLflow server: its response to %s is not JSON: %w", m.URL, endpoint, err)
	}
	return nil
}
