package cli

import (
	"context"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"swath/cli/app"
	"swath/cli/config"
	"swath/cli/home"
	"swath/cli/sweepfile"
	"swath/internal/lazyregexp"
	"swath/results"
)

// completionTimeout bounds the time that a user waits after pressing the tab key.
const completionTimeout = 3 * time.Second

// registerCompletions registers completions for the arguments of all commands, by the words in their usage, and for the values of
// flags. The names come from the coordinator or the home that the command itself would ask.
func (a *invocation) registerCompletions(cmd *cobra.Command) {
	for _, sub := range cmd.Commands() {
		a.registerCompletions(sub)
	}
	if cmd.HasParent() && cmd.ValidArgsFunction == nil {
		_, args, _ := strings.Cut(cmd.Use, " ")
		cmd.ValidArgsFunction = a.argumentCompleter(args)
	}
	completeColumn := a.lastNameCompleter((*results.Fields).Names)
	for flag, complete := range map[string]cobra.CompletionFunc{
		"format":  app.CompleteWith(results.Formats()),
		"metric":  a.sweepValueCompleter(func(f *results.Fields, _ []results.Row) []string { return f.Metrics() }),
		"trial":   a.sweepValueCompleter(func(_ *results.Fields, rows []results.Row) []string { return indicesOf(rows) }),
		"where":   a.lastNameCompleter((*results.Fields).ExpressionNames),
		"agg":     a.completeAggregate,
		"columns": completeColumn, "x": completeColumn, "sort": completeColumn, "group-by": completeColumn, "pivot": completeColumn,
	} {
		if cmd.LocalNonPersistentFlags().Lookup(flag) != nil {
			_ = cmd.RegisterFlagCompletionFunc(flag, complete) // it fails for a flag that is not there
		}
	}
	if cmd.Name() == "compare" { // elsewhere, --by may name a user
		_ = cmd.RegisterFlagCompletionFunc("by", a.lastNameCompleter((*results.Fields).Params)) // the flag is there
	}
}

