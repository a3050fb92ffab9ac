//go:build e2e && unix

package e2e_test

import (
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"swath/internal/testutil"
)

// hintScenarios provoke hints. Each is a shell session in a directory with the files of hintFiles:
//
//	! LINE     provokes hints; each command in them is then run as it was printed, and must succeed
//	LINE &     starts a coordinator or worker, and waits until it is ready
//	LINE       prepares the next step
var hintScenarios = map[string]string{
	"usage": `
		! swath rnu
		! swath xyzzy
		! swath kill
		! swath scripting
		! swath ls --xyzzy
		! swath plan
		! swath up
		! swath ui a b
		! swath plan @unknown
		echo 'slots: 1' > config.yaml
		! swath plan config.yaml
		! swath down unknown
		! swath ls --config sweep.yaml`,
	"nothing to compare": `
		swath run sweep.yaml
		! swath compare s`,
	"finished sweep": `
		! swath run sweep.yaml
		! swath cancel
		! swath status unknown
		! swath results --sweeps 'unknown*'
		! swath report
		! swath report s
		! swath series s --metric loss --trial 77
		! swath log s/0
		! swath results s/0
		! swath artifacts get s/0 unknown --out files
		! swath plot s images -o images.png
		! swath checkpoints get s/0 --out files
		! swath export s -o s.xlsx
		! swath export s -o s.html
		! swath export s -o s.svg
		! swath export s -o s.jsonl
		! swath export s -o s.feather
		! swath export s -o s.csv --format parquet
		! swath import s.csv --name imported --metric loss
		! swath discard s/0
		swath discard s/1
		! swath explain s/1
		! cd / && swath status
		! swath backup backup.tar
		! swath discard s
		! swath restore backup.tar --home restored`,
	"command without a seed": `
		sed 's/{args_no_hyphens}/{x}/' sweep.yaml > other.yaml
		! swath run other.yaml`,
	"failed trial": `
		! touch fail; swath run sweep.yaml --home 'a home'; rm fail`,
	"rerun after an edit of the file": `
		touch fail; swath run sweep.yaml; rm fail
		echo 'env: {A: b}' >> sweep.yaml
		! swath rerun s --failed 2>&1 | grep -A1 'your edits to'`,
	"changed sweep": `
		touch fail; swath run sweep.yaml; rm fail
		sed 's/1, 2/1, 2, 3/' sweep.yaml > wider.yaml
		! swath run wider.yaml --no-reuse`,
	"edited sweep": `
		swath run sweep.yaml
		sed 's/1, 2/1, 2, 3/' sweep.yaml > wider.yaml
		! swath edit s wider.yaml --yes`,
	"better result of a warm start": `
		swath run sweep.yaml
		sed 's/name: s$/name: wider/; s/grid/bayes/; s/1, 2/1, 2, 3/' sweep.yaml > wider.yaml; echo 'warm_start: s' >> wider.yaml
		! swath run wider.yaml`,
	"interrupted sweep": interrupt + `
		! swath watch s`,
	"interrupted sweep that lacks data": interrupt + `
		touch table; echo 'data: [table]' >> sweep.yaml
		! swath run sweep.yaml`,
	"submitted name is taken": `
		swath coordinator &
		swath submit sweep.yaml
		! swath submit sweep.yaml --set x=3`,
	"paused predecessor": `
		swath coordinator &
		swath submit sweep.yaml; swath pause s
		echo 'after: s' >> sweep.yaml; swath submit sweep.yaml --name second
		! swath explain second/next`,
	"interrupted and changed sweep": interrupt + `
		! swath run sweep.yaml --set x=3`,
	"cancelled sweep": interrupt + `
		swath cancel s --yes
		! swath run sweep.yaml`,
	"cancelled sweep and a pattern": interrupt + `
		swath cancel s --yes
		! swath rm --by nobody
		! swath resume 's*'`,
	"cancelled sweep with trials that never started": `
		sed -i.old 's/1, 2/1, 2, 3, 4, 5, 6/' sweep.yaml` + interrupt + `
		swath cancel s --yes
		! swath rerun s/0`,
	"settle a trial": `
		swath run sweep.yaml
		! swath extend s/0 --settle`,
	"settle an incomplete grid": `
		sed -i.old 's/1, 2/1, 2, 3, 4, 5, 6/' sweep.yaml` + interrupt + `
		swath cancel s --yes
		! swath extend s --settle`,
	"restored sweep": interrupt + `
		swath backup backup.tar; swath cancel s --yes; swath rm s --yes
		! swath restore backup.tar --sweep s`,
	"no objective": `
		sed 's/name: loss/name: accuracy/' sweep.yaml > other.yaml
		! swath run other.yaml
		! swath best s`,
	"measured and reported times": `
		echo '[ $SWATH_INDEX = 0 ] || echo duration_s=50' > train.sh
		sed 's/name: loss/name: duration_s/' sweep.yaml > other.yaml
		swath run other.yaml --slots 1
		! swath best s`,
	"ambiguous objective": `
		echo 'x=$SWATH_INDEX; echo "first_loss=0.$((1 + x)) second_loss=0.$((9 - x))"' > train.sh
		! swath run sweep.yaml
		! swath best s
		! swath results s --json > /dev/null`,
	"winner with a failed seed": `
		echo '[ $SWATH_INDEX != 1 ] && echo "loss=0.$SWATH_INDEX"' > train.sh; echo 'repeat: 2' >> sweep.yaml
		swath run sweep.yaml || true
		! swath best s`,
	"script edited while it runs": `
		touch wait
		swath coordinator &
		swath worker --slots 1 &
		swath submit sweep.yaml
		until [ -e started ]; do sleep 0.05; done; echo '# edited' >> train.sh; rm wait
		swath watch s
		! swath explain s/0
		swath watch s
		! swath status s | grep -A1 'versions of the code'`,
	"code that is not stored": `
		echo '{name: t, method: grid, command: [echo, loss=1], parameters: {x: {value: 1}}}' > t.yaml
		mkdir empty; mv t.yaml empty; (cd empty; swath run t.yaml)
		! swath explain t/0 --code code
		echo 'x: 0' > c.yaml; echo c.yaml > .gitignore; echo 'settings: c.yaml' >> sweep.yaml; swath run sweep.yaml
		! swath explain s/0 --code code`,
	"script without a sweep file": `
		printf '#!/bin/sh\nLR=${LR:-0.1}\necho "loss=$LR"\n' > script.sh
		! swath run script.sh > proposed; mv proposed script.yaml`,
	"script edited after a checkpoint": `
		mv train.sh rest.sh
		echo 'echo 1 > "$SWATH_CHECKPOINT_DIR/m"; echo "{\"checkpoint\": \"m\", \"step\": 1}" >> "$SWATH_REPORT"; . ./rest.sh' > train.sh
		touch fail; swath run sweep.yaml; rm fail; echo '# edited' >> train.sh
		! swath rerun s --failed`,
	"rerun of a reused result": `
		echo 'echo 1 > "$SWATH_CHECKPOINT_DIR/m"; echo "loss=0.$SWATH_INDEX"' > train.sh
		swath run sweep.yaml; swath run sweep.yaml --name wide --reuse; swath rerun s/0
		! swath checkpoints get wide/0 --out files
		swath clean s --checkpoints --yes
		! swath checkpoints get wide/1 --out model`,
	"deleted model that the file keeps": `
		echo 'echo model > "$SWATH_CHECKPOINT_DIR/m"; echo "loss=0.$SWATH_INDEX"' > train.sh
		echo 'checkpoints: {keep_last: 1}' >> sweep.yaml; swath run sweep.yaml; swath clean s --checkpoints --yes
		! swath checkpoints get s/1 --out model`,
	"continued trial": `
		echo 'm=$SWATH_CHECKPOINT_DIR/m; echo >> "$m"; for i in 1 2; do echo "step=$i loss=0.$(wc -l < "$m" | tr -d " ")$i"; done' > train.sh
		echo 'checkpoints: {keep_last: 1}' >> sweep.yaml; swath run sweep.yaml
		! swath extend s/0 x=3 --resume 2>&1 | grep -e --fresh`,
	"objective that is never finite": `
		sed -i.old 's/loss=0.$x/loss=inf/' train.sh
		! swath run sweep.yaml 2>&1 | grep hint:`,
	"restored access": `
		swath coordinator --listen 0.0.0.0:0 &
		swath backup backup.tar
		swath restore backup.tar --home restored 2> output
		swath coordinator --listen 0.0.0.0:0 --home restored &
		! grep revoke output`,
	"moved coordinator": `
		swath coordinator --listen 0.0.0.0:0 &
		swath login "$(swath token create --role user --address $ADDR | cut -d' ' -f3)" --home anna
		echo 127.0.0.1:1 > anna/identities/login
		! SWATH_HOME=anna swath workers 2>&1 | sed 's/HOST:PORT/& --home anna/'`,
	"removed sweep": `
		swath run sweep.yaml; swath rm s --yes
		! swath status
		swath rm s --yes
		! swath status sweep.yaml`,
	"suspended sweep": interrupt + `
		touch wait
		swath run sweep.yaml --name other --json &
		! swath explain s/1`,
	"no coordinator": `
		! swath workers`,
	"no coordinator for a worker": `
		! swath worker`,
	"no coordinator for doctor": `
		! swath doctor --coordinator 127.0.0.1:1`,
	"dashboard for other machines": `
		swath run sweep.yaml
		! swath ui --http 0.0.0.0:0`,
	"no sweeps": `
		! swath ui`,
	"no worker": `
		swath coordinator &
		! swath status
		! swath drain unknown
		swath cancel s; swath rm s --yes
		! swath run sweep.yaml
		swath cancel s; swath rm s --yes
		! swath run sweep.yaml --coordinator $ADDR`,
	"waiting sweep": `
		swath coordinator &
		swath submit sweep.yaml
		! swath stop s/0
		! swath stop
		swath submit sweep.yaml --name second
		! swath stop second
		swath submit sweep.yaml --name third
		! swath rm third --yes
		! swath workers`,
	"running trial": `
		touch wait
		swath coordinator &
		swath worker --slots 1 --name twin &
		swath worker --slots 1 --name twin &
		swath submit sweep.yaml
		until swath results s --where 'index == 0' --format csv | grep running; do sleep 0.05; done
		! swath drain twin
		(cat sweep.yaml; echo 'resources: {cpus: 0.5}') > other.yaml
		! swath edit s other.yaml --yes
		swath resume s
		! swath extend s/0 x=3
		! swath watch s --timeout 1ms; rm wait`,
	"edited script": `
		touch wait; swath run sweep.yaml --slots 1 & until [ -e started ]; do sleep 0.05; done; cp train.sh new; echo '# edited' >> new; mv new train.sh; sleep 0.2; rm wait; wait
		! swath status s`,
	"cancelled sweep with a mix": `
		echo 'data: [table]' >> sweep.yaml; echo 1 > table; sed -i.old 's/1, 2/1, 2, 3, 4/' sweep.yaml
		echo '[ $x != 2 ] || { sleep 0.5; echo 22 > table; }; [ $x != 4 -o -e "$WORK/last" ] || { touch "$WORK/last"; sleep 60; }' >> train.sh
		swath run sweep.yaml --slots 1 & until [ -e last ]; do sleep 0.05; done; swath cancel s --yes; wait
		! swath resume s`,
	"excluded worker": `
		echo 'if [ "$BAD" ]; then mktemp "$WORK/failed/XXXX"; echo ImportError >&2; exit 1; fi' > train.sh; mkdir failed; touch hold
		echo 'while [ $(ls "$WORK/failed" | wc -l) -lt 3 ] || [ $SWATH_INDEX = 11 -a -e "$WORK/hold" ]; do sleep 0.05; done; echo loss=1' >> train.sh
		sed 's/1, 2/1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12/' sweep.yaml > many.yaml
		swath coordinator &
		swath worker --slots 2 --name good &
		env BAD=1 swath worker --slots 1 --name bad &
		swath submit many.yaml; until swath status s | grep excluded; do sleep 0.05; done
		! swath status s; rm hold`,
	"code that was not sent": interrupt + `
		echo '# edited' >> train.sh
		swath coordinator &
		swath worker --slots 1 &
		until swath status s | grep 'gets no trials'; do sleep 0.05; done
		! swath status s`,
	"sweep that a coordinator resumes": interrupt + `
		swath coordinator 2> output &
		! grep hint: output`,
	"detached run": `
		swath coordinator &
		swath worker --slots 1 &
		! touch wait; swath run sweep.yaml & until [ -e started ]; do sleep 0.05; done; kill $!; wait; rm wait`,
	"tokens": `
		swath coordinator --listen 0.0.0.0:0 &
		! swath login $ADDR/cut.off
		! swath login $ADDR --home anna
		! swath login "$(swath token create --address $ADDR | cut -d' ' -f4)" --home anna
		! swath login "$(swath token create --address $ADDR | sed 's/.* //; s|/[^.]*|/aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa|')" --home anna
		! swath login "$(swath token create --address $ADDR | sed 's/.* //; s|[^.]*$|aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa|')" --home anna
		! swath token revoke unknown
		swath worker --name box --home box --join "$(swath token create --address $ADDR | cut -d' ' -f4)" &
		! swath token revoke box`,
}

