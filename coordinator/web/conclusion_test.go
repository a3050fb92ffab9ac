package web_test

import (
	"encoding/json"
	"math"
	"net/http"
	"testing"

	"swath/coordinator/dispatch"
	"swath/sweeps"
)

func TestStandingsSayWhyTheBestValueIsLast(t *testing.T) {
	server, _ := site(t, func(c dispatch.Changes) { // the other seed of its configuration has the least loss
		c.Trials[1].Metrics["loss"] = sweeps.Summarize([]sweeps.Point{{Metric: "loss", Value: math.NaN()}})
	})
	_, body := call(t, server, http.MethodGet, "/api/sweeps/shapes/answer", "", nil)
	var answer struct {
		Standings struct {
			Leaders []struct {
				BestTrial int64  `json:"best_trial"`
				Remark    string `json:"remark"`
			} `json:"leaders"`
		} `json:"standings"`
	}
	if err := json.Unmarshal(body, &answer); err != nil {
		t.Fatal(err)
	}
	got := answer.Standings.Leaders
	if len(got) != 2 || got[0].Remark != "" || got[1].BestTrial != 0 || got[1].Remark != "1 diverged" {
		t.Errorf("the leaders are %+v, want trial 0 in the second place, with the remark that one seed diverged", got)
	}
}
