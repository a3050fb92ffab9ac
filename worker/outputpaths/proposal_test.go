package outputpaths

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"swath/internal/testutil"
	"swath/sweeps"
)

// savesSomewhere is source that saves a model without showing its path.
const savesSomewhere = "Trainer().fit(net)"

// newProject writes files from the oldest to the newest, and train.py. A name that begins with + is binary, and tracked by git. One that
// ends with ! is a file of PyTorch. In the arguments, PROJECT stands for the working directory.
func newProject(t *testing.T, files, source, arguments string) Project {
	t.Helper()
	root := t.TempDir()
	dir := filepath.Join(root, "code")
	write := func(name, text string, age int) {
		file, at := filepath.Join(dir, name), time.Now().Add(-time.Duration(age)*time.Hour)
		for _, err := range []error{os.MkdirAll(filepath.Dir(file), 0o755), os.WriteFile(file, []byte(text), 0o644), os.Chtimes(file, at, at)} {
			if err != nil {
				t.Fatal(err)
			}
		}
	}
	write("train.py", "import argparse\np = argparse.ArgumentParser()\n"+source+"\nargs = p.parse_args()\n", 0)
	var tracked []string
	for i, name := range strings.Fields(files) {
		name, isTracked := strings.CutPrefix(name, "+")
		text := "weights\x00"
		if filepath.Ext(name) == ".md" || filepath.Ext(name) == ".yaml" {
			text = "init: ckpt/base.pt\n"
		}
		name, isOfTorch := strings.CutSuffix(name, "!")
		if isOfTorch {
			text = "PK\x03\x04\x00archive/data.pkl"
		}
		write(name, text, 100-i)
		if isTracked {
			tracked = append(tracked, name)
		}
	}
	if tracked != nil {
		for _, args := range [][]string{{"init", "-q", root}, append([]string{"-C", dir, "add"}, tracked...)} {
			if out, err := exec.Command("git", args...).CombinedOutput(); err != nil {
				t.Fatalf("git %s: %v: %s", args, err, out)
			}
		}
	}
	words := strings.Fields("python train.py " + arguments)
	for i := range words {
		words[i] = strings.ReplaceAll(words[i], "PROJECT", dir)
	}
	return Open(dir, root, &sweeps.Task{Command: words})
}

