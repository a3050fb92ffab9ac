package scrape_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"swath/scrape"
)

const (
	tasks = `
|  Tasks  |Version|Filter|n-shot| Metric |   |Value |   |Stderr|
|---------|------:|------|-----:|--------|---|-----:|---|-----:|
|opposites|      1|none  |     0|acc     |↑  |0.6000|±  |0.1633|
|         |       |none  |     0|acc_norm|↑  |0.7000|±  |0.1528|
|sums     |      1|none  |     0|acc     |↑  |0.2500|±  |0.1306|
|         |       |none  |     0|acc_norm|↑  |0.3500|±  |0.1438|
`
	multiIndex = `
              acc    f1
model split
svm   train  0.99  0.98
      test   0.81  0.82
knn   train  0.95  0.94
      test   0.71  0.72
`
	sides = `{
  "head": {
    "optimistic": {"hits": 0.9},
    "realistic": {"hits": 0.4}
  },
  "both": {
    "optimistic": {"hits": 0.95},
    "realistic": {
      "hits": 0.5
    }
  }
}
`
	bestEpochs = `--result
[
    {
        "validation": {"top1": 10.5},
        "epoch": 2
    },
    {
        "validation": {"top1": 20.5},
        "epoch": 0
    },
    {
        "validation": {"top1": 70.5},
        "epoch": 1
    }
]
`
	jsonLines = `{"task": "sums", "acc": 0.4}` + "\n" + `{"task": "opposites", "acc": 0.9}` + "\n"
	pairLines = "model=small task=sums acc=0.4\nmodel=small task=opposites acc=0.9\n"
	scores    = "[\n{\n \"score\": 70.9,\n \"name\": \"BLEU\"\n},\n{\n \"score\": 81.1,\n \"name\": \"chrF2\"\n}\n]\n"
)

