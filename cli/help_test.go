package cli

import (
	"bytes"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"swath/cli/app"
	"swath/cli/console"
	"swath/sweeps/spec"
)

// help returns what `swath help ARGS` prints on a terminal of 80 columns.
func help(t *testing.T, args ...string) string {
	t.Helper()
	var out bytes.Buffer
	a := newInvocation(strings.NewReader(""), &out, &out)
	a.Stdout = console.NewFakeTerminal(a.Stdout, 80, 24)
	if code := a.execute(t.Context(), a.rootCommand(), append([]string{"help"}, args...)); code != app.ExitOK {
		t.Errorf("swath help %s: exit code %d\n%s", strings.Join(args, " "), code, &out)
	}
	return out.String()
}

// allCommands returns the visible commands below cmd, at any depth.
func allCommands(cmd *cobra.Command) (list []*cobra.Command) {
	for _, sub := range visibleSubcommands(cmd, "") {
		list = append(append(list, sub), allCommands(sub)...)
	}
	return list
}

func pathOf(cmd *cobra.Command) []string { return strings.Fields(cmd.CommandPath())[1:] }

func TestHelpFits(t *testing.T) {
	t.Parallel()
	pages := [][]string{nil, {"all"}}
	for _, name := range topicNames() {
		pages = append(pages, []string{name})
	}
	for _, cmd := range allCommands(fullRoot()) {
		if pathOf(cmd)[0] != "completion" { // cobra's text
			pages = append(pages, pathOf(cmd))
		}
	}
	for _, args := range pages {
		example := false
		for line := range strings.Lines(help(t, args...)) {
			if line = strings.TrimSuffix(line, "\n"); line == "" || line[0] != ' ' {
				example = line == "Examples:" // an example is one line, to paste it
			}
			if len([]rune(line)) > 80 && !example {
				t.Errorf("swath help %s has a line of more than 80 columns: %s", strings.Join(args, " "), line)
			}
		}
	}
}

func TestHelpTiers(t *testing.T) {
	t.Parallel()
	overview, all := help(t), help(t, "all")
	if n := strings.Count(overview, "\n"); n > 40 {
		t.Errorf("the overview has %d lines:\n%s", n, overview)
	}
	for _, want := range []string{"\n  submit ", "\n  coordinator ", "\n  worker ", "\n  login ", "\n  results ", "swath help all"} {
		if !strings.Contains(overview, want) {
			t.Errorf("the overview lacks %q", want)
		}
	}
	described := 0
	for _, cmd := range visibleSubcommands(fullRoot(), "") {
		if row := "\n  " + cmd.Name() + " "; !strings.Contains(all, row) {
			t.Errorf("swath help all does not describe %s", cmd.Name())
		} else if strings.Contains(overview, row+" ") {
			described++
		}
	}
	if described != 15 {
		t.Errorf("the overview describes %d commands, want 15:\n%s", described, overview)
	}
	if help(t, "dashboard") != help(t, "ui") || help(t, "pruning") != help(t, "early", "stopping") {
		t.Error("an alias shows another page than the name")
	}
}

func TestHelpGroupsFlags(t *testing.T) {
	t.Parallel()
	var got []string
	for _, m := range regexp.MustCompile(`(?m)^ {2,6}(?:-\w, )?(--[a-z-]+)|^(\w+ flags):`).FindAllStringSubmatch(help(t, "run"), -1) {
		got = append(got, m[1]+m[2])
	}
	text := strings.Join(got, " ")
	if !regexp.MustCompile(`^--maximize --minimize --set --name --run-cap --listen --slots --gpus .* Resource flags --cpus .* Storage flags .* Network flags --http .* Global flags$`).MatchString(text) {
		t.Errorf("the flags of run are %s", text)
	}
	known := map[string]bool{}
	for _, cmd := range allCommands(fullRoot()) {
		for name := range strings.FieldsSeq(cmd.LocalFlags().FlagUsages()) {
			known[strings.TrimPrefix(name, "--")] = true
		}
	}
	names := slices.Clone(commonFlags)
	for _, group := range flagTopics {
		names = append(names, group.flags...)
	}
	for _, name := range names {
		if !known[name] {
			t.Errorf("no command has the grouped flag --%s", name)
		}
	}
}

