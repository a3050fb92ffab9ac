package importer

import (
	"encoding/json"
	"reflect"
	"testing"

	"swath/sweeps/spec"
)

func TestExportKeepsItsGoalsAndConstraints(t *testing.T) {
	t.Parallel()
	const trials = "trial,index,state,width,task,loss,score,P99 ms,best.loss,best.score,attempts\n" +
		"t0,0,finished,1,a,2,1,5,2,1,1\nt1,1,finished,2,b,1,3,50,1,3,1\n"
	for _, goals := range []string{
		"metrics: [{name: score, goal: minimize}, {name: loss, goal: minimize}]",
		"metric: {name: loss, goal: maximize}\nmetrics: [{name: score, goal: minimize}]",
	} {
		original, _, err := spec.Read([]byte(goals+`
command: [train]
method: grid
constraints: ['metrics["P99 ms"] < 10.5', 'metrics.loss >= -1']
parameters: {width: {values: [1, 2]}, task: {values: [a, b], role: separate}}
`), "original.yaml")
		if err != nil {
			t.Fatal(err)
		}
		rules, err := json.Marshal(original.RankingRules())
		if err != nil {
			t.Fatal(err)
		}
		found, err := Options{}.Read(folder(t, map[string]string{"trials.csv": trials, spec.RankingRulesFile: string(rules)}), nil)
		if err != nil {
			t.Fatal(err)
		}
		imported, _, err := spec.Read(found.Source, "imported.yaml")
		if err != nil {
			t.Fatalf("%v in\n%s", err, found.Source)
		}
		if got, want := imported.RankingRules(), original.RankingRules(); !reflect.DeepEqual(got, want) {
			t.Errorf("the imported sweep ranks by %+v, want %+v", got, want)
		}
	}
}