// interrupt leaves the sweep unfinished, as Ctrl-C during the first trial does.
const interrupt = `
		touch wait; swath run sweep.yaml --slots 1 & until [ -e started ]; do sleep 0.05; done; kill $!; wait; rm wait`

// hintFiles are a sweep and its script. The script uses $WORK, because a trial may run in a copy of the directory.
var hintFiles = map[string]string{
	"train.sh":   "for a; do case $a in x=*) x=${a#x=};; esac; done\ntouch \"$WORK/started\"\nwhile [ -e \"$WORK/wait\" ]; do sleep 0.05; done\nif [ -e \"$WORK/fail\" ] && [ $x = 2 ]; then exit 1; fi\necho \"loss=0.$x\"\n",
	"sweep.yaml": "name: s\nmethod: grid\nmetric: {name: loss}\nprogram: train.sh\ncommand: [sh, '${program}', '${args_no_hyphens}']\nparameters: {x: {values: [1, 2]}}\n",
}

// placeholders are what a user would fill in.
var placeholders = strings.NewReplacer("FILE", "sweep.yaml", "SWEEP", "s", "DIR", "new", "HOST:PORT", "$ADDR")

// notProvoked has a part of each hint that no scenario provokes, with the reason. The commands of these hints are only parsed.
var notProvoked = map[string]string{
	"`swath up HOST...`":                  "needs SSH",
	"lists that under `settings`":         "TestARefusalLeadsToTheConfigFile follows it",
	"start it with `swath up --on":        "needs SSH; test/journeys follows it",
	"to train on this machine instead":    "needs Slurm; test/journeys follows it",
	"to retry now, run":                   "needs a sweep that waits for an outage; web/test follows it as the button Retry now",
	"lists the other schedulers":          "only prints help",
	"ask an admin for the link":           "another user runs it; TestMemberDashboardAddresses follows it",
	"finish it here with":                 "needs SSH; test/journeys follows it",
	"`swath login %":                      "needs SSH; test/journeys follows it",
	"read all trials by the same rules":   "needs a home of an older release; test/smoke follows it",
	"lists the other refused workers":     "needs workers of another release",
	"that rerun the outdated trials or":   "only a notification has it",
	"checks the whole log":                "needs a log of several MB; package curves follows it",
	"`swath down`":                        "needs SSH",
	"use the join command that":           "needs SSH",
	"pass the directory DIR of":           "only the programs in examples/builtin print it; test/frameworks follows it",
	"to request another machine":          "needs Slurm",
	"`swath data fetch cifar10`":          "downloads from the internet",
	"on a machine with internet access":   "downloads from the internet",
	"--seeds 5 --seed-name NAME":          "only API clients get it; TestAllClientsGetTheSameTrials follows it",
	"start your own with":                 "needs a second account",
	"its owner can enable authentication": "needs a second account",
	"to choose which GPUs swath uses":     "needs a GPU, and names only a flag",
	"if the script needs no GPU":          "needs a GPU that another process uses",
	"on that host to check its GPUs":      "needs a GPU whose driver fails",
	"or train with device: cpu":           "needs a GPU that computes wrongly",
	"`swath stop %[1]s/%[2]d` stops it":   "needs a trial that is silent for minutes",
	"open the address that `swath ui`":    "only the dashboard shows it",
	"create a user token with":            "only the dashboard shows it",
	"to give them up":                     "needs a full disk",
	"--columns index,code":                "needs a released coordinator",
	"lists such directories":              "needs a full checkpoint quota",
	"trains it again":                     "needs a full checkpoint quota",
	"to bring them along":                 "TestSubmitSaysHowToBringLocalTrials runs its commands",
	"then set `warm_start":                "TestSubmitSaysHowToBringLocalTrials runs its command",
	"use `swath submit FILE`":             "only the dashboard shows it",
	"run `swath reread %[1]s`":            "needs a storage error during an edit",
	"check the connection with":           "needs a host that accepts connections and never responds",
	"see `swath ls`":                      "needs a coordinator that fails while it shuts down",
	"shows all warnings and their fixes":  "TestFetchingAModelRepeatsOnlyItsWarnings follows it",
	"see `swath status`":                  "needs a coordinator that fails while it streams progress",
}

