//go:build e2e && unix

package e2e_test

import (
	"encoding/json"
	"errors"
	"io"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"swath/test/harness"
)

// jsonValues fails the test unless standard output consists of JSON objects, and returns them.
func jsonValues(t *testing.T, o harness.Outcome) (values []map[string]any) {
	t.Helper()
	for dec := json.NewDecoder(strings.NewReader(o.Out)); ; {
		var v map[string]any
		if err := dec.Decode(&v); errors.Is(err, io.EOF) {
			return values
		} else if err != nil {
			t.Errorf("standard output is not JSON: %v\n%s", err, o.Transcript())
			return values
		}
		values = append(values, v)
	}
}

// The commands of `swath help scripting` work as they are printed.
func TestScriptingGuide(t *testing.T) {
	t.Parallel()
	if _, err := exec.LookPath("python3"); err != nil {
		t.Skip("the guide's script needs Python")
	}
	sh := newShell(t)
	sh.write("train.py", "import argparse\np = argparse.ArgumentParser()\np.add_argument('--lr', type=float)\nprint(f'loss={abs(p.parse_args().lr - 0.03):.4f}')\n")
	last := map[string]map[string]any{} // the last JSON object of each command
	for _, block := range regexp.MustCompile(`(?m)(^  [^{].*\n)+`).FindAllString(harness.RunInProcess(t, "help", "scripting").Want(t, 0).Out, -1) {
		block = regexp.MustCompile(`(?m)^  `).ReplaceAllString(block, "")
		if strings.HasPrefix(block, "name: ") {
			sh.write("sweep.yaml", block)
			continue
		}
		for line := range strings.SplitSeq(strings.TrimSpace(block), "\n") {
			if server, is := strings.CutSuffix(line, " &"); is {
				sh.serve(server)
			} else if o := sh.run(line).Want(t, 0); strings.HasSuffix(line, " --json") {
				values := jsonValues(t, o)
				if len(values) == 0 {
					t.Fatalf("no output:\n%s", o.Transcript())
				}
				last[strings.Fields(line)[1]] = values[len(values)-1]
			}
		}
	}
	if status := last["status"]; status["state"] != "finished" || status["finished"] != 2.0 || status["answer"] == nil {
		t.Errorf("the status is %v", status)
	}
	if end := last["watch"]; end["event"] != "end" || end["finished"] != 3.0 {
		t.Errorf("the last event after the edit is %v", end)
	}
	sh.run("swath results demo --limit 1 --columns lr --format csv").Want(t, 0).WantStdout(t, "0.03")
}

// commandTree returns the help of every command and subcommand that the help lists, by name.
func commandTree(t *testing.T) map[string]string {
	t.Helper()
	row := regexp.MustCompile(`(?m)^  ([a-z]+)  `)
	listed, _, _ := strings.Cut(harness.RunInProcess(t, "help", "all").Want(t, 0).Out, "\nHelp topics:")
	tree := map[string]string{}
	var visit func(parent, list string)
	visit = func(parent, list string) {
		for _, m := range row.FindAllStringSubmatch(list, -1) {
			name := strings.TrimSpace(parent + " " + m[1])
			tree[name] = harness.RunInProcess(t, append(strings.Fields(name), "--help")...).Want(t, 0).Out
			_, sub, _ := strings.Cut(tree[name], "\nCommands:\n")
			sub, _, _ = strings.Cut(sub, "\n\n")
			visit(name, sub)
		}
	}
	visit("", listed)
	return tree
}

// withoutJSON are the commands that print no result of their own.
var withoutJSON = []string{
	"help", "completion", "completion bash", "completion zsh", "completion fish", "completion powershell", // text for users and shells
	"bench", "data", "launch", "token", // only have subcommands
	"logs", "library show", // print a file
}

// jsonSession runs every command in a state in which it succeeds. --json is appended to each swath command.
const jsonSession = `
swath version
swath doctor
swath library
swath trainer
swath trainer vit
swath schema
swath data ls
swath notify --channel c=true
swath notify c --channel c=true
swath plan sweep.yaml
swath run sweep.yaml
swath rerun s/0
swath extend s/1 n=2
swath ls
swath status s
swath watch s
swath results s
swath results s --group-by x
swath series s --metric loss
swath compare s/0 s/1
swath best s
swath importance s
swath explain s/0
swath replay s --early-terminate '{type: median}'
swath plot s -o plot.svg
swath report s -o report.html
swath export s -o s.csv
swath import s.csv --name imported --metric loss
swath artifacts s
swath artifacts get s/0 --out artifacts
swath checkpoints s
swath checkpoints get s/best --out checkpoint
swath tag s/0 good
swath discard s/1
swath discard s/1 --undo
swath reread s --metrics all
swath log
swath usage
swath backup backup.tar
swath clean s --artifacts --yes
swath rm imported --yes
swath restore backup.tar --sweep imported
swath restore backup.tar --home restored
swath compact
swath ui sweep.yaml --no-browser &
swath coordinator --listen 0.0.0.0:0 &
swath submit waits.yaml
swath launch slurm --dry-run
swath launch ray http://127.0.0.1:1 --dry-run
swath launch with true --dry-run
swath launch kubernetes --image train --dry-run
swath pause waits
swath edit waits waits.yaml --run-cap 1 --yes
swath resume waits
swath worker --name w &
swath workers
until [ -e started ]; do sleep 0.05; done
swath stop waits/0
swath drain w
swath submit waits.yaml --name second
swath cancel second
swath token create --role user --name anna
swath token ls
swath login "$(swath token create --role user --address $ADDR | cut -d' ' -f3)" --home anna
swath logout --home anna
swath token revoke anna
`

