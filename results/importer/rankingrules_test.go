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
		found, err := Options{}.Read(writeDir(t, map[string]string{"trials.csv": trials, spec.RankingRulesFile: string(rules)}), nil)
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

// A width that follows the compared parameter is not compared on its own, and added seeds keep their part in the ranking.
func TestExportKeepsItsComparisonAndSettling(t *testing.T) {
	t.Parallel()
	const trials = "trial,index,state,size,width,lr,seed,loss,best.loss,attempts\n" +
		"t0,0,finished,1,3,0.1,,2,2,1\nt1,1,finished,2,6,0.2,,1,1,1\nt2,2,finished,2,6,0.2,200001,3,3,1\n"
	for _, method := range []string{"method: grid", "method: random\nrun_cap: 4"} {
		original, _, err := spec.Read([]byte(method+`
command: [train]
metric: {name: loss, goal: minimize}
settle: {within: 0.01, max_seeds: 3}
parameters: {size: {values: [1, 2], role: compare}, width: {expr: 3 * size}, lr: {values: [0.1, 0.2]}}
`), "original.yaml")
		if err != nil {
			t.Fatal(err)
		}
		rules, err := json.Marshal(original.RankingRules())
		if err != nil {
			t.Fatal(err)
		}
		found, err := Options{}.Read(writeDir(t, map[string]string{"trials.csv": trials, spec.RankingRulesFile: string(rules)}), nil)
		if err != nil {
			t.Fatal(err)
		}
		imported, _, err := spec.Read(found.Source, "imported.yaml")
		if err != nil {
			t.Fatalf("%v in\n%s", err, found.Source)
		}
		if imported.Method != original.Method || !reflect.DeepEqual(imported.Settle, original.Settle) ||
			imported.RoleOf("size").Role != spec.Compared || imported.RoleOf("width").Role.SplitsSearch() {
			t.Errorf("with %s, the imported sweep is\n%s", method, found.Source)
		}
	}
}