func TestPropose(t *testing.T) {
	t.Parallel()
	const savesOnRequest = "p.add_argument('--save-model', action='store_true')\nif args.save_model:\n    torch.save(net, 'net.pt')"
	for name, c := range map[string]struct{ files, source, arguments, want, guess string }{
		"no model":                         {files: "notes.md data/train.pt"},
		"an output option":                 {files: "tuned/model.pt other/model.pt", arguments: "--output_dir ./tuned", want: "tuned", guess: "tuned/model.pt"},
		"an option that the source uses":   {files: "a/m.pt b/m.pt", source: "torch.save(net, args.model_path)", arguments: "--model_path a/m.pt", want: "a a/m.pt", guess: "a/m.pt"},
		"a short option":                   {files: "names/m.pt b/m.pt", source: "p.add_argument('--work-dir', '-o', default='out')", arguments: "-o names", want: "names", guess: "names/m.pt"},
		"a positional directory":           {files: "../log/model.tar", source: "net.save_model(to=path + '/model.tar')", arguments: "lenet ../log ../data", want: "../log", guess: "../log/model.tar"},
		"two positional stages":            {files: "base/m.pt out/m.pt", source: "torch.save(net, out + '/m.pt')", arguments: "base out", want: "out", guess: "out/m.pt"},
		"a first run of a second stage":    {files: "base/m.pt", source: "torch.save(net, out + '/m.pt')", arguments: "base out"},
		"a positional input":               {files: "bert/model.bin", source: "torch.load(path + '/model.bin')", arguments: "bert"},
		"a default":                        {files: "ckpt/m.pt b/m.pt", source: "p.add_argument('--save_dir', default='ckpt')", want: "ckpt", guess: "ckpt/m.pt"},
		"a path that it also loads":        {files: "ckpt/m.pth b/m.pt", source: "torch.load('ckpt/m.pth')\ntorch.save(net, './ckpt/m.pth')", want: "ckpt", guess: "ckpt/m.pth"},
		"the first run of a Trainer":       {source: "p.add_argument('--output_dir', default='out')\nTrainer(m, TrainingArguments(a.output_dir))", want: "out"},
		"inputs beside a Trainer's output": {files: "out/vocab.txt", source: "p.add_argument('--output_dir', default='out')\nTrainer(m, TrainingArguments(a.output_dir))"},
		"two paths of the source":          {files: "ckpt/m.pt final.pt", source: "torch.save(a, 'ckpt/m.pt')\ntorch.save(a, 'final.pt')", want: "ckpt final.pt", guess: "final.pt"},
		"the newest model":                 {files: "bert/model.bin storage/door/status.pt data/new.pt", want: "storage storage/door", guess: "storage/door/status.pt"},
		"a pickle of PyTorch":              {files: "emb.pkl! 2.pkl! labels.pkl", source: "torch.load('emb.pkl')\ntorch.save(net, '{}.pkl'.format(epoch))", want: "[0-9]*.pkl", guess: "2.pkl"},
		"an input of PyTorch":              {files: "emb.pkl!"},
		"no extension":                     {files: "runs/checkpoint! tf/checkpoint", want: "runs", guess: "runs/checkpoint"},
		"a pair among the overrides":       {files: "b/m.pt a/m.pt", source: "p.add_argument('opts', nargs=argparse.REMAINDER)\nc.merge_from_list(p.parse_args().opts)", arguments: "train.output_dir b", want: "b", guess: "b/m.pt"},
		"the extension model":              {files: "out/fm.model tokenizer.model", want: "out", guess: "out/fm.model"},
		"a prefix of file names":           {files: "garage/metr_1.pth", arguments: "--save garage/metr", want: "garage", guess: "garage/metr_1.pth"},
		"runs that differ in digits":       {files: "runs/v1/m.pt runs/v2/m.pt", want: "runs runs/v2", guess: "runs/v2/m.pt"},
		"another stage":                    {files: "logs/pre/m.pt logs/fine/m.pt", arguments: "--save_dir logs", want: "logs/fine", guess: "logs/fine/m.pt"},
		"a value in the directory":         {files: "ckpt/vgg/m.pt ckpt/lr0.1/m.pt", want: "ckpt/lr0.1 ckpt/lr[0-9]*", guess: "ckpt/lr0.1/m.pt"},
		"a named stage":                    {files: "s1/m.pt s2/m.pt", arguments: "--init s1/m.pt", want: "s2", guess: "s2/m.pt"},
		"the top of the project":           {files: "old.pt base.pt best.pt epoch_3.pt", arguments: "--init base.pt", want: "best.pt epoch_[0-9]*.pt", guess: "epoch_3.pt"},
		"an input of the config":           {files: "c.yaml ckpt/base.pt ckpt/m.pt", arguments: "--config c.yaml", want: "ckpt/m.pt", guess: "ckpt/m.pt"},
		"a pretrained model":               {files: "ckpt/pretrained.pt ckpt/m.pt", want: "ckpt/m.pt", guess: "ckpt/m.pt"},
		"a tracked model":                  {files: "+ckpt/base.pt ckpt/m.pt", want: "ckpt/m.pt", guess: "ckpt/m.pt"},
		"only a tracked model":             {files: "+ckpt/base.pt"},
		"a tracked text":                   {files: "+logs/README.md logs/m.pt", want: "logs", guess: "logs/m.pt"},
		"only a named model":               {files: "ckpt/m.pt", arguments: "--checkpoint ckpt/m.pt"},
		"a parent directory":               {files: "../results/m.pt", arguments: "--out_dir ../results", want: "../results", guess: "../results/m.pt"},
		"an absolute path":                 {files: "out/a/m.pt out/b.txt", arguments: "--out_dir PROJECT/out", want: "out out/a", guess: "out/a/m.pt"},
		"a new directory":                  {files: "first/m.pt", arguments: "--output_dir second", want: "first second", guess: "first/m.pt"},
		"an input like a saved path":       {files: "m_base.pt", source: "torch.save(net, f'm_{lr}.pt')", arguments: "--init m_base.pt"},
		"a directory for each trial":       {files: "first/m.pt", arguments: "--output_dir ${artifacts}"},
		"files without a model":            {files: "results/tree.json", source: "os.makedirs('results')"},
		"an empty created directory":       {files: "results/.gitkeep", source: "os.makedirs('results')", want: "results"},
		"a created and saved directory":    {files: "results/tree.json", source: "os.makedirs('results')\ntorch.save(net, 'results/m.pt')", want: "results"},
		"a created root with files":        {files: "cifar/batch", source: "os.makedirs(args.root)", arguments: "--root cifar"},
		"a created root with a model":      {files: "exp/m.pt", source: "os.makedirs(args.root)", arguments: "--root exp", want: "exp", guess: "exp/m.pt"},
		"a directory beside the script":    {files: "../model/mf/lr=0.1.pt", source: "path = '../model/{}/lr={}.pt'.format(a, b)\nnet.save(path)", want: "../model ../model/mf", guess: "../model/mf/lr=0.1.pt"},
		"a path joined to its parent":      {files: "../saved/m.pt", source: "net.save(place(HERE.parent / 'saved'))", want: "../saved", guess: "../saved/m.pt"},
		"a path for an unseen module":      {files: "../model/mf/a.pt", source: "args.model_path = '../model/{}/{}.pt'.format(a, b)\n" + savesSomewhere, want: "../model ../model/mf", guess: "../model/mf/a.pt"},
		"base models beside it":            {files: "../models/bert/model.bin", source: "from_pretrained(f'../models/{name}')\n" + savesSomewhere},
		"another project beside it":        {files: "../other/m.pt"},
		"a teacher beside it":              {files: "../teacher/m.pt", source: "torch.load('../teacher/m.pt')\n" + savesSomewhere},
		"a dataset beside it":              {files: "../data/bert/model.bin", source: "use(f'../data/{name}')\n" + savesSomewhere},
		"a script that only loads":         {files: "ckpt/m.pt", source: "torch.load('ckpt/m.pt')"},
		"the checkpoint directory":         {files: "best/m.pt", source: "torch.save(net, os.environ['SWATH_CHECKPOINT_DIR'] + '/m.pt')"},
		"a checkpoint call":                {files: "best/m.pt", source: "net.save(file)\nswath.checkpoint(file)"},
		"an imported checkpoint call":      {files: "best/m.pt", source: "from swath import report, checkpoint\nnet.save(file)"},
		"the checkpoint macro":             {files: "best/m.pt", arguments: "--state ${checkpoints}/m.pt"},
		"files beside a model":             {files: "splits/a.json ckpt/m.pt", source: "os.makedirs('splits')\n" + savesSomewhere, want: "ckpt", guess: "ckpt/m.pt"},
		"a switch that is off":             {files: "net.pt", source: savesOnRequest},
		"a switch that is on":              {files: "net.pt", source: savesOnRequest, arguments: "--save-model", want: "net.pt", guess: "net.pt"},
	} {
		got := newProject(t, c.files, cmp.Or(c.source, savesSomewhere), c.arguments).Propose(nil)
		if strings.Join(got.Entries, " ") != c.want || got.Guess != c.guess || got.Outside != nil {
			t.Errorf("%s: the proposal is %+v, want %q, guessed from %q", name, got, c.want, c.guess)
		}
	}
}

