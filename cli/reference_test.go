package cli

import (
	"cmp"
	"encoding/json"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"swath/cli/config"
	"swath/internal/testutil"
	"swath/sweeps"
	"swath/sweeps/spec"
	"swath/trainer/builtin"
	"swath/trainer/protocol"
)

// TestReference generates the pages of docs/reference from the code, and fails if one is stale. `make docs` rewrites them.
// The pages must be the same on every machine.
func TestReference(t *testing.T) {
	for _, c := range []struct {
		file, title, source string
		write               func(*page)
	}{
		{"commands", "Commands", "the help texts in cli/", (*page).commands},
		{"sweep-file", "Sweep file", "sweeps/spec/schema.go", (*page).sweepFile},
		{"configuration", "Configuration", "the settings and flags in cli/", (*page).configuration},
		{"environment", "Environment variables", "the comments that cli/reference_test.go names", (*page).environment},
		{"scripting", "Scripts and coding agents", "cli/topics/scripting.txt", (*page).scripting},
		{"exit-codes", "Exit codes", "cli/app/exit.go", (*page).exitCodes},
		{"warnings", "Warnings", "sweeps/warningkind.go", (*page).warnings},
		{"changes", "Changes of a project", "sweeps/changetable.go", (*page).changes},
		{"python", "Python API", "the docstrings in python/swath/", (*page).python},
		{"trainers", "Built-in trainers", "the parameters and metrics in trainer/", (*page).trainers},
		{"trainer-protocol", "Trainer protocol", "trainer/protocol/doc.go", (*page).trainerProtocol},
	} {
		t.Run(c.file, func(t *testing.T) {
			p := &page{t: t, describedAt: map[string]string{}}
			p.add("<!-- Generated from " + c.source + ". Do not edit: run `make docs`. -->")
			p.add("# " + c.title)
			c.write(p)
			testutil.Golden(t, "../docs/reference/"+c.file+".md", strings.Join(p.blocks, "\n\n")+"\n")
		})
	}
}

// page is a Markdown page under construction.
type page struct {
	t      *testing.T
	blocks []string
	// describedAt maps the row of a flag, a key or a parameter to a link to the place that describes it, so that each description stands once.
	describedAt map[string]string
}

func (p *page) add(block string) { p.blocks = append(p.blocks, block) }

func (p *page) fence(language, text string) { p.add("```" + language + "\n" + text + "\n```") }

// table adds a table, unless it has no rows.
func (p *page) table(rows [][]string, head ...string) {
	if len(rows) == 0 {
		return
	}
	lines := []string{"| " + strings.Join(head, " | ") + " |", strings.Repeat("|---", len(head)) + "|"}
	for _, row := range rows {
		lines = append(lines, "| "+strings.NewReplacer("|", `\|`, "\n", " ", "\x00", " | ").Replace(strings.Join(row, "\x00"))+" |")
	}
	p.add(strings.Join(lines, "\n"))
}

// read returns a file of the repository.
func (p *page) read(file string) string {
	b, err := os.ReadFile(filepath.Join("..", file))
	if err != nil {
		p.t.Fatal(err)
	}
	return string(b)
}

func code(text string) string {
	if text == "" {
		return ""
	}
	return "`" + text + "`"
}

var markup = regexp.MustCompile("`[^`]*`|\\B--[a-z][a-z0-9-]*|[*<]")

// plain escapes text that was written for a terminal, and formats its flags as code.
func plain(text string) string {
	return markup.ReplaceAllStringFunc(text, func(m string) string {
		switch m[0] {
		case '-':
			return code(m)
		case '*':
			return `\*`
		case '<':
			return "&lt;"
		}
		return m
	})
}

func dedent(text, indent string) string {
	return strings.ReplaceAll(strings.TrimPrefix(text, indent), "\n"+indent, "\n")
}

func fullRoot() *cobra.Command {
	root := newInvocation(nil, io.Discard, io.Discard).rootCommand()
	root.InitDefaultHelpCmd()
	root.InitDefaultCompletionCmd()
	return root
}