// Every command that a message suggests exists, with its flags. Every hint that has a command is provoked, and its command works when
// it is pasted. The test is not parallel, because some scenarios need that nobody listens on the default address.
func TestHints(t *testing.T) {
	var mu sync.Mutex
	var pasted []string // lines of output whose commands succeeded
	scenarios := 0
	t.Run("scenarios", func(t *testing.T) {
		for name, script := range hintScenarios {
			t.Run(name, func(t *testing.T) {
				t.Parallel()
				lines := runScenario(t, script)
				mu.Lock()
				defer mu.Unlock()
				pasted = append(pasted, lines...)
				scenarios++
			})
		}
	})
	if scenarios < len(hintScenarios) {
		return // one has failed, or -run selects some
	}

	tree, all := commandTree(t), findSuggestions(t)
	hints, executed, excused := 0, 0, map[string]bool{}
	for _, s := range all {
		for _, command := range commandsIn(s.text) {
			checkSyntax(t, tree, s.at, command)
		}
		if !s.isHint {
			continue
		}
		hints++
		if slices.ContainsFunc(pasted, s.printedAs) {
			executed++
			continue
		}
		known := false
		for part := range notProvoked {
			if strings.Contains(s.text, part) {
				known, excused[part] = true, true
			}
		}
		if !known {
			t.Errorf("%s: add a scenario that provokes the hint %q", s.at, s.text)
		}
	}
	for part := range notProvoked {
		if !excused[part] {
			t.Errorf("remove %q from notProvoked", part)
		}
	}
	if executed < 40 {
		t.Errorf("only %d hints were found and executed", executed)
	}
	t.Logf("%d hints have a command: %d executed, %d only parsed; %d other messages parsed", hints, executed, hints-executed, len(all)-hints)
}