func TestAnAbsolutePathOutsideTheProjectIsMoved(t *testing.T) {
	t.Parallel()
	outside := t.TempDir()
	got := newProject(t, "", "", "--save_path "+filepath.Join(outside, "m.pt")+" --output_dir "+filepath.Join(outside, "lr0.1")).Propose(nil)
	var paths []string
	for _, s := range got.Outside {
		paths = append(paths, PrivatePath(s))
	}
	if want := []string{"${checkpoints}/m.pt", "${checkpoints}"}; !slices.Equal(paths, want) || got.Entries != nil {
		t.Errorf("the proposal is %+v with the paths %v, want only %v", got, paths, want)
	}
}

func TestAnEarlierSweepComesBeforeAFetchedModel(t *testing.T) {
	t.Parallel()
	earlier := newProject(t, "ckpt/m.pt best/ckpt/m.pt", savesSomewhere, "")
	earlier.Outputs = sweeps.Outputs{"ckpt"}
	for arguments, want := range map[string]string{"--epochs 3": "ckpt", "--output_dir ckpt/new": "best best/ckpt ckpt/new", "--init ckpt/m.pt": "best best/ckpt"} {
		p := Open(earlier.Dir, earlier.Root, &sweeps.Task{Command: strings.Fields("python train.py " + arguments)})
		if got := p.Propose(&earlier).Entries; strings.Join(got, " ") != want {
			t.Errorf("with %s, the entries are %v, want %s", arguments, got, want)
		}
	}
}