func (p *page) commands() {
	root := fullRoot()
	p.add("`swath COMMAND --help` describes a command with all its flags. See also [Configuration](configuration.md) and [Exit codes](exit-codes.md).")
	p.add("- Specify a trial as `SWEEP/INDEX`, by its ID or a prefix of it, or in most commands as `SWEEP/best`.\n" +
		"- The path of a sweep file means its latest sweep, as in `sweep.yaml`, `sweep.yaml/3` and `sweep.yaml/best`. Only `rm` needs the name.\n" +
		"- The sweep name is optional for read-only commands such as `results`, `status` and `plot`. They default to the latest sweep of the\n" +
		"  current directory, on this machine or on the coordinator of the last `swath login`, and print its name.\n" +
		"- A file or a directory selects your own latest sweep, or else another user's. A name means the same sweep in every directory.\n" +
		"  A note tells you if you may have meant another sweep.\n" +
		"- `ls`, `pause`, `resume`, `cancel`, `clean` and `rm` accept several names, patterns such as `'vit-*'`, and `--by USER`.\n" +
		"  In a change, a researcher's patterns match only their own sweeps.\n" +
		"- Results go to standard output, and everything else to standard error. Every command that prints results, except `logs` and\n" +
		"  `library show`, accepts [`--json`](scripting.md). It prints one object, or one line for each item, unless the command's table says otherwise.\n" +
		"- If no coordinator is running, commands read and change the swath home directory directly. `extend`, `rerun` and `resume` then run the\n" +
		"  trials themselves, as `run` does. Their flags for slots, resources, disk and the dashboard apply only then.")
	var index [][]string
	for _, group := range root.Groups() {
		var links []string
		for _, cmd := range root.Commands() {
			if cmd.GroupID == group.ID && !cmd.Hidden {
				links = append(links, fmt.Sprintf("[%s](#swath-%[1]s)", cmd.Name()))
			}
		}
		index = append(index, []string{group.ID, strings.Join(links, ", ")})
	}
	p.table(index, "Group", "Commands")
	p.add("## Global flags")
	p.flags(root, []flagGroup{{flags: root.PersistentFlags()}})
	for _, section := range p.settingSections() {
		for _, f := range section.flags {
			if !slices.Contains(commonFlags, f.Name) { // most users need those, so they are described here too
				name, description := flagRow(section.cmd, f)
				p.describedAt[name+description] = "see [Configuration](configuration.md#settings)"
			}
		}
	}
	for _, group := range root.Groups() {
		p.add("## " + group.ID)
		for _, cmd := range root.Commands() {
			if cmd.GroupID == group.ID {
				p.command(cmd)
			}
		}
	}
}

var indentedLines = regexp.MustCompile(`(?m)(^[ \t].*\n?)+|(^[^ \t\n].*\n?)+`)

// sharedSentences matches the sentences that many help texts share, and that the top of the page has once.
var sharedSentences = regexp.MustCompile(strings.ReplaceAll(strings.Join([]string{
	`(?m)^SWEEP may be the path of a sweep file\.( It defaults to the latest sweep [^.]*\.)?$`,
	`TRIAL is SWEEP/INDEX, SWEEP/best, a trial ID or a prefix of one\.( \b)?`,
	`If no coordinator is running, this process runs [^.]*\. The flags for slots[^.]*\.`,
}, "|"), " ", `\s`))

func (p *page) command(cmd *cobra.Command) {
	if cmd.Hidden {
		return
	}
	p.add("### " + cmd.CommandPath())
	if cmd.Name() == "completion" {
		p.completion(cmd)
		return
	}
	p.fence("text", strings.TrimSpace(cmd.UseLine()+"\n"+varyUseLine(cmd)))
	if len(cmd.Aliases) > 0 {
		p.add("Aliases: " + code(strings.Join(cmd.Aliases, "`, `")))
	}
	description := cmp.Or(cmd.Long, cmd.Short+".") // the long one begins with what the short one says
	for _, block := range indentedLines.FindAllString(sharedSentences.ReplaceAllString(description, ""), -1) {
		if block = strings.TrimRight(block, " \n"); block[0] == ' ' || block[0] == '\t' {
			p.fence("text", dedent(dedent(block, "\t"), "  "))
		} else {
			p.add(plain(block))
		}
	}
	p.flags(cmd, flagGroups(cmd))
	if examples := ownExamples(cmd); examples != nil {
		p.add("Examples:")
		p.fence("text", strings.Join(examples, "\n"))
	}
	for _, sub := range cmd.Commands() {
		p.command(sub)
	}
}

