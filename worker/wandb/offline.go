package wandb

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"swath/internal/wandbfile"
	"swath/trainer/protocol"
)

// readOffline appends to the report the metrics of the offline runs below dir. A script may choose that
// its client calls no server (mode="offline") and writes a file instead. The file of a killed run is
// read up to the first incomplete record.
func readOffline(dir, to string) error {
	files, err := offlineRuns(dir)
	for _, file := range files {
		err = errors.Join(err, readRun(file, to))
	}
	return err
}

func offlineRuns(dir string) ([]string, error) {
	return filepath.Glob(filepath.Join(dir, "wandb", "offline-run-*", "run-*.wandb"))
}

// readRun appends one run's metrics to the report, in pieces of about a megabyte.
func readRun(file, to string) error {
	r := &run{steps: steps{}, logged: map[string]bool{}, summary: map[string]string{}}
	summary := map[string]wandbfile.Item{}
	var out []byte
	err := readFile(file, func(record wandbfile.Record) error {
		switch record.Kind {
		case wandbfile.Metric:
			r.steps.define(record.Name, record.Steps)
		case wandbfile.History:
			metrics, time := r.metricsOf(record.Items)
			out = append(out, r.render(metrics, time)...)
			for name := range metrics {
				r.logged[name] = true
			}
		case wandbfile.Summary:
			for _, it := range record.Items {
				summary[strings.Join(it.Path, "\x00")] = it
			}
		}
		if len(out) < 1<<20 {
			return nil
		}
		err := appendTo(to, out)
		out = out[:0]
		return err
	})
	if err != nil {
		err = fmt.Errorf("%s: %w", file, err)
	}
	metrics, time := r.metricsOf(slices.Collect(maps.Values(summary)))
	out = append(out, r.render(r.unlogged(metrics), time)...)
	return errors.Join(err, appendTo(to, out))
}

// metricsOf returns the metrics among the items and their time, and stores their step in the run.
func (r *run) metricsOf(items []wandbfile.Item) (metrics map[string]string, time json.RawMessage) {
	metrics = map[string]string{}
	var media []string // the names of images and the like, whose parts are no metrics
	for _, it := range items {
		last := len(it.Path) - 1
		value, err := protocol.DecodeObject(slices.Concat([]byte(`{"value": `), it.Value, []byte("}")))
		switch name := it.Path[last]; {
		case err != nil:
		case it.Path[0] == "_step":
			r.step = value["value"]
		case it.Path[0] == "_timestamp":
			time = value["value"]
		case name == "_type":
			media = append(media, strings.Join(it.Path[:last], ".")+".")
		case !strings.HasPrefix(it.Path[0], "_"):
			prefix := ""
			if last > 0 {
				prefix = strings.Join(it.Path[:last], ".") + "."
			}
			flatten(metrics, prefix, map[string]json.RawMessage{name: value["value"]})
		}
	}
	maps.DeleteFunc(metrics, func(name, _ string) bool {
		return slices.ContainsFunc(media, func(m string) bool { return strings.HasPrefix(name, m) })
	})
	return metrics, time
}
