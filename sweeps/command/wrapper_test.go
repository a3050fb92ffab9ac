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
		"python t.py --config a.yaml --json # or \"$@\"": surely,
		"python \\\n -m t | awk '{print $3}'":            surely,
		"GPU=$1\npython t.py --gpu $GPU":                 surely,
		"LR=3 python environ.py":                         surely,
		"log() { echo \"$2\"; }\npython t.py":            surely,
		"python t.py --name \"run #1\" \"$@\"":           no,
		"python missing.py":                              probably,
		"yolo train cfg=a.yaml":                          probably,
		"source venv/bin/activate\npython t.py":          probably,
		"python t.py \"${@:2}\"":                         no,
		"python t.py $2":                                 no,
		"for a; do echo $a; done":                        no,
		". ./options.sh\npython t.py":                    no,
		"python agent.py":                                no,
		"BASE_LR=3 python environ.py":                    no,
		"python environ.py":                              no,
		"python t.py --lr ${LR:-1}":                      no,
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