// The topics repeat facts from elsewhere, which must stay true. TestScriptingGuide in test/e2e runs the scripting guide.
func TestTopics(t *testing.T) {
	t.Parallel()
	read := func(file string) string {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		return string(text)
	}
	for _, topic := range topics {
		if topic.text() == "" {
			t.Errorf("the topic %s has no file", topic.name)
		}
		for _, block := range indentedLines.FindAllString(topic.text(), -1) {
			if strings.Contains(block, "  parameters:\n") {
				if _, err := spec.Parse([]byte(dedent(block, "  ")), "sweep.yaml"); err != nil {
					t.Errorf("the sweep file in %s: %v", topic.name, err)
				}
			}
		}
		for _, m := range regexp.MustCompile("(?m)^  (swath [^#&\n]*)|`(swath [^`]*)`").FindAllStringSubmatch(topic.text(), -1) {
			if err := parseCommand(m[1] + m[2]); err != nil {
				t.Errorf("%s: %s%s: %v", topic.name, m[1], m[2], err)
			}
		}
	}
	for _, m := range regexp.MustCompile(`(?m)^\tExit\w+ += (\d+)`).FindAllStringSubmatch(read("app/exit.go"), -1) {
		if !strings.Contains(help(t, "exit-codes"), "\n  "+m[1]+" ") {
			t.Errorf("the topic exit-codes is missing %s", m[1])
		}
	}
	environment, _ := findTopic("environment")
	for _, m := range regexp.MustCompile(`(?m)^  ([A-Z_]+)  `).FindAllStringSubmatch(environment.text(), -1) {
		if !strings.Contains(read("../trainer/protocol/doc.go"), m[1]) {
			t.Errorf("the trainer protocol has no variable %s", m[1])
		}
	}
}

// parseCommand checks that a command line names a command, or a help page, and only flags that the command has.
func parseCommand(line string) error {
	line, _, _ = strings.Cut(line, " -- ")
	words := strings.Fields(regexp.MustCompile(`'[^']*'`).ReplaceAllString(line, "QUOTED"))[1:]
	root := fullRoot()
	if _, isTopic := findTopic(words[len(words)-1]); words[0] == "help" && (isTopic || words[len(words)-1] == "all") {
		return nil
	} else if words[0] == "help" && len(words) > 1 {
		words = words[1:]
	}
	cmd, rest, err := root.Find(words)
	if err != nil {
		return err
	}
	if cmd == root {
		return unknownCommandError(root, words[0])
	}
	cmd.InitDefaultHelpFlag()
	for _, word := range rest {
		name, _, _ := strings.Cut(word, "=")
		if long, is := strings.CutPrefix(name, "--"); is && cmd.Flags().Lookup(long) == nil {
			return cmd.ParseFlags([]string{name})
		}
		if len(name) == 2 && name[0] == '-' && cmd.Flags().ShorthandLookup(name[1:]) == nil {
			return cmd.ParseFlags([]string{name})
		}
	}
	return nil
}

func TestUnknownCommand(t *testing.T) {
	t.Parallel()
	for line, want := range map[string]string{
		"rnu sweep.yaml --slots 2": "error: unknown command \"rnu\"\nhint: did you mean \"run\"? See `swath help run`\n",
		"dashbord":                 "see `swath help dashboard`",
		"web":                      "see `swath help ui`",
		"scripting":                "see `swath help scripting`",
		"help scriptin":            "see `swath help scripting`",
		"xyzzy":                    "hint: `swath help all` lists the commands",
	} {
		var out bytes.Buffer
		if code := Run(t.Context(), strings.Fields(line), nil, &out, &out); code != app.ExitUsage || !strings.Contains(strings.ToLower(out.String()), strings.ToLower(want)) {
			t.Errorf("swath %s: exit code %d and %q, want %q", line, code, &out, want)
		}
	}
}