// In any project, a proposal protects the model that the command saved last, and hides no input that the command names.
func TestProposalsProtectTheNewestModelAndNoNamedInput(t *testing.T) {
	testutil.Slow(t)
	t.Parallel()
	random := rand.New(rand.NewPCG(1, 2))
	pick := func(words ...string) string { return words[random.IntN(len(words))] }
	for range 100 {
		var files []string
		for len(files) < 5 {
			dir := pick("", "out/", "run1/", "run2/") + pick("", "a/", "v1/", "v2/", "lr0.1/")
			if file := dir + pick("m", "best", "epoch1", "epoch22", "m[1]") + ".pt"; !slices.Contains(files, file) {
				files = append(files, file)
			}
		}
		input, newest := files[random.IntN(4)], files[4]
		entries := newProject(t, strings.Join(files, " "), savesSomewhere, fmt.Sprint("--init ", input)).Propose(nil).Entries
		if !entries.Covers(newest) || entries.Covers(input) {
			t.Errorf("for the files %v and the input %s, the entries are %v", files, input, entries)
		}
	}
}

func TestPossibleInput(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ hidden, source, written, want string }{
		"the same model":             {hidden: "out/m.pt", written: "out/m.pt"},
		"other digits":               {hidden: "out/e3/m_0.91.pt", written: "out/e4/m_0.8.pt"},
		"a random name of the run":   {hidden: "out/calm-sky/m.pt", written: "out/red-sun/m.pt"},
		"a parameter in the name":    {hidden: "out/adam.pt", written: "out/sgd.pt"},
		"an old file":                {hidden: "out/old.pt out/m.pt", written: "out/m.pt"},
		"the guess":                  {hidden: "out/m.pt", written: "saved/m.pt", want: "out/m.pt"},
		"a random name":              {hidden: "out/3f2a9c10.pt", source: "f = a + c", written: "out/b7e1d04c.pt"},
		"a computed name":            {hidden: "out/teacher2.pt", source: "load(f'out/{start}2.pt'); start = 'teacher'", written: "out/student.pt", want: "out/teacher2.pt"},
		"a named epoch":              {hidden: "out/e10.pt", source: "load('out/e10.pt')", written: "out/e1.pt"},
		"a named stage":              {hidden: "out/s1.pt out/s2.pt", source: "load('out/s1.pt'); save('out/s2.pt')", written: "out/s2.pt", want: "out/s1.pt"},
		"no model":                   {hidden: "out/m.pt", written: "out/log.txt", want: "out/m.pt"},
		"a name that the source has": {hidden: "out/base.pt out/m.pt", source: "load('out/base.pt')", written: "out/m.pt", want: "out/base.pt"},
	} {
		p := newProject(t, c.hidden, c.source, "")
		paths := func(names string) (files []string) {
			for _, name := range strings.Fields(names) {
				files = append(files, p.absolutePath(name))
			}
			return files
		}
		hidden := paths(c.hidden)
		p.Outputs, p.task.OutputsGuess = sweeps.Outputs{"out"}, p.name(hidden[len(hidden)-1])
		if got := p.PossibleInput(hidden, paths(c.written), sweeps.Params{"optimizer": "sgd"}); got != strings.Join(paths(c.want), "") {
			t.Errorf("%s: the possible input is %q, want %q", name, got, c.want)
		}
	}
}

