package web_test

import (
	"bytes"
	"net/http"
	"testing"

	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"
)

// Prometheus's own parser reads the metrics.
func TestPrometheusMetrics(t *testing.T) {
	t.Parallel()
	server, _ := site(t)
	status, body := call(t, server, http.MethodGet, "/metrics", "", nil)
	if status != http.StatusOK {
		t.Fatalf("status %d: %s", status, body)
	}
	parser := expfmt.NewTextParser(model.UTF8Validation)
	families, err := parser.TextToMetricFamilies(bytes.NewReader(body))
	if err != nil {
		t.Fatalf("%v in\n%s", err, body)
	}
	finished := -1.0
	for _, m := range families["swath_trials"].GetMetric() {
		labels := map[string]string{}
		for _, l := range m.GetLabel() {
			labels[l.GetName()] = l.GetValue()
		}
		if labels["sweep"] == "shapes" && labels["state"] == "finished" {
			finished = m.GetGauge().GetValue()
		}
	}
	if !bytes.Contains(body, []byte("# TYPE swath_person_slots gauge")) {
		t.Errorf("there are no slots by person in\n%s", body)
	}
	_, home := call(t, server, http.MethodGet, "/api/sweeps/shapes", "", nil)
	if finished < 1 || families["swath_info"] == nil || families["swath_slots"] == nil {
		t.Errorf("%v trials of the sweep finished, of %s; got\n%s", finished, home, body)
	}
}
