package cli

import (
	"embed"
	"slices"
)

//go:embed topics/*.txt
var topicFiles embed.FS

// topic is a page of `swath help` that is not about one command. Its text is in topics/NAME.txt, in the format of a command's
// description: paragraphs are wrapped, and indented lines are printed unchanged.
type topic struct {
	name, summary string
	aliases       []string
}

var topics = []topic{
	{"sweep-file", "Write a sweep file", []string{"yaml"}},
	{"early-stopping", "Prune trials that fall behind", []string{"pruning", "pruner", "early_terminate"}},
	{"filters", "Select and sort trials with expressions", []string{"where", "expressions"}},
	{"scripting", "Use swath from scripts and coding agents", []string{"json", "scripts", "agents"}},
	{"environment", "Global flags, environment variables and the config file", []string{"config", "env"}},
	{"exit-codes", "The exit codes of swath", nil},
}

func findTopic(name string) (topic, bool) {
	for _, t := range topics {
		if t.name == name || slices.Contains(t.aliases, name) {
			return t, true
		}
	}
	return topic{}, false
}

func topicNames() (names []string) {
	for _, t := range topics {
		names = append(names, t.name)
	}
	return names
}

func (t topic) text() string {
	text, _ := topicFiles.ReadFile("topics/" + t.name + ".txt") // a test checks that every topic has a file
	return string(text)
}
