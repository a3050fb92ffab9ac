package command

import (
	"strings"
	"testing"

	"swath/sweeps"
)

// Whoever has the named command and a trial's parameters shows the line that ran.
func TestANamedCommandGivesTheLineThatRan(t *testing.T) {
	for _, c := range []struct {
		source, named string
		params        sweeps.Params
	}{
		{"print(1)", "python t.py ${args}", sweeps.Params{"lr": 0.1}},
		{"add_argument('--batch-size')\nadd_argument('--tied', action='store_true')\nadd_argument('--dims', nargs='+')",
			"python t.py --batch-size=${batch_size} --dims ${dims} ${tied:+--tied}", sweeps.Params{"batch_size": int64(3), "tied": true, "dims": []any{int64(1), int64(2)}}},
		{"add_argument('--no-bn', dest='bn', action='store_false')\n@click.option('--gpu/--cpu')", "python t.py ${bn?:--no-bn} ${gpu?--gpu:--cpu} --lr=${lr}", sweeps.Params{"bn": true, "gpu": false, "lr": 0.1}},
		{"add_argument('--no-bn', dest='bn', action='store_false')", "python t.py ${bn?:--no-bn}", sweeps.Params{"bn": false}},
		{"hydra.main(", "python t.py model=${model} opt.lr=${opt.lr}", sweeps.Params{"model": "svm", "opt": map[string]any{"lr": 0.1}}},
		{"a = sys.argv[1]", "python t.py ${a}", sweeps.Params{"a": "x"}},
	} {
		task := sweeps.Task{Program: "t.py", Command: TaskCommand(nil, none)}
		v := Values{Windows: true, Program: ReadProgram([]Source{{"t.py", []byte(c.source)}})}
		named := RecordedTemplate(&task, c.params, v)
		if got := strings.Join(named, " "); got != c.named {
			t.Errorf("%s: %s, want %s", c.source, got, c.named)
		}
		ran, err := Line(&task, c.params, v)
		if err != nil {
			t.Fatal(err)
		}
		shown, err := Line(&sweeps.Task{Command: named}, c.params, Values{})
		if err != nil || strings.Join(shown, "|") != strings.Join(ran, "|") {
			t.Errorf("%s: %q is shown (%v), %q ran", c.source, shown, err, ran)
		}
	}
}

func TestAnExactCommandGivesTheLineThatRan(t *testing.T) {
	standard := []string{"python", "${program}", "${args}"}
	for _, c := range []struct {
		source  string
		command []string
		params  sweeps.Params
		want    string
	}{
		{"add_argument('--l1', type=bool)", standard, sweeps.Params{"l1": false, "lr": 0.1}, "python t.py ${l1?--l1=True:--l1=} --lr=${lr}"},
		{"add_argument('--dim', type=int)", standard, sweeps.Params{"dim": 984.0, "lr": 0.1}, "python t.py --dim=984 --lr=${lr}"},
		{"add_argument('--v', action='count')", standard, sweeps.Params{"v": int64(2), "lr": 0.1}, "python t.py --lr=${lr} --v --v"},
		{"add_argument('--tag', action='append')", standard, sweeps.Params{"tag": []any{"a", "b"}}, "python t.py --tag=a --tag=b"},
		{"add_argument('--batch-size')", []string{"sh", "-c", "python t.py ${args}"}, sweeps.Params{"batch_size": int64(3)}, "sh -c python t.py --batch-size=3"},
		{"print(1)", standard, sweeps.Params{"name": "run-${index}"}, "python t.py ${args}"},
	} {
		task := sweeps.Task{Program: "t.py", Command: c.command}
		plain := Values{Names: NamesOf("abc", 7, "s")}
		v := Values{Names: plain.Names, Program: ReadProgram([]Source{{"t.py", []byte(c.source)}})}
		ran, err := Line(&task, v.Names.ExpandParams(c.params), v)
		if err != nil {
			t.Fatal(err)
		}
		exact := CorrectTemplate(RecordedTemplate(&task, c.params, v), ran, c.params, plain)
		if got := strings.Join(exact, " "); got != c.want {
			t.Errorf("%s: recorded %s, want %s", c.source, got, c.want)
		}
		if shown, err := ExpandRecorded(exact, c.params, plain); err != nil || strings.Join(shown, "|") != strings.Join(ran, "|") {
			t.Errorf("%s: %q is shown (%v), %q ran", c.source, shown, err, ran)
		}
	}
}