// ownExamples returns the examples of a command, except for those of its subcommands, which have their own sections.
// It returns none if the only one has no flag, and so adds nothing to the usage line.
func ownExamples(cmd *cobra.Command) (examples []string) {
	if !strings.Contains(cmd.Example, "\n") && !strings.Contains(cmd.Example, " -") && !strings.Contains(cmd.Example, ">") {
		return nil
	}
	for line := range strings.SplitSeq(dedent(cmd.Example, "  "), "\n") {
		if !slices.ContainsFunc(cmd.Commands(), func(sub *cobra.Command) bool { return strings.HasPrefix(line, sub.CommandPath()) }) {
			examples = append(examples, line)
		}
	}
	return examples
}

// completion replaces cobra's help texts, which are nearly the same for each shell.
func (p *page) completion(cmd *cobra.Command) {
	var shells []string
	for _, sub := range cmd.Commands() {
		shells = append(shells, sub.Name())
	}
	p.fence("text", cmd.CommandPath()+" "+strings.Join(shells, "|")+" [--no-descriptions]")
	p.add("Print a script with which your shell completes swath's commands. `--no-descriptions` omits the descriptions of the completions.\n" +
		"`swath completion SHELL --help` explains how to install the script. In bash, `source <(swath completion bash)` loads it for one session.")
}

func (p *page) scripting() {
	p.add("`swath help scripting` prints this page.")
	t, _ := findTopic("scripting")
	for _, block := range indentedLines.FindAllString(t.text(), -1) {
		switch block = strings.TrimRight(block, "\n"); {
		case block[0] != ' ':
			p.add(stepNumber.ReplaceAllString(plain(block), "**$1.** ")) // a code block would restart a numbered list
		case strings.Contains(block, "swath "):
			p.fence("sh slow", dedent(block, "  "))
		case strings.HasPrefix(block, "  {"):
			p.fence("json", dedent(block, "  "))
		default:
			p.fence("yaml", dedent(block, "  "))
		}
	}
}

var stepNumber = regexp.MustCompile(`^(\d)\. `)

// plainJSON matches the descriptions of --json that say no more than the top of the page.
var plainJSON = regexp.MustCompile(`^print (JSON, one object|(a|one) JSON object|one line of JSON|JSON, one line per (\w+|.* or worker)|` +
	`each [a-z ]+ as a line of JSON|(the address|the path of the report|what was \w+) as a JSON object)$`)

// flags adds one table for all groups, with links for the flags that are described elsewhere.
func (p *page) flags(cmd *cobra.Command, groups []flagGroup) {
	var rows [][]string
	repeated := map[string][]string{} // names of flags, by the link to their description
	for _, g := range groups {
		g.flags.VisitAll(func(f *pflag.Flag) {
			if f.Name == "json" && plainJSON.MatchString(f.Usage) {
				return
			}
			name, description := flagRow(cmd, f)
			if link, ok := p.describedAt[name+description]; ok {
				repeated[link] = append(repeated[link], code("--"+f.Name))
				return
			}
			if len(description) >= minLinkedLength {
				p.describedAt[name+description] = fmt.Sprintf("as in [%s](#%s)", code(cmd.CommandPath()), strings.ReplaceAll(cmd.CommandPath(), " ", "-"))
			}
			rows = append(rows, []string{name, description})
		})
	}
	for _, link := range slices.Sorted(maps.Keys(repeated)) {
		rows = append(rows, []string{strings.Join(repeated[link], ", "), link})
	}
	p.table(rows, "Flag", "Description")
}

// minLinkedLength is the length from which a repeated description becomes a link. A shorter one is quicker to read.
const minLinkedLength = 35

func flagRow(cmd *cobra.Command, f *pflag.Flag) (name, description string) {
	value, usage := pflag.UnquoteUsage(f)
	name = code(strings.TrimSpace("--" + f.Name + " " + value))
	if f.Shorthand != "" {
		name = code("-"+f.Shorthand) + ", " + name
	}
	return name, plain(usage) + defaultOf(cmd, f)
}

