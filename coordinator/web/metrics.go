package web

import (
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"

	"swath/coordinator"
)

// servePrometheusMetrics answers Prometheus, in its text format.
func (s *Server) servePrometheusMetrics(w http.ResponseWriter, r *http.Request, c *coordinator.Coordinator) error {
	h, err := s.loadHomePage(r.Context(), c)
	if err != nil {
		return err
	}
	var e prometheusText
	e.writeGaugeHeader("swath_info", "The version that runs.")
	e.writeSample("swath_info", 1, "version", h.Version)
	e.writeGaugeHeader("swath_sweeps", "Sweeps by state.")
	countByState(h.Sweeps, func(s sweepSummary) string { return string(s.State) }, func(state string, n int) { e.writeSample("swath_sweeps", float64(n), "state", state) })
	e.writeGaugeHeader("swath_trials", "Trials of a sweep by state.")
	for _, s := range h.Sweeps {
		for _, t := range []struct {
			state string
			n     int64
		}{{"running", s.Running}, {"finished", s.Finished}, {"failed", s.Failed}, {"cancelled", s.Cancelled}} {
			e.writeSample("swath_trials", float64(t.n), "sweep", s.Name, "state", t.state)
		}
		if n := s.Total - s.Running - s.Finished - s.Failed - s.Cancelled; s.Total >= 0 && s.Ended == nil {
			e.writeSample("swath_trials", float64(n), "sweep", s.Name, "state", "waiting")
		}
	}

	e.writeGaugeHeader("swath_workers", "Workers by state.")
	for _, w := range h.LostWorkers {
		h.Workers = append(h.Workers, workerSummary{Worker: w})
	}
	countByState(h.Workers, func(w workerSummary) string { return w.State }, func(state string, n int) { e.writeSample("swath_workers", float64(n), "state", state) })
	var slots, busy, gpus int
	for _, w := range h.Workers {
		if w.State != "away" && w.State != "lost" {
			slots += w.Slots
			busy += w.Running
			gpus += len(w.GPUs)
		}
	}
	e.writeGaugeHeader("swath_slots", "Trials that the connected workers can run at a time.")
	e.writeSample("swath_slots", float64(slots))
	e.writeGaugeHeader("swath_slots_busy", "Trials that the connected workers run.")
	e.writeSample("swath_slots_busy", float64(busy))
	e.writeGaugeHeader("swath_gpus", "GPUs of the connected workers.")
	e.writeSample("swath_gpus", float64(gpus))

	users, err := c.UsageByUser(r.Context(), "today")
	if err != nil {
		return err
	}
	e.writeGaugeHeader("swath_person_slots", "Slots that the running trials of a user have.")
	for _, u := range users {
		e.writeSample("swath_person_slots", float64(u.SlotsNow), "person", u.By)
	}
	e.writeGaugeHeader("swath_person_gpus", "GPUs that the running trials of a user have.")
	for _, u := range users {
		e.writeSample("swath_person_gpus", u.GPUsNow, "person", u.By)
	}

	last, failing := c.LastBackup()
	if failing || !last.IsZero() {
		e.writeGaugeHeader("swath_backup_failing", "Whether the latest regular backup failed.")
		value := 0.0
		if failing {
			value = 1
		}
		e.writeSample("swath_backup_failing", value)
	}
	if !last.IsZero() {
		e.writeGaugeHeader("swath_backup_timestamp_seconds", "When the latest regular backup was written.")
		e.writeSample("swath_backup_timestamp_seconds", float64(last.Unix()))
	}
	if free, total := c.DiskSpace(); total > 0 {
		e.writeGaugeHeader("swath_disk_free_bytes", "Free space on the disk of the coordinator's home.")
		e.writeSample("swath_disk_free_bytes", float64(free))
	}
	w.Header().Set("Content-Type", "text/plain; version=0.0.4; charset=utf-8")
	_, err = w.Write([]byte(e.String()))
	return err
}

// countByState calls emit with the number of items in each state, in the order of the states' names.
func countByState[T any](list []T, state func(T) string, emit func(string, int)) {
	counts := map[string]int{}
	for _, x := range list {
		counts[state(x)]++
	}
	for _, name := range slices.Sorted(maps.Keys(counts)) {
		emit(name, counts[name])
	}
}

// prometheusText is a text in Prometheus's format.
type prometheusText struct{ strings.Builder }

func (e *prometheusText) writeGaugeHeader(name, help string) {
	fmt.Fprintf(e, "# HELP %s %s\n# TYPE %s gauge\n", name, help, name)
}

var labelEscaper = strings.NewReplacer(`\`, `\\`, "\n", `\n`, `"`, `\"`)

// writeSample writes a value, with pairs of a label and its text.
func (e *prometheusText) writeSample(name string, value float64, labels ...string) {
	e.WriteString(name)
	for i := 0; i < len(labels); i += 2 {
		separator := ','
		if i == 0 {
			separator = '{'
		}
		fmt.Fprintf(e, `%c%s="%s"`, separator, labels[i], labelEscaper.Replace(labels[i+1]))
	}
	if len(labels) > 0 {
		e.WriteByte('}')
	}
	fmt.Fprintf(e, " %g\n", value)
}