// checkSyntax checks the command and the flags of a command line that contains format specifiers.
func checkSyntax(t *testing.T, tree map[string]string, at, command string) {
	t.Helper()
	words := strings.Fields(command)[1:]
	if formatDirective.MatchString(words[0]) || words[0] == "COMMAND" {
		return
	}
	help, exists := tree[strings.Join(words[:min(2, len(words))], " ")]
	if !exists {
		help, exists = tree[words[0]]
	}
	if !exists {
		t.Errorf("%s: `%s` is not a command", at, command)
		return
	}
	for _, word := range words {
		flag, _, _ := strings.Cut(word, "=")
		if flag == "--" {
			break
		}
		if flag[0] == '-' && flag != "--help" && !regexp.MustCompile(`\s`+regexp.QuoteMeta(flag)+`[\s,]`).MatchString(help) {
			t.Errorf("%s: `%s` has the unknown flag %s", at, command, flag)
		}
	}
}

// runScenario returns the lines of output whose commands it has run.
func runScenario(t *testing.T, script string) (pasted []string) {
	t.Helper()
	sh := newShell(t)
	for name, text := range hintFiles {
		sh.write(name, text)
	}
	for step := range strings.SplitSeq(strings.TrimSpace(script), "\n") {
		step = strings.TrimSpace(step)
		if server, is := strings.CutSuffix(step, " &"); is {
			sh.serve(server)
			continue
		}
		step, provokes := strings.CutPrefix(step, "! ")
		o := sh.run(step)
		if !provokes {
			continue
		}
		before := len(pasted)
		for line := range strings.Lines(o.Out + o.Err) {
			if at := regexp.MustCompile(`\b(hint|next): `).FindStringIndex(line); at != nil && commandsIn(line[at[0]:]) != nil {
				for _, command := range commandsIn(line[at[0]:]) {
					paste(sh, placeholders.Replace(command))
				}
				pasted = append(pasted, line)
			}
		}
		if len(pasted) == before {
			t.Errorf("no hint with a command:\n%s", o.Transcript())
		}
	}
	return pasted
}

// paste runs a suggested command. One that would not end soon must get as far as its first output.
func paste(sh *shell, command string) {
	sh.t.Helper()
	switch words := strings.Fields(command); {
	case slices.Contains(words, "--help"):
		sh.run(command).Want(sh.t, 0)
	case command == "swath clean": // the hint names it as a possible cause
	case words[1] == "coordinator", words[1] == "worker":
		sh.serve(command)
	case words[1] == "ui":
		sh.serve(command).Stop()
	case slices.Contains(words, "@quickstart"):
		p := sh.start(command)
		testutil.WaitUntil(sh.t, "the sweep to start", func() bool { return strings.Contains(p.Stderr(), "http://") })
		p.Stop()
	default:
		if words[1] == "edit" || words[1] == "rm" {
			command += " --yes" // on a terminal, they ask for confirmation
		}
		if o := sh.run(command); o.Code != 0 {
			sh.t.Errorf("the suggested command fails:\n%s", o.Transcript())
		}
	}
}