func TestTablesAndDocuments(t *testing.T) {
	for _, c := range []struct {
		name, metric, printed string
		want                  string // step:value
		rivals                string
	}{
		{"a label that is repeated from above", "sums/acc_norm", tasks, "1:0.35", ""},
		{"the first row of a task", "sums.acc", tasks, "1:0.25", ""},
		{"a metric of several tasks", "acc_norm", tasks, "1:0.7", "opposites/acc_norm sums/acc_norm"},
		{"a task with several metrics", "sums", tasks, "1:0.25", "sums/acc sums/acc_norm"},
		{"a metric of one task", "acc", strings.Split(tasks, "|sums")[0], "1:0.6", ""},
		{"a task that is missing", "products/acc", tasks, "", ""},
		{"a table after each epoch", "sums/acc", "Epoch 1" + tasks + "Epoch 2" + tasks, "1:0.25 2:0.25", ""},
		{"spaces between the columns", "b/acc", "task  metric  score\na     acc     0.5\nb     f1      0.6\n      acc     0.7\n", "1:0.7", ""},
		{"labels in the margin", "knn/test/f1", multiIndex, "1:0.72", ""},
		{"the test of several models", "acc", multiIndex, "1:0.81", "svm/acc knn/acc"},
		{"a column for each task", "piqa/acc", "| metric | arc | piqa |\n|---|---|---|\n| acc | 0.4 | 0.7 |\n| f1 | 0.3 | 0.6 |\n", "1:0.7", ""},
		{"a row over such columns", "acc", "| metric | arc | piqa |\n|---|---|---|\n| acc | 0.4 | 0.7 |\n", "1:0.4", "acc/arc acc/piqa"},
		{"a unit in square brackets", "b/Mean", "| Command | Mean [ms] | Max [ms] |\n|:--|--:|--:|\n| `a` | 6.5 ± 1.1 | 9.1 |\n| `b` | 7.5 ± 1.4 | 9.8 |\n", "1:7.5", ""},
		{"a row that names a group", "b/acc", "| Tasks | Metric | Value |\n|---|---|---|\n| group | | |\n| - a | acc | N/A |\n| - b | acc | 0.5 |\n", "1:0.5", ""},
		{"commas, quotes and spaces", "big cat/acc", "\"task\",\"acc\"\n\"dog\",\"0.4\"\n\"big cat\",\"0.5\"\n", "1:0.5", ""},
		{"a confusion matrix", "dog/cat", "     cat  dog\ncat   50    3\ndog    7   40\n", "1:7", ""},
		{"numbered rows with names", "acc", "  model   acc\n0   svm  0.91\n1   knn  0.82\n", "1:0.91", "svm/acc knn/acc"},
		{"a total without a label", "acc", "| task | acc |\n| a | 0.4 |\n| b | 0.6 |\n|  | 0.5 |\n", "1:0.5", ""},
		{"rows sorted by value", "acc", "epoch   acc\n    3   0.9\n    1   0.8\n    2   0.7\n", "1:0.8 2:0.7 3:0.9", ""},
		{"tasks at each step", "acc", "| step | task | acc |\n| 1 | a | 0.1 |\n| 1 | b | 0.5 |\n| 2 | a | 0.2 |\n| 2 | b | 0.6 |\n", "1:0.1 2:0.2", "a/acc b/acc"},
		{"one of these tasks", "b/acc", "| step | task | acc |\n| 1 | a | 0.1 |\n| 1 | b | 0.5 |\n| 2 | a | 0.2 |\n| 2 | b | 0.6 |\n", "1:0.5 2:0.6", ""},

		{"a path", "both.realistic.hits", sides, "1:0.5", ""},
		{"a path with slashes", "head/realistic/hits", sides, "1:0.4", ""},
		{"a part of a path", "realistic.hits", sides, "1:0.4", "head.realistic.hits both.realistic.hits"},
		{"a document on one line", "both.realistic.hits", "INFO: " + strings.ReplaceAll(sides, "\n", ""), "1:0.5", ""},
		{"a breakdown on one line", "f", "{'a': {'f': 0.1}, 'b': {'f': np.float64(0.2)}}\n", "1:0.1", "a.f b.f"},
		{"a dictionary from pprint", "b.f", "{'a': {'f': 0.1,\n       'note': None},\n 'b': {'f': 0.2}}\n", "1:0.2", ""},
		{"Windows", "both.realistic.hits", strings.ReplaceAll(sides, "\n", "\r\n"), "1:0.5", ""},
		{"a total and its breakdown", "acc", "{\n\"classes\": {\"a\": {\"acc\": 0.1}, \"b\": {\"acc\": 0.3}},\n\"acc\": 0.2\n}\n", "1:0.2", ""},
		{"records sorted by value", "top1", bestEpochs, "0:20.5 1:70.5 2:10.5", ""},
		{"such records on one line", "validation.top1", strings.ReplaceAll(bestEpochs, "\n", ""), "0:20.5 1:70.5 2:10.5", ""},
		{"records after the curve", "val_acc", "epoch: 1, val_acc: 0.5\nepoch: 2, val_acc: 0.4\n[{\"epoch\": 2, \"val_acc\": 0.4}, {\"epoch\": 1, \"val_acc\": 0.5}]\n", "1:0.5 2:0.4", ""},
		{"keys that are epochs", "acc", "{\"epoch_10\": {\"acc\": 0.6}, \"epoch_9\": {\"acc\": 0.5}}\n", "9:0.5 10:0.6", ""},
		{"a record by its name", "chrF2", scores, "1:81.1", ""},
		{"records with names", "score", scores, "1:70.9", "BLEU.score chrF2.score"},
		{"a label that one record lacks", "f", `[{"smooth": "exp", "f": 0.1}, {"f": 0.2}]`, "1:0.1", "0.f 1.f"},
		{"records without names", "f1", "{\"folds\": [{\"f1\": 0.1}, {\"f1\": 0.2}]}\n", "1:0.1", "folds.0.f1 folds.1.f1"},
		{"a document that is cut off", "acc", "{\n  \"acc\": 0.5,\nKilled\n", "1:0.5", ""},
		{"a brace that begins no document", "acc", "model {\n  acc: 0.5\n}\nacc: 0.6\n", "1:0.5 2:0.6", ""},
		{"a value before a document", "loss", "epoch 1 loss: 0.5 details: {\n \"lr\": 0.1\n}\n", "1:0.5", ""},

		{"JSON lines", "acc", jsonLines, "1:0.4", "sums/acc opposites/acc"},
		{"one of the JSON lines", "opposites/acc", jsonLines, "1:0.9", ""},
		{"dictionaries", "acc", "INFO {'task': 'a', 'acc': np.float64(0.4)}\nINFO {'task': 'b', 'acc': np.float64(0.9)}\n", "1:0.4", "a/acc b/acc"},
		{"pairs", "acc", pairLines, "1:0.4", "sums/acc opposites/acc"},
		{"one line of pairs", "opposites.acc", pairLines, "1:0.9", ""},
		{"a label after the value", "acc", "acc=0.4, data=\"cifar 10\"\nacc=0.9, data=cifar100\n", "1:0.4", "cifar 10/acc cifar100/acc"},
		{"two labels", "a/acc", "model=x task=a acc=0.1\nmodel=x task=b acc=0.2\nmodel=y task=a acc=0.3\n", "1:0.1", "x/a/acc y/a/acc"},
		{"records over several lines", "acc", strings.ReplaceAll(jsonLines, ", ", ",\n "), "1:0.4", "sums/acc opposites/acc"},
		{"records with nested values", "acc", `{"task":"a","m":{"acc":0.4}}` + "\n" + `{"task":"b","m":{"acc":0.9}}` + "\n", "1:0.4", "a/acc b/acc"},
		{"records that name their metric", "acc", "task=a metric=acc value=0.4\ntask=a metric=f1 value=0.5\ntask=b metric=acc value=0.9\n", "1:0.4", "a/acc/value b/acc/value"},
		{"records and their total", "acc", pairLines + "task=average acc=0.65\n", "1:0.65", ""},
		{"a total and its records", "acc", "task=all acc=0.65\n" + pairLines, "1:0.65", ""},
		{"records after each epoch", "acc", "Epoch 1\n" + jsonLines + "Epoch 2\n" + jsonLines, "1:0.4 2:0.4", "sums/acc opposites/acc"},
		{"records after a curve", "acc", "epoch 1 acc: 0.1\nepoch 2 acc: 0.2\n" + pairLines, "1:0.1 2:0.2", ""},
		{"the curve of one task", "b/acc", "step=1 task=a acc=0.1\nstep=1 task=b acc=0.5\nstep=2 task=a acc=0.2\nstep=2 task=b acc=0.6\n", "1:0.5 2:0.6", ""},
		{"a label for each epoch", "acc", "Epoch 1\nopt=adam acc=0.1\nEpoch 2\nopt=sgd acc=0.2\n", "1:0.1 2:0.2", ""},

		{"Chinese before a name", "acc", "当前acc：0.5，耗时3秒\n", "1:0.5", ""},
		{"Chinese after a name", "accuracy", "模型的accuracy为0.91。\n", "1:0.91", ""},
		{"a Chinese name", "准确率", "训练集准确率：0.99，验证集准确率：0.81\n", "1:0.81", ""},
		{"a Chinese name with its split", "验证损失", "第1轮训练损失=0.3验证损失=0.4\n", "1:0.4", ""},
		{"a Chinese split", "val_loss", "训练loss: 0.3, 验证loss: 0.4\n", "1:0.4", ""},
		{"Japanese", "精度", "テストデータの精度は0.93です\n", "1:0.93", ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			got, steps, source := values(t, c.metric, c.printed)
			var points []string
			for i := range got {
				points = append(points, fmt.Sprint(steps[i], ":", got[i]))
			}
			if curve := strings.Join(points, " "); curve != c.want {
				t.Errorf("%s is %s, want %s", c.metric, curve, c.want)
			}
			var names []string
			if source.Rivals != nil {
				names = source.MatchingNames(c.metric)
			}
			if strings.Join(names, " ") != c.rivals {
				t.Errorf("%s may be %q, want %s", c.metric, names, c.rivals)
			}
			for _, name := range names {
				if got, _, source := values(t, name, c.printed); len(got) == 0 || source.Rivals != nil {
					t.Errorf("the offered name %s has the values %v and the rivals %q", name, got, source.Rivals)
				}
			}
		})
	}
}

