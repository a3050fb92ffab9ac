package web_test

import (
	"net/http"
	"strings"
	"testing"

	"swath/coordinator/dispatch"
)

func TestASeedCheckIsOfferedOnlyIfTheSeedCanVary(t *testing.T) {
	for _, canVary := range []bool{true, false} {
		server, _ := site(t, func(c dispatch.Changes) {
			c.Sweeps[0].Source = []byte(strings.NewReplacer("seed:", "depth:", "[train]", "[train, '${args}']").Replace(file))
			c.Sweeps[0].Code.SeedCannotVary = !canVary
			for _, trial := range c.Trials {
				trial.Params["depth"] = trial.Params["seed"]
				delete(trial.Params, "seed")
			}
		})
		_, answer := call(t, server, http.MethodGet, "/api/sweeps/shapes/answer", "", nil)
		if isOffered := strings.Contains(string(answer), `"check":`); isOffered != canVary {
			t.Errorf("the seed can vary: %v, and the answer is %s", canVary, answer)
		}
	}
}