// defaultOf returns the end of a flag's description. As in the help, a zero value is not shown.
func defaultOf(cmd *cobra.Command, f *pflag.Flag) string {
	switch {
	// The defaults of --slots depend on the machine, except for launched workers and simulated agents.
	case f.Name == "slots" && cmd.CommandPath() == "swath bench dispatch":
		return " (default two per CPU core)"
	case f.Name == "slots" && cmd.Parent() == cmd.Root() && cmd.Name() != "launch":
		return fmt.Sprintf(" (default one per CPU core, at most %d)", config.SlotsForCPUs(1<<20))
	case slices.Contains([]string{"", "0", "0s", "false", "[]"}, f.DefValue):
		return ""
	}
	return " (default " + code(f.DefValue) + ")"
}

func (p *page) configuration() {
	p.add("Each setting can be a flag or a key in the config file. All except these can also be an environment variable: " +
		code(strings.Join(config.KeysWithoutEnv, "`, `")) +
		".\nFlags override the environment, and the environment overrides the file.")
	p.add("## Config file")
	p.add("swath reads `swath.yaml` in the working directory if it exists, or the file given with `--config FILE`. The keys are the names of\n" +
		"the flags. An unknown key is an error.")
	p.fence("yml", "slots: 2\ncheckpoint-quota: 20GiB\nlabel: {zone: lab}")
	p.add("A setting of type list has `NAME=VALUE` items. Repeat the flag, write a list or a mapping in the file, or separate the items with\n" +
		"spaces in the environment variable.")
	p.add("## Settings")
	p.add("A setting applies to every command that has its flag.")
	for _, section := range p.settingSections() {
		var rows [][]string
		for _, f := range section.flags {
			kind := strings.NewReplacer("stringArray", "list", "int", "integer", "bool", "boolean").Replace(f.Value.Type())
			_, usage := pflag.UnquoteUsage(f)
			variable := variableOf(f.Name)
			// The help names some variables, which have a column of their own here.
			usage = strings.NewReplacer(" ("+variable+")", "", "("+variable+"; ", "(").Replace(usage)
			rows = append(rows, []string{code(f.Name), code(variable), kind, plain(usage) + defaultOf(section.cmd, f)})
		}
		p.add("### " + section.title)
		if section.cmd.HasParent() {
			p.add(fmt.Sprintf("These are flags of [`swath %s`](commands.md#swath-%[1]s).", section.cmd.Name()))
		}
		p.table(rows, "Key", "Environment variable", "Type", "Description")
	}
}

// settingSection is a command, with the settings that no earlier section has.
type settingSection struct {
	title string
	cmd   *cobra.Command
	flags []*pflag.Flag
}

func (p *page) settingSections() (sections []settingSection) {
	root := fullRoot()
	seen := map[string]bool{}
	for _, names := range [][2]string{{"All commands", ""}, {"Workers", "worker"}, {"Coordinator", "coordinator"}, {"Local runs", "run"}} {
		cmd, _, err := root.Find(strings.Fields(names[1]))
		if err != nil {
			p.t.Fatal(err)
		}
		section := settingSection{title: names[0], cmd: cmd}
		for _, key := range config.Keys {
			if f := cmd.LocalFlags().Lookup(key); f != nil && !seen[key] {
				seen[key] = true
				section.flags = append(section.flags, f)
			}
		}
		sections = append(sections, section)
	}
	if len(seen) != len(config.Keys) {
		p.t.Errorf("only these settings were found as flags: %v", seen)
	}
	return sections
}

func variableOf(key string) string {
	if slices.Contains(config.KeysWithoutEnv, key) {
		return ""
	}
	return config.EnvName(key)
}

func (p *page) environment() {
	p.add("## Settings")
	p.add("Most flags of workers and coordinators have a variable, so `SWATH_LOG_QUOTA` sets `--log-quota`.\n" +
		"[Configuration](configuration.md#settings) lists them all.")
	p.section("cli/config/doc.go", "Other variables")
	p.add("## Trial environment")
	p.add("The [trainer protocol](trainer-protocol.md#trial-environment) lists the variables that every trial gets.")
	p.section("worker/multinode.go", "Multi-node trials")
	p.section("coordinator/notify/channel.go", "Notification commands")
}

func (p *page) exitCodes() {
	var rows [][]string
	for _, m := range regexp.MustCompile(`(?m)^\tExit\w+ += (\d+) *(?:// )?(.*)$`).FindAllStringSubmatch(p.read("cli/app/exit.go"), -1) {
		rows = append(rows, m[1:])
	}
	p.add("## swath exit codes")
	p.table(rows, "Code", "Meaning")
	p.add("The exit codes of a training script are part of the [trainer protocol](trainer-protocol.md#trainer-exit-codes).")
}

