package importer

import (
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	parquet "github.com/parquet-go/parquet-go"

	"swath/internal/testutil"
)

// writeDir writes files and returns their directory.
func writeDir(t *testing.T, files map[string]string) string {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "t")
	for name, text := range files {
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// Tools write their directories here. Each needs a Python that has the tool, which the variable names; .ci/run makes them.
func TestDirectoriesOfTools(t *testing.T) {
	testutil.E2E(t)
	t.Parallel()
	for tool, variable := range map[string]string{"mlflow": "SWATH_MLFLOW", "wandb": "SWATH_WANDB"} {
		t.Run(tool, func(t *testing.T) {
			t.Parallel()
			program := os.Getenv(variable)
			if program == "" {
				t.Skipf("no Python with the tool: set %s to one", variable)
			}
			dir := filepath.Join(t.TempDir(), "t")
			if err := os.Mkdir(dir, 0o755); err != nil {
				t.Fatal(err)
			}
			if out, err := exec.CommandContext(t.Context(), program, filepath.Join("testdata", "make_directory.py"), tool, dir).CombinedOutput(); err != nil {
				t.Fatalf("%v\n%s", err, out)
			}
			want := `t: minimize loss
finished {"lr":0.1,"model/name":"vit"} loss[0]=1.1 loss[1]=0.6 val/acc[0]=0.9 val/acc[1]=0.9
finished {"lr":0.01,"model/name":"vit"} loss[0]=1.01 loss[1]=0.51 val/acc[0]=0.99 val/acc[1]=0.99
`
			if got := importFile(t, Options{Metrics: []string{"loss"}}, dir); got != want {
				t.Errorf("the directory is\n%s, want\n%s", got, want)
			}
		})
	}
}

func TestDirectories(t *testing.T) {
	t.Parallel()
	run := func(id, status, lr string) map[string]string {
		return map[string]string{
			"meta.yaml":             "artifact_uri: file:///x\nend_time: 1772366405000\nlifecycle_stage: active\nrun_id: " + id + "\nstart_time: 1772366400000\nstatus: " + status + "\n",
			"params/lr":             lr,
			"metrics/val/acc":       "1772366401000 0.5 0\n1772366402000 0.75 10 train a1b2\n",
			"tags/mlflow.user":      "me",
			"artifacts/model.bytes": "\x00",
		}
	}
	experiments := func(runs map[string]map[string]string) map[string]string {
		files := map[string]string{"0/meta.yaml": "experiment_id: '0'\nname: Default\n", "1/meta.yaml": "experiment_id: '1'\nname: digits\n"}
		for place, of := range runs {
			for name, text := range of {
				files[place+"/"+name] = text
			}
		}
		return files
	}
	export := map[string]string{
		"trials.csv": "trial,index,state,loss,lr,metrics.loss,best.loss,attempts\naa,4,finished,hinge,0.5,1,0.25,1\nbb,5,failed,mse,1,,,1\n",
		"series.csv": "trial,index,metric,step,value,time\naa,4,loss,1,0.25,2026-03-01T12:00:00.000Z\naa,4,loss,2,1,2026-03-01T12:00:01.000Z\n",
	}
	for _, c := range []struct {
		name  string
		files map[string]string
		want  string
	}{
		{"of MLflow", experiments(map[string]map[string]string{"1/a": run("a", "3", "0.5"), "1/b": run("b", "4", "1e-3")}),
			"t: maximize val/acc\nfinished {\"lr\":0.5} val/acc[0]=0.5 val/acc[10]=0.75\nfailed {\"lr\":0.001} val/acc[0]=0.5 val/acc[10]=0.75\n"},
		{"of two experiments", experiments(map[string]map[string]string{"1/a": run("a", "3", "1"), "0/b": run("b", "3", "2")}),
			"invalid: t: the directory has several experiments\nhint: import one of t/0 (Default, 1 runs), t/1 (digits, 1 runs)"},
		{"of an export", export, "t: minimize loss\nfinished {\"loss\":\"hinge\",\"lr\":0.5} loss[1]=0.25 loss[2]=1\nfailed {\"loss\":\"mse\",\"lr\":1}\n"},
		{"of the trials of an export", map[string]string{"trials.csv": export["trials.csv"]},
			"t: minimize loss\nfinished {\"loss\":\"hinge\",\"lr\":0.5} loss[0]=0.25 loss[0]=1\nfailed {\"loss\":\"mse\",\"lr\":1}\n"},
		{"of anything", map[string]string{"notes.txt": "x"}, "invalid: t: " + errUnknownDirectory.Error()},
	} {
		dir := writeDir(t, c.files)
		if got := strings.ReplaceAll(importFile(t, Options{}, dir), dir, "t"); got != c.want {
			t.Errorf("the directory %s is\n%s, want\n%s", c.name, got, c.want)
		}
	}
}

func TestParquet(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "t.parquet")
	f, err := os.Create(path)
	if err != nil {
		t.Fatal(err)
	}
	nodes := parquet.Group{
		"params.lr": parquet.Optional(parquet.String()), "config.act": parquet.String(), "config.wide": parquet.Leaf(parquet.BooleanType),
		"metrics.loss": parquet.Optional(parquet.Leaf(parquet.DoubleType)), "start_time": parquet.Timestamp(parquet.Nanosecond),
		"layers": parquet.Repeated(parquet.Int(64)),
	}
	w := parquet.NewGenericWriter[any](f, parquet.NewSchema("runs", nodes))
	names := slices.Sorted(maps.Keys(nodes))
	for _, values := range []map[string]parquet.Value{
		{"params.lr": parquet.ValueOf("0.5").Level(0, 1, 0), "config.act": parquet.ValueOf("3"), "metrics.loss": parquet.ValueOf(1.5).Level(0, 1, 0), "start_time": parquet.ValueOf(int64(2e18))},
		{"params.lr": parquet.Value{}, "config.act": parquet.ValueOf("relu"), "metrics.loss": parquet.Value{}, "start_time": parquet.ValueOf(int64(1e18))},
	} {
		row := parquet.Row{}
		for i, name := range names {
			v, there := values[name]
			if name == "config.wide" {
				v, there = parquet.ValueOf(true), true
			}
			definition := 0
			if there && !v.IsNull() && nodes[name].Optional() {
				definition = 1
			}
			row = append(row, v.Level(0, definition, i))
		}
		if _, err := w.WriteRows([]parquet.Row{row}); err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	if err := f.Close(); err != nil {
		t.Fatal(err)
	}
	want := "t: minimize loss\nfinished {\"act\":\"relu\",\"wide\":true}\nfinished {\"act\":\"3\",\"lr\":0.5,\"wide\":true} loss[0]=1.5\n"
	if got := importFile(t, Options{}, path); got != want {
		t.Errorf("it is\n%s, want\n%s", got, want)
	}
}