func TestRecordsOfACurveAreNoRivals(t *testing.T) {
	for _, fields := range [][2]string{
		{`"model": "small"`, `"model": "small"`},
		{`"model": "small"`, `"model": "small", "kept": "best"`},
		{`"step": 1, "task": "a"`, `"step": 2, "task": "b"`},
		{`"epoch": 0.5, "task": "a"`, `"epoch": 0.75, "task": "b"`},
		{`"num_updates": 10, "task": "a"`, `"num_updates": 20, "task": "b"`},
		{`"model": "checkpoint-100"`, `"model": "checkpoint-200"`},
		{`"t": "2026-03-01T12:30:05Z"`, `"t": "2026-03-01T12:31:05Z"`},
		{`"when": "Mon 12:30"`, `"when": "Tue 01:10"`},
		{`"took": "1m3s", "mem": "1.5GB"`, `"took": "2m5s", "mem": "1.7GB"`},
		{`"saved": "runs/a.pt"`, `"saved": "/tmp/b"`},
		{`"level": "INFO"`, `"level": "WARNING"`},
		{`"phase": "explore"`, `"phase": "exploit"`},
		{`"msg": "started"`, `"msg": "running"`},
		{`"better": true`, `"better": false`},
	} {
		object := fmt.Sprintf("{%s, \"acc\": 0.4}\n{%s, \"acc\": 0.9}\n", fields[0], fields[1])
		pairs := strings.NewReplacer(`{"`, "", `": `, "=", `, "`, " ", "}", "").Replace(object)
		for _, printed := range []string{object, strings.ReplaceAll(object, `"`, "'"), pairs} {
			if got, _, source := values(t, "acc", printed); !cmp.Equal(got, []float64{0.4, 0.9}) || source.Rivals != nil {
				t.Errorf("%q has the values %v and the rivals %q, want a curve", printed, got, source.Rivals)
			}
		}
	}
}