func (p *page) trainerProtocol() {
	const file = "trainer/protocol/doc.go"
	for _, m := range regexp.MustCompile(`(?m)^// # (.+)$`).FindAllStringSubmatch(p.read(file), -1) {
		if m[1] != "Implementation notes" {
			p.section(file, m[1])
		}
	}
}

// section adds the text under a heading of a Go comment. An indented block of two aligned columns becomes a table.
func (p *page) section(file, heading string) {
	parsed, err := parser.ParseFile(token.NewFileSet(), file, p.read(file), parser.ParseComments)
	if err != nil {
		p.t.Fatal(err)
	}
	marker := "\n# " + heading + "\n\n"
	i := slices.IndexFunc(parsed.Comments, func(c *ast.CommentGroup) bool { return strings.Contains(c.Text(), marker) })
	if i < 0 {
		p.t.Fatalf("no comment in %s has the heading %q", file, heading)
	}
	_, text, _ := strings.Cut(parsed.Comments[i].Text(), marker)
	text, _, _ = strings.Cut(text, "\n# ")
	text = strings.ReplaceAll(text, "[MaxLine]", fmt.Sprint(protocol.MaxLine))
	p.add("## " + heading)
	for block := range strings.SplitSeq(strings.TrimSpace(text), "\n\n") {
		var rows [][]string
		for _, m := range columns.FindAllStringSubmatch(block, -1) {
			rows = append(rows, []string{code(m[1]), strings.Join(strings.Fields(m[2]), " ")})
		}
		switch {
		case rows != nil && rows[0][0] == "`0`":
			p.table(rows, "Code", "Meaning")
		case rows != nil:
			p.table(rows, "Name", "Meaning")
		case block[0] == '\t':
			p.fence("text", dedent(block, "\t"))
		default:
			p.add(dedent(block, "  "))
		}
	}
}

// columns matches a row of a table in a comment, with its continuation lines.
var columns = regexp.MustCompile(`(?m)^\t(\S.*?)  +(.*(?:\n\t .*)*)`)

// jsonSchema is the part of JSON Schema that [spec.Schema] uses.
type jsonSchema struct {
	Description             string
	Type                    any // a name or a list of names
	Enum                    []any
	Ref                     string `json:"$ref"`
	Items                   *jsonSchema
	AnyOf, AllOf            []*jsonSchema
	Properties, Definitions map[string]*jsonSchema
	Required                []string
}

// kind describes the type in words.
func (s *jsonSchema) kind() string {
	var kinds []string
	for _, way := range slices.Concat(s.AnyOf, s.AllOf) {
		kinds = append(kinds, way.kind())
	}
	for _, value := range s.Enum {
		if name, ok := value.(string); ok {
			kinds = append(kinds, code(name))
		}
	}
	switch name := fmt.Sprint(s.Type); {
	case slices.Contains(s.Enum, any(true)):
		return "boolean"
	case len(s.Enum) > 4: // the description explains them
		return "string"
	case kinds != nil:
		return strings.Join(kinds, " or ")
	case s.Ref != "" || name == "object":
		return "mapping"
	case s.Items != nil && s.Items.AnyOf != nil:
		return "list of (" + s.Items.kind() + ")"
	case s.Items != nil:
		return "list of " + s.Items.kind()
	case name == "array":
		return "list"
	case name == "[string number]":
		return "string or number"
	case name[0] == '[': // YAML may read a string as another scalar
		return "string"
	case s.Type == nil:
		return "any"
	default:
		return name
	}
}

// nested returns a row for each key of the mappings that the schema allows.
func (s *jsonSchema) nested() (rows [][]string) {
	for _, name := range slices.Sorted(maps.Keys(s.Properties)) {
		key := s.Properties[name]
		if slices.Contains(s.Required, name) {
			rows = slices.Insert(rows, 0, []string{code(name), key.kind(), "Required. " + key.Description})
		} else {
			rows = append(rows, []string{code(name), key.kind(), key.Description})
		}
	}
	for _, way := range append(slices.Clone(s.AnyOf), s.Items) {
		if way != nil {
			rows = append(rows, way.nested()...)
		}
	}
	return rows
}

