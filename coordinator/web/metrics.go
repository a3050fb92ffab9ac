package web

import (
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"

	"swath/coordinator"
	"swath/results/apijson"
)

// metrics answers Prometheus, in its text format.
func (s *Server) metrics(w http.ResponseWriter, r *http.Request, c *coordinator.Coordinator) error {
	h, err := s.homeOf(r.Context(), c)
	if err != nil {
		return err
	}
	var e exposition
	e.family("swath_info", "The version that runs.")
	e.value("swath_info", 1, "version", h.Version)
	e.family("swath_sweeps", "Sweeps by state.")
	count(h.Sweeps, func(s summary) string { return string(s.State) }, func(state string, n int) { e.value("swath_sweeps", float64(n), "state", state) })
	e.family("swath_trials", "Trials of a sweep by state.")
	for _, s := range h.Sweeps {
		for _, t := range []struct {
			state string
			n     int64
		}{{"running", s.Running}, {"finished", s.Finished}, {"failed", s.Failed}, {"cancelled", s.Cancelled}} {
			e.value("swath_trials", float64(t.n), "sweep", s.Name, "state", t.state)
		}
		if n := s.Total - s.Running - s.Finished - s.Failed - s.Cancelled; s.Total >= 0 && s.Ended == nil {
			e.value("swath_trials", float64(n), "sweep", s.Name, "state", "waiting")
		}
	}
	e.family("swath_workers", "Workers by state.")
	count(h.Workers, func(w apijson.Worker) string { return w.State }, func(state string, n int) { e.value("swath_workers", float64(n), "state", state) })
	slots, busy, gpus := 0, 0, 0
	for _, w := range h.Workers {
		if w.State != "away" {
			slots = slots + w.Slots
			busy = busy + w.Running
			gpus = gpus + len(w.GPUs)
		}
	}
	e.family("swath_slots", "Trials that the connected workers can run at a time.")
	e.value("swath_slots", float64(slots))
	e.family("swath_slots_busy", "Trials that the connected workers run.")
	e.value("swath_slots_busy", float64(busy))
	e.family("swath_gpus", "GPUs of the connected workers.")
	e.value("swath_gpus", float64(gpus))
	people, err := c.People(r.Context(), "today")
	if err != nil {
		return err
	}
	e.family("swath_person_slots", "Slots that the running trials of a user have.")
	for _, u := range people {
		e.value("swath_person_slots", float64(u.SlotsNow), "person", u.By)
	}
	e.family("swath_person_gpus", "GPUs that the running trials of a user have.")
	for _, u := range people {
		e.value("swath_person_gpus", u.GPUsNow, "person", u.By)
	}
	last, failing := c.LastBackup()
	if failing || !last.IsZero() {
		e.family("swath_backup_failing", "Whether the latest regular backup failed.")
		e.value("swath_backup_failing", map[bool]float64{true: 1}[failing])
	}
	if !last.IsZero() {
		e.family("swath_backup_timestamp_seconds", "When the latest regular backup was written.")
		e.value("swath_backup_timestamp_seconds", float64(last.Unix()))
	}
	if free, total := c.Disk(); total > 0 {
		e.family("swath_disk_free_bytes", "Free space on the disk of the coordinator's home.")
		e.value("swath_disk_free_bytes", float64(free))
	}
	w.Header().Set("Content-Type", "text/plain; version=0.0.4; charset=utf-8")
	_, err = w.Write([]byte(e.String()))
	return err
}

// count calls tell with the number of items in each state, in the order of the states' names.
func count[T any](list []T, state func(T) string, tell func(string, int)) {
	counts := map[string]int{}
	for _, x := range list {
		counts[state(x)]++
	}
	for _, name := range slices.Sorted(maps.Keys(counts)) {
		tell(name, counts[name])
	}
}

// exposition is a text in Prometheus's format.
type exposition struct{ strings.Builder }

func (e *exposition) family(name, help string) {
	fmt.Fprintf(e, "# HELP %s %s\n# TYPE %s gauge\n", name, help, name)
}

var labelText = strings.NewReplacer(`\`, `\\`, "\n", `\n`, `"`, `\"`)

// value writes a value, with pairs of a label and its text.
func (e *exposition) value(name string, value float64, labels ...string) {
	e.WriteString(name)
	for i := 0; i < len(labels); i += 2 {
		fmt.Fprintf(e, `%c%s="%s"`, "{,"[min(i, 1)], labels[i], labelText.Replace(labels[i+1]))
	}
	if len(labels) > 0 {
		e.WriteByte('}')
	}
	fmt.Fprintf(e, " %g\n", value)
}