// jsonContents are parts of the output of lines of jsonSession.
var jsonContents = map[string][]string{
	"swath library":     {`{"name":"quickstart","trials":12,`},
	"swath trainer":     {`{"name":"vit",`, `{"name":"dcgan",`},
	"swath trainer vit": {`{"name":"vit",`, `{"name":"learning_rate","default":0.`, `{"name":"test_accuracy","description":"`},
	"swath schema":      {`"$schema": "http`, `"run_cap": {`},
	"swath artifacts get s/0 --out artifacts":       {`{"path":"artifacts","files":["artifacts/a.txt","artifacts/replaced/1/a.txt","artifacts/replaced/1/checkpoint/model"],"new":3}`},
	"swath checkpoints get s/best --out checkpoint": {`{"index":0,`, `"objective":0.11,`, `"path":"checkpoint"`},
	"swath ui sweep.yaml --no-browser &":            {`{"url":"http://`, `/sweep/s"`},
	"swath stop waits/0":                            {`{"sweep":"waits","trials":[0],"changed":1}`},
}

// failsOnly are command lines for the commands that cannot succeed here, or would take long.
var failsOnly = map[string]string{
	"up": "swath up", "down": "swath down unknown", "data fetch": "swath data fetch unknown",
	"bench train": "swath bench train", "bench dispatch": "swath bench dispatch --trials 0", "bench ingest": "swath bench ingest --points 0",
	"bench scale": "swath bench scale --workers 0", "bench search": "swath bench search --trials 0", "bench results": "swath bench results --trials 0",
}

// With --json, the standard output of every command is JSON, whether the command succeeds or fails.
func TestEveryCommandPrintsJSON(t *testing.T) {
	t.Parallel()
	wantError := func(o harness.Outcome) {
		t.Helper()
		values := jsonValues(t, o)
		if len(values) == 0 {
			values = append(values, nil)
		}
		last := values[len(values)-1]
		if message, _ := last["message"].(string); last["event"] != "error" || message == "" || last["exit_code"] != float64(o.Code) || o.Code == 0 {
			t.Errorf("the output does not end with an error event:\n%s", o.Transcript())
		}
	}
	for name, help := range commandTree(t) {
		if slices.Contains(withoutJSON, name) {
			continue
		}
		if !strings.Contains(help, "  --json ") {
			t.Errorf("swath %s has no --json", name)
		}
		if !regexp.MustCompile(`(?m)^swath `+name+`( |$)`).MatchString(jsonSession) && failsOnly[name] == "" {
			t.Errorf("add swath %s to jsonSession", name)
		}
		wantError(harness.RunInProcess(t, append(strings.Fields(name), "--no-such-flag", "--json")...))
	}

	sh := newShell(t)
	sh.write("train.sh", `echo 1 > "$SWATH_ARTIFACT_DIR/a.txt"; echo "$2" > "$SWATH_CHECKPOINT_DIR/model"; for i in $(seq $2); do echo "epoch=$i loss=0.$1$i"; done`)
	sh.write("sweep.yaml", "name: s\nmethod: grid\nmetric: {name: loss}\nprogram: train.sh\ncommand: [sh, '${program}', '${x}', '${n}', '${checkpoints}']\n"+
		"parameters: {x: {values: [1, 2]}, n: {value: 1}}\n")
	sh.write("waits.yaml", "name: waits\nmethod: grid\ncommand: [sh, -c, 'touch $WORK/started; exec sleep 600', '${x}']\nparameters: {x: {values: [1, 2]}}\n")
	for line := range jsonContents {
		if !strings.Contains(jsonSession, "\n"+line+"\n") {
			t.Errorf("%q is not in jsonSession", line)
		}
	}
	var dashboard *harness.Process
	for line := range strings.SplitSeq(strings.TrimSpace(jsonSession), "\n") {
		if dashboard != nil { // it has opened the home
			dashboard.Stop()
			dashboard = nil
		}
		var o harness.Outcome
		switch server, isServer := strings.CutSuffix(line, " &"); {
		case isServer:
			p := sh.serve(server + " --json")
			if o = (harness.Outcome{Args: p.Args, Out: p.Stdout()}); strings.HasPrefix(line, "swath ui") {
				dashboard = p
			}
		case line == "swath doctor": // its exit code depends on the machine
			o = sh.run(line + " --json")
		case strings.HasPrefix(line, "swath "):
			o = sh.run(line+" --json").Want(t, 0)
		default:
			sh.run(line).Want(t, 0)
			continue
		}
		if len(jsonValues(t, o)) == 0 {
			t.Errorf("no output:\n%s", o.Transcript())
		}
		o.WantStdout(t, jsonContents[line]...)
		if unknown := regexp.MustCompile(` s( |/|$)`).ReplaceAllString(line, " unknown$1"); unknown != line {
			wantError(sh.run(unknown + " --json"))
		}
	}
	for _, line := range failsOnly {
		wantError(sh.run(line + " --json"))
	}
}
