package scrape

import (
	"strings"

	"swath/trainer/protocol"
)

// Recorded chooses which of the values that a logger recorded are points. They fill gaps: a metric that the program
// reports or prints does not get any.
//
// A value counts for the name that the program gave to the logger. It also counts for a metric of a rule that
// has a similar name, as val_acc for Accuracy/var. The names are compared as on a printed line.
type Recorded struct {
	names  []name
	choice *Choice
	known  map[string][]Value // by recorded name, without number and step
}

// NewRecorded returns what chooses among the values of loggers. It shares the choice with the readers of the
// printed output. Rules with a pattern are for printed lines only.
func NewRecorded(rules []Rule, choice *Choice) *Recorded {
	r := &Recorded{choice: choice, known: map[string][]Value{}}
	for _, rule := range rules {
		if rule.Pattern == "" {
			r.names = append(r.names, newName(rule.Name))
		}
	}
	return r
}

// Take returns the points that a recorded value becomes.
func (r *Recorded) Take(p protocol.Point) []protocol.Point {
	known, ok := r.known[p.Metric]
	if !ok {
		known = r.valuesOf(p.Metric)
		r.known[p.Metric] = known
	}
	values := make([]Value, 0, len(known))
	for _, v := range known {
		if s := r.choice.sources[v.Metric]; s != nil && s.Continued && s.Kind != Logged {
			continue // an earlier attempt printed the metric, and this one will
		}
		v.Number, v.Step = p.Value, StepAt(p.Step)
		values = append(values, v)
	}
	points := r.choice.Take(values)
	for i := range points {
		points[i].Time = p.Time
	}
	return points
}

// valuesOf returns the metrics that a recorded name stands for.
func (r *Recorded) valuesOf(recorded string) []Value {
	all := []Value{{Metric: recorded, Line: recorded, Kind: Logged, Form: Form(Reported), Label: recorded}}
	spelled := []string{recorded, strings.ToLower(recorded)}
	if i := strings.LastIndexByte(recorded, '/'); i > 0 && Phase(recorded[i+1:]) != 0 {
		spelled = append(spelled, strings.ToLower(recorded[i+1:]+"/"+recorded[:i])) // val/loss for Loss/val
	}
	for _, of := range []string{"epoch_", "_epoch"} { // epoch_loss and loss_epoch are the loss of each epoch
		if lower := strings.ToLower(recorded); strings.Contains(lower, of) {
			spelled = append(spelled, strings.Replace(lower, of, "", 1))
		}
	}
	for i := range r.names {
		n, kind := &r.names[i], Kind(0)
		if n.text == recorded {
			continue
		}
		for _, text := range spelled {
			for _, p := range n.places(text, "", nil) {
				if !p.half && p.end == len(text) {
					kind = max(kind, p.kind)
				}
			}
		}
		if kind > Other { // several names may be similar: the form tells which is the best
			all = append(all, Value{Metric: n.text, Line: recorded, Kind: Logged, Form: Form(kind), Label: recorded})
		}
	}
	return all
}
