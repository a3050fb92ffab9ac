package wandb

import (
	"errors"
	"os"
	"strconv"
	"time"

	"swath/internal/fileio"
	"swath/internal/wandbfile"
)

// stepAxes says which metrics have steps of their own. A script sets them with define_metric("val/*",
// step_metric="epoch"). The others have the run's steps, which count the calls of wandb.log.
type stepAxes map[string]*stepAxis

// stepAxis is a metric whose values are steps.
type stepAxis struct {
	metric string
	last   string // the step of the last line that had the metric; empty for none
	broken bool   // a value was no integer, so the metric's values cannot be steps
}

// defineMetric adds what a call of define_metric was given.
func (s stepAxes) defineMetric(name, stepMetric string) {
	if stepMetric == "" {
		return
	}
	if s[stepMetric] == nil {
		s[stepMetric] = &stepAxis{metric: stepMetric} // its own steps are its values, too
	}
	s[name] = s[stepMetric]
}

// stepOf returns the step of a metric in a line with some metrics. runStep is the run's own step.
func (s stepAxes) stepOf(name string, line map[string]string, runStep string) string {
	a := s[name]
	for n := len(name); a == nil && n >= 0 && len(s) > 0; n-- {
		a = s[name[:n]+"*"] // the longest pattern counts
	}
	if a == nil || a.broken {
		return runStep
	}
	if value, ok := line[a.metric]; ok {
		v, err := strconv.ParseFloat(value, 64)
		if err != nil || v != float64(int64(v)) {
			a.broken = true
			return runStep
		}
		a.last = strconv.FormatInt(int64(v), 10)
	}
	if a.last == "" {
		return runStep
	}
	return a.last
}

// errStopReading ends the reading of a run's file.
var errStopReading = errors.New("enough was read")

// readStepAxes reads how a run's metrics were defined from the run's own file, as the client tells the server
// only at the end. The client writes the file shortly before it sends the first line of the history, so readStepAxes
// may have to wait for a moment. Clients before 0.31 write the file too late.
func readStepAxes(dir, id string) stepAxes {
	s := stepAxes{}
	files, _ := fileio.Glob(dir, "wandb", "run-*-"+id, "run-"+id+".wandb") // the id has letters and digits
	for _, file := range files {
		for range 20 {
			clear(s)
			err := forEachRecord(file, func(r wandbfile.Record) error {
				switch r.Kind {
				case wandbfile.Metric:
					s.defineMetric(r.Name, r.StepMetric)
				case wandbfile.History:
					return errStopReading
				}
				return nil
			})
			if err != nil { // the history has begun, or the file cannot be read
				break
			}
			time.Sleep(50 * time.Millisecond)
		}
	}
	return s
}

// forEachRecord calls fn with the records of a run's file.
func forEachRecord(file string, fn func(wandbfile.Record) error) error {
	f, err := os.Open(file)
	if err != nil {
		return err
	}
	defer func() { _ = f.Close() }() // opened for reading
	return wandbfile.ForEachRecord(f, fn)
}