func (p *page) sweepFile() {
	var file jsonSchema
	if err := json.Unmarshal(spec.Schema(), &file); err != nil {
		p.t.Fatal(err)
	}
	intro, rules, _ := strings.Cut(file.Description, "\n\n")
	p.add(intro)
	p.add("For completion in an editor, see [`swath schema`](commands.md#swath-schema).")
	maps.DeleteFunc(file.Properties, func(_ string, key *jsonSchema) bool { return key.kind() == "any" }) // ignored keys of W&B
	var links []string
	for _, name := range slices.Sorted(maps.Keys(file.Properties)) {
		links = append(links, fmt.Sprintf("[`%s`](#%[1]s)", name))
	}
	p.add("## Keys")
	p.add(strings.Join(links, ",\n"))
	p.keys(file.Properties, "")
	p.add("## Parameter keys")
	p.add("These are the keys of one entry of [`parameters`](#parameters), whose name is `NAME` here.")
	p.keys(file.Definitions["parameter"].Properties, "NAME.")
	p.add("## Unknown keys and YAML values")
	p.add(rules)
}

func (p *page) keys(keys map[string]*jsonSchema, prefix string) {
	for _, name := range slices.Sorted(maps.Keys(keys)) {
		key := keys[name]
		about, example, hasExample := strings.Cut(key.Description, "\n\nExample: ")
		p.add("### " + code(prefix+name))
		p.add("Type: " + key.kind())
		p.add(about)
		rows := key.nested()
		for _, row := range rows {
			if link, ok := p.describedAt[row[0]+row[2]]; ok {
				row[2] = link
			} else if len(row[2]) >= minLinkedLength {
				p.describedAt[row[0]+row[2]] = fmt.Sprintf("As in [`%s`](#%[1]s).", name)
			}
		}
		p.table(rows, "Key", "Type", "Description")
		if hasExample {
			p.add("Example: " + example)
		}
	}
}

var (
	overload = regexp.MustCompile(`(?s)@overload\n.*?: \.\.\.\n`)
	// definition matches the indent, @property, name, signature and docstring of a function or class that ruff has formatted.
	definition = regexp.MustCompile(`(?ms)^( *)(@property\n *)?(?:def|class) (\w+)(.*?):\n(?: +"""(.*?)""")?`)
	selfArg    = regexp.MustCompile(`\bself(, )?`)
	// argumentsOfRun matches the keyword arguments that submit shares with run.
	argumentsOfRun = regexp.MustCompile(`(?s)    trials: .*    directions: [^\n]*\n`)
	// literalBlock matches an example in a docstring.
	literalBlock = regexp.MustCompile(`::\n\n((?:    .*\n+)*    .*)`)
)

// python reads the source instead of importing it, so that the test needs no Python.
func (p *page) python() {
	index := p.read("python/swath/__init__.py")
	p.docstring(strings.Split(index, `"""`)[1])
	for _, section := range []struct {
		title string
		files []string
	}{
		{"Running sweeps", []string{"_space", "_sweep", "_figure"}},
		{"Optuna studies", []string{"_optimize"}},
		{"Querying results", []string{"_results"}},
		{"In a training script", []string{"_trainer"}},
		{"Errors", []string{"_program"}},
	} {
		p.add("## " + section.title)
		for _, file := range section.files {
			class := "" // the public class whose methods follow
			for _, m := range definition.FindAllStringSubmatch(overload.ReplaceAllString(p.read("python/swath/"+file+".py"), ""), -1) {
				indent, property, name, signature, doc := m[1], m[2] != "", m[3], m[4], m[5]
				exported, isClass := `    "`+name+`",`+"\n", strings.HasPrefix(m[0], "class ")
				if indent == "" {
					class = ""
				}
				switch {
				case isClass && name[0] != '_': // including classes that are only returned
					class = name
					p.add("### " + code(name))
				case indent == "" && strings.Contains(index, exported):
					p.add("### " + code("swath."+name))
					if name == "submit" { // its docstring refers to run for the other arguments
						signature = argumentsOfRun.ReplaceAllString(signature, "    ...,\n")
					}
					p.fence("py", "swath."+name+signature)
				case class != "" && name[0] != '_':
					p.add("#### " + code(class+"."+name))
					if signature = selfArg.ReplaceAllString(dedent(signature, indent), ""); property {
						signature = strings.Replace(signature, "() ->", ":", 1)
					}
					p.fence("py", class+"."+name+signature)
				default:
					continue
				}
				if indent == "" {
					index = strings.Replace(index, exported, "", 1)
				}
				p.docstring(dedent(doc, indent+"    "))
			}
		}
	}
	if _, rest, _ := strings.Cut(index, "__all__ = [\n"); !strings.HasPrefix(rest, "]") {
		p.t.Errorf("some exported names are in no file that this test reads: %s", rest)
	}
}