// argumentCompleter completes the arguments that a usage names, such as "SWEEP FILE" or "TRIAL...".
func (a *invocation) argumentCompleter(usage string) cobra.CompletionFunc {
	return func(cmd *cobra.Command, args []string, typed string) ([]cobra.Completion, cobra.ShellCompDirective) {
		words := argumentWords.FindAllString(usage, -1)
		if strings.Contains(usage, "...") {
			args = nil // each argument of a list is completed like the first
		}
		if len(args) >= len(words) {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		switch words[len(args)] {
		case "SWEEP":
			return a.fetchCompletions(cmd, a.sweepNames), cobra.ShellCompDirectiveNoFileComp
		case "TRIAL":
			if sweep, _, in := strings.Cut(typed, "/"); in {
				return a.fetchCompletions(cmd, func(ctx context.Context, cl *home.Client) (list []string) {
					_, rows := a.firstTrials(ctx, cl, sweep)
					for _, i := range indicesOf(rows) {
						list = append(list, sweep+"/"+i)
					}
					return list
				}), cobra.ShellCompDirectiveNoFileComp
			}
			return a.fetchCompletions(cmd, func(ctx context.Context, cl *home.Client) (list []string) {
				for _, name := range a.sweepNames(ctx, cl) {
					list = append(list, name+"/")
				}
				return list
			}), cobra.ShellCompDirectiveNoFileComp | cobra.ShellCompDirectiveNoSpace
		case "WORKER":
			return a.fetchCompletions(cmd, func(ctx context.Context, cl *home.Client) (list []string) {
				workers, _ := cl.Workers(ctx)
				for _, w := range workers {
					list = append(list, w.Name)
				}
				return list
			}), cobra.ShellCompDirectiveNoFileComp
		case "FILE":
			if strings.HasPrefix(typed, "@") {
				return sweepfile.LibraryNames("@"), cobra.ShellCompDirectiveNoFileComp
			}
			return []string{"yaml", "yml"}, cobra.ShellCompDirectiveFilterFileExt
		default:
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
	}
}

// argumentWords are the arguments in a usage.
var argumentWords = regexp.MustCompile(`[A-Z]+`)

// fetchCompletions asks the coordinator or home for names. Errors are dropped here: the command hits them again and reports them.
func (a *invocation) fetchCompletions(cmd *cobra.Command, ask func(context.Context, *home.Client) []string) []cobra.Completion {
	cfg, err := config.Read(cmd.Flags())
	if err != nil {
		return nil
	}
	a.Config = cfg
	a.Config.Unattended = true
	ctx, cancel := context.WithTimeout(home.WithoutRetry(cmd.Context()), completionTimeout)
	defer cancel()
	cl, err := a.Config.Connect(ctx, home.ToRead)
	if err != nil {
		return nil
	}
	defer cl.Close()
	return ask(ctx, cl)
}

func (a *invocation) sweepNames(ctx context.Context, cl *home.Client) (names []string) {
	list, _ := cl.Sweeps(ctx)
	for _, s := range list {
		names = append(names, s.Name)
	}
	return names
}

// firstTrials returns the first trials of a sweep, and their column names.
func (a *invocation) firstTrials(ctx context.Context, cl *home.Client, sweep string) (fields results.Fields, rows []results.Row) {
	_, found, err := a.query.Query(ctx, cl, sweep, results.Question{Sort: "index", Limit: 200}, "", "")
	if err != nil {
		return fields, nil
	}
	return found.Fields, found.Rows
}

// sweepValueCompleter completes a flag's value with names or indices from the sweep on the command line.
func (a *invocation) sweepValueCompleter(choose func(*results.Fields, []results.Row) []string) cobra.CompletionFunc {
	return func(cmd *cobra.Command, args []string, _ string) ([]cobra.Completion, cobra.ShellCompDirective) {
		if len(args) == 0 {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		return a.fetchCompletions(cmd, func(ctx context.Context, cl *home.Client) []string {
			fields, rows := a.firstTrials(ctx, cl, args[0])
			return choose(&fields, rows)
		}), cobra.ShellCompDirectiveNoFileComp
	}
}

// lastNameCompleter completes the last name in a list or an expression.
func (a *invocation) lastNameCompleter(names func(*results.Fields) []string) cobra.CompletionFunc {
	completeName := a.sweepValueCompleter(func(f *results.Fields, _ []results.Row) []string { return names(f) })
	return func(cmd *cobra.Command, args []string, typed string) ([]cobra.Completion, cobra.ShellCompDirective) {
		before := typed[:len(typed)-len(trailingName().FindString(typed))]
		list, directive := completeName(cmd, args, typed)
		for i, name := range list {
			list[i] = before + name
		}
		return list, directive | cobra.ShellCompDirectiveNoSpace
	}
}

// completeAggregate completes the value of --agg: first a function, then the name in its parentheses.
func (a *invocation) completeAggregate(cmd *cobra.Command, args []string, typed string) (list []cobra.Completion, directive cobra.ShellCompDirective) {
	last := typed[strings.LastIndexByte(typed, ',')+1:]
	if strings.Contains(last, "(") && !strings.Contains(last, ")") {
		list, directive = a.lastNameCompleter((*results.Fields).Names)(cmd, args, typed)
		for i := range list {
			list[i] += ")"
		}
		return list, directive
	}
	before := typed[:len(typed)-len(trailingName().FindString(typed))]
	for _, name := range results.Aggregates() {
		list = append(list, before+name+"(")
	}
	return list, cobra.ShellCompDirectiveNoFileComp | cobra.ShellCompDirectiveNoSpace
}

// trailingName is the name at the end of what was typed.
var trailingName = lazyregexp.New(`[\pL\pN_./]*$`)

func indicesOf(rows []results.Row) (list []string) {
	for _, r := range rows {
		list = append(list, strconv.FormatInt(r.Index, 10))
	}
	return list
}