func TestNoEntryIsNarrowedToANameThatMayVary(t *testing.T) {
	t.Parallel()
	p := newProject(t, "out/base.pt", "save('out/last.pt'); save(f'out/epoch{e}.pt'); save('out/step' + str(n) + '.pt'); words = ['sgd', 'misty', 'sun']", "")
	p.Outputs = sweeps.Outputs{"out"}
	for name, want := range map[string]string{
		"out/last.pt": `["out/last.pt"]`, "out/epoch3.pt": `["out/epoch[0-9]*.pt"]`, "out/step3.pt": `["out/step[0-9]*.pt"]`, "other/b7e1d04c.pt": `"other"`,
		"out/b7e1d04c.pt": "move it", "out/sgd.pt": "move it", "out/misty-sun-3.pt": "move it", "out/misty-3.pt": "move it", "out/misty-sun-3/last.pt": "move it",
	} {
		if got := p.RemedyForInput(p.absolutePath("out/base.pt"), []string{p.absolutePath(name)}); !strings.Contains(got, want) {
			t.Errorf("%s: %s, want %s", name, got, want)
		}
	}
}

func TestACreatedDatasetDirectoryIsNeitherMovedNorAnInput(t *testing.T) {
	t.Parallel()
	outside := newProject(t, "batch", "", "").Dir
	p := newProject(t, "", "os.makedirs(args.root)", "--root "+outside)
	if got := p.Propose(nil); got.Outside != nil || got.Entries != nil || slices.Contains(p.Inputs, outside) {
		t.Errorf("the proposal is %+v, and the inputs are %v", got, p.Inputs)
	}
}

func TestAFetchedModelIsNoEvidenceUntilItIsOverwritten(t *testing.T) {
	t.Parallel()
	p := newProject(t, "own/m.pt winner/ckpt/m.pt", savesSomewhere, "")
	MarkFetched(p.absolutePath("winner"))
	if got := p.Propose(nil).Guess; got != "own/m.pt" {
		t.Errorf("the guess is %q", got)
	}
	named := Open(p.Dir, p.Root, &sweeps.Task{Command: strings.Fields("python train.py --output_dir winner/ckpt")})
	if got := named.Propose(nil).Guess; got != "winner/ckpt/m.pt" {
		t.Errorf("with an output option, the guess is %q", got)
	}
	if err := os.WriteFile(p.absolutePath("winner/ckpt/m.pt"), []byte("new"), 0o644); err != nil {
		t.Fatal(err)
	}
	if got := p.Propose(nil).Guess; got != "winner/ckpt/m.pt" {
		t.Errorf("after a run of the user, the guess is %q", got)
	}
}

func TestNoRemedyHidesFilesFromASearch(t *testing.T) {
	t.Parallel()
	p := newProject(t, "out/m.pt", savesSomewhere, "")
	for _, hides := range []bool{false, true} {
		p.HidesFromSearch = func(sweeps.Outputs) bool { return hides }
		if remedy := p.Remedy(filepath.Join(p.Dir, "out", "m.pt")); strings.Contains(remedy, "outputs:") == hides {
			t.Errorf("if a view hides files is %t, the remedy is: %s", hides, remedy)
		}
	}
}
