package command

import (
	"strings"
	"testing"
)

func TestOnlyShellSyntaxShowsThatAWrapperReadsArguments(t *testing.T) {
	t.Parallel()
	const surely, probably, no = "surely", "probably", "no"
	others := map[string]string{
		"t.py":       "import argparse\nargparse.ArgumentParser().add_argument('--lr')\n",
		"agent.py":   "import wandb\nlr = wandb.config.lr\n",
		"environ.py": "import os\nlr = os.environ['LR']\n",
		"options.sh": "while [ $# -gt 0 ]; do shift; done\n",
	}
	for script, want := range map[string]string{
		"python t.py --config a.yaml --json # or \"$@\"":                         surely,
		"python \\\n -m t | awk '{print $3}'":                                    surely,
		"GPU=$1\npython t.py --gpu $GPU":                                         surely,
		"LR=3 python environ.py":                                                 surely,
		"log() { echo \"$2\"; }\npython t.py":                                    surely,
		"python t.py --name \"run #1\" \"$@\"":                                   no,
		"[ $# -lt 1 ] && exit 2\npython t.py --gpu $1":                           surely,
		"echo ${#@}\npython environ.py":                                          surely,
		"for i in $(seq $#); do eval \"a=\\$$i\"; done\npython t.py $a":          no,
		"source venv/bin/activate\n[ $# -lt 1 ] && exit 2\npython t.py --gpu $1": probably,
		". parse_options.sh\n[ $# -ne 0 ] && exit 2\npython t.py --lr $lr":       no,
		"python missing.py":                                                      probably,
		"yolo train cfg=a.yaml":                                                  probably,
		"source venv/bin/activate\npython t.py":                                  probably,
		"python t.py \"${@:2}\"":                                                 no,
		"python t.py $2":                                                         no,
		"for a; do echo $a; done":                                                no,
		". ./options.sh\npython t.py":                                            no,
		"python agent.py":                                                        no,
		"BASE_LR=3 python environ.py":                                            no,
		"python environ.py":                                                      no,
		"python t.py --lr ${LR:-1}":                                              no,
	} {
		files := []Source{{"w.sh", []byte(script)}}
		for name, text := range others {
			if strings.Contains(strings.Replace(script, "-m t", "t.py", 1), name) {
				files = append(files, Source{name, []byte(text)})
			}
		}
		p := ReadProgram(files)
		got := no
		if _, advice := p.Parse([]string{"sh", "w.sh", "0", "${args}"}).UnreadParams([]string{"lr"}); strings.Contains(advice, "@") {
			got = map[bool]string{true: surely, false: probably}[p.IsFullyKnown()]
		}
		if got != want {
			t.Errorf("does %q drop the parameter? %s, want %s", script, got, want)
		}
	}
}

func TestTheValuesThatAWrapperGives(t *testing.T) {
	t.Parallel()
	const script = "import argparse\np = argparse.ArgumentParser()\np.add_argument('--lr', default=0.1)\np.add_argument('--betas')\np.add_argument('--tokens')\n"
	const unknown, unset = "unknown", "unset"
	for wrapper, want := range map[string]string{
		`python t.py --betas "(0.9, 0.98)" --lr 0.3 "$@"`:                         "0.3",
		`python t.py --betas 'a;b|c&d #e' --lr=0.3 "$@" 2>&1 | tee log`:           "0.3",
		"python t.py --tokens $((4 * 1024)) \\\r\n --lr 0.3 \"$@\"\r\n":           "0.3",
		`cd "$(dirname "${BASH_SOURCE[0]}")" && X=1 python t.py --lr "0.3" "$@"`:  "0.3",
		`if true; then python t.py --tokens $(expr $(nproc) + 1) --lr 1 "$@"; fi`: "1",
		`python t.py --betas "(0.9, 0.98)" "$@"`:                                  unset,
		`python t.py "$@" --tokens $((4 * 1024)) --lr 0.05`:                       "overrides with --lr 0.05",
		"args=(--lr 0.3)\npython t.py \"${args[@]}\" \"$@\"":                      unknown,
		"line=(python t.py --lr 0.3)\n\"${line[@]}\" \"$@\"":                      unknown,
		"set -- --lr 0.3 \"$@\"\npython t.py \"$@\"":                              unknown,
		"sh <<END\npython t.py --lr 0.3 $@\nEND\n":                                unknown,
		"python t.py --lr 0.3 \"$@\"\nfi":                                         unknown,
	} {
		p := ReadProgram([]Source{{"w.sh", []byte(wrapper)}, {"t.py", []byte(script)}})
		line := []string{"sh", "w.sh"}
		got := unset
		switch words, isSet := p.GivenWords(line, "lr"); {
		case p.overridingWrapperOption("lr") != "":
			got = "overrides with " + p.overridingWrapperOption("lr")
		case isSet:
			got = strings.Join(words, " ")
		case p.MayHideValue(line, "lr"):
			got = unknown
		}
		if got != want {
			t.Errorf("%q: lr is %s, want %s", wrapper, got, want)
		}
	}
}