// A trial that lacks the first of several values must not be compared silently by the second.
func TestAMissingValueIsARival(t *testing.T) {
	for printed, want := range map[string][]string{
		"| task | acc |\n| a | N/A |\n| b | 0.5 |\n":     {"b/acc", "a/acc"},
		`{"a": {"acc": null}, "b": {"acc": 0.5}}` + "\n": {"b.acc", "a.acc"},
	} {
		got, _, source := values(t, "acc", printed)
		if names := source.MatchingNames("acc"); !cmp.Equal(got, []float64{0.5}) || !cmp.Equal(names, want) {
			t.Errorf("%q has the values %v and the names %q, want 0.5 and %q", printed, got, names, want)
		}
	}
}

func TestRulesApplyToDocuments(t *testing.T) {
	const folds = "[\n{\"f1\": 0.25},\n{\"f1\": 0.75},\n{\"f1\": 0.125}\n]\n"
	for _, c := range []struct {
		rule scrape.Rule
		want []float64
	}{
		{scrape.Rule{Name: "f1", Mean: true}, []float64{0.375}},
		{scrape.Rule{Name: "f1", Last: true}, []float64{0.125}},
		{scrape.Rule{Name: "f1", Pattern: `"f1": ([\d.]+)`}, []float64{0.25, 0.75, 0.125}},
	} {
		points, sources, err := scrape.ReadAll([]scrape.Rule{c.rule, {Name: "loss"}}, strings.NewReader(folds), strings.NewReader(""))
		var got []float64
		for _, p := range points {
			got = append(got, p.Value)
		}
		if err != nil || !cmp.Equal(got, c.want) || sources["f1"].Rivals != nil {
			t.Errorf("%+v: got %v with the rivals %q (error %v), want %v", c.rule, got, sources["f1"].Rivals, err, c.want)
		}
	}
}