func (p *page) docstring(text string) {
	p.add(literalBlock.ReplaceAllStringFunc(strings.TrimSpace(text), func(m string) string {
		return ":\n\n```py\n" + dedent(strings.TrimPrefix(m, "::\n\n"), "    ") + "\n```"
	}))
}

func (p *page) trainers() {
	p.add("Select a built-in trainer with the sweep file's [`trainer`](sweep-file.md#trainer) key. `swath trainer NAME` prints its parameters\n" +
		"and metrics. By default, it [trains on a GPU](../how-it-works/built-in-trainers.md#training-on-a-gpu) if the worker has one.")
	for _, name := range builtin.Names() {
		tr, _ := builtin.Lookup(name)
		var params, metrics [][]string
		var adjustable []string
		for _, param := range tr.Params {
			kind := strings.NewReplacer("int", "integer", "float64", "number", "bool", "boolean").Replace(fmt.Sprintf("%T", param.Default))
			if param.Choices != nil {
				kind = code(strings.Join(param.Choices, "`, `"))
			}
			description := plain(param.Help)
			if link, ok := p.describedAt[description]; ok {
				description = link
			} else if len(description) >= 2*minLinkedLength {
				p.describedAt[description] = fmt.Sprintf("as for [%s](#%[1]s-parameters)", name)
			}
			params = append(params, []string{code(param.Name), kind, code(fmt.Sprint(param.Default)), description})
			if param.Adjustable {
				adjustable = append(adjustable, code(param.Name))
			}
		}
		for _, metric := range tr.Metrics {
			metrics = append(metrics, []string{code(metric.Name), plain(metric.Help)})
		}
		p.add("## " + name)
		p.add(strings.ToUpper(tr.Summary[:1]) + tr.Summary[1:] + ".")
		p.add("### " + name + " parameters")
		p.table(params, "Parameter", "Type", "Default", "Description")
		p.add("`method: pbt` can change these parameters during training: " + strings.Join(adjustable, ", ") + ".")
		p.add("### " + name + " metrics")
		p.table(metrics, "Metric", "Description")
	}
}

func (p *page) changes() {
	p.add("This table says what swath does if your project has changed since the trials of a sweep ran, and you add trials to their results. To start anew means " +
		"that `swath run` starts a new sweep, and that `reuse` trains the configuration again. [Change tracking](../how-it-works/change-tracking.md) " +
		"says how each change is found, and when the winner is withheld.")
	head := []string{"What has changed"}
	for _, action := range sweeps.Actions {
		head = append(head, string(action))
	}
	var rows [][]string
	for _, r := range sweeps.ChangeTable {
		row := []string{string(r.Kind)}
		for _, verdict := range r.Verdicts {
			row = append(row, string(verdict))
		}
		rows = append(rows, row)
	}
	p.table(rows, head...)
}

func (p *page) warnings() {
	p.add("Each warning about a sweep has a kind, which is stable, and is the key `kind` in JSON. Its level says where it is shown:")
	p.add("| Level | Shown by |\n|---|---|\n| note | `swath status` and the dashboard |\n" +
		"| warning | also `swath run`, `swath watch`, and `warnings` in their JSON |\n" +
		"| results | also every output that ranks trials: queries, figures, exports, reports, notifications and Python |")
	p.add("A warning without a remedy disappears with its cause. `rerun` clears a warning once each of its trials has been trained again from the beginning.")
	table := "| Kind | Level | Cleared by | Meaning |\n|---|---|---|---|"
	for _, kind := range sweeps.WarningKinds() {
		var remedies []string
		for i, name := range []string{"a retry", "`rerun`", "`reread`"} {
			if kind.Info().ClearedBy&(1<<i) != 0 {
				remedies = append(remedies, name)
			}
		}
		table += fmt.Sprintf("\n| `%s` | %s | %s | %s |", kind, kind.Level(), strings.Join(remedies, ", "), kind.Info().Description)
	}
	p.add(table)
}
