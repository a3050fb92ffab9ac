package benchcmd

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"swath/bench/search"
	"swath/cli/app"
)

// searchOptions are the flags of `swath bench search`.
type searchOptions struct {
	compare search.Options
	methods string
	rival   string
	asJSON  bool
}

func (a *commands) searchCommand() *cobra.Command {
	var opt searchOptions
	cmd := &cobra.Command{
		Use:   "search",
		Short: "Compare the regret of the search methods",
		Long: `Compare search methods on instant test problems that behave like training runs. The benchmark prints the median
regret over seeds (the gap between the best trial and the optimum) after a quarter, half and all of the trials.
The last lines show the geometric mean over all problems.

bench/search/models has recorded scikit-learn, LightGBM and XGBoost models for --models. Their regret is
relative to that of a typical random trial. The models in bench/search/models/curves have learning curves, so
asha and hyperband start with short runs, and a rival may prune. --trials 20 then means the epochs of 20 full
training runs.

Names in --methods that swath does not know are passed to the rival.`,
		Example: `  swath bench search
  swath bench search --rival 'python3 bench/search/optuna_rival.py'
  swath bench search --models bench/search/models`,
		Args: app.ExactArgs(0, "no arguments"),
		RunE: func(cmd *cobra.Command, _ []string) error { return a.runSearch(cmd.Context(), opt) },
	}
	f := cmd.Flags()
	f.IntVar(&opt.compare.Trials, "trials", 100, "trials per search")
	opt.compare.Parallel = []int{1}
	f.Var((*intListFlag)(&opt.compare.Parallel), "parallel", "concurrent trials; 1,8 runs both comparisons")
	f.IntVar(&opt.compare.Seeds, "seeds", 5, "searches per method and problem")
	f.StringVar(&opt.methods, "methods", "", "methods to compare; METHOD:2 takes two seeds (default random, tpe, bayes and the rival's)")
	f.StringVar(&opt.rival, "rival", "", "a `command` that runs another search library, to compare with")
	f.StringVar(&opt.compare.Models, "models", "", "a `directory` of recorded models to search on")
	f.StringVar(&opt.compare.Record, "record", "", "a `file` of finished searches, from which an interrupted comparison resumes")
	f.BoolVar(&opt.asJSON, "json", false, "print one line of JSON")
	return cmd
}

// runSearch compares the search methods and prints the results.
func (a *commands) runSearch(ctx context.Context, opt searchOptions) (err error) {
	if opt.compare.Trials < 4 || slices.Min(opt.compare.Parallel) < 1 || opt.compare.Seeds < 1 {
		return fmt.Errorf("--trials %d, --parallel %d, --seeds %d: must be at least 4, 1 and 1", opt.compare.Trials, opt.compare.Parallel, opt.compare.Seeds)
	}
	opt.compare.Rival = strings.Fields(opt.rival)
	if opt.methods != "" {
		if opt.compare.Methods, err = search.ParseMethods(opt.methods); err != nil {
			return err
		}
	}
	rows := []search.Row{}
	if !opt.asJSON {
		fmt.Fprintf(a.Stdout, "at once  problem          method            seeds  regret after %d, %d and %d trials\n", opt.compare.Trials/4, opt.compare.Trials/2, opt.compare.Trials)
	}
	err = search.Compare(ctx, opt.compare, func(r search.Row) {
		rows = append(rows, r)
		if !opt.asJSON {
			fmt.Fprintf(a.Stdout, "%7d  %-15s  %-16s  %5d  %.4f  %.4f  %.4f\n",
				r.Parallel, r.Problem, r.Method, r.Seeds, r.Regret[0], r.Regret[1], r.Regret[2])
		}
	})
	if err != nil {
		return err
	}
	if opt.asJSON {
		return json.NewEncoder(a.Stdout).Encode(rows)
	}
	for _, v := range search.Verdicts(rows) {
		fmt.Fprintln(a.Stdout, v)
	}
	return nil
}

// intListFlag is a flag that takes one integer or a comma-separated list of them.
type intListFlag []int

func (c *intListFlag) String() string {
	words := make([]string, len(*c))
	for i, n := range *c {
		words[i] = strconv.Itoa(n)
	}
	return strings.Join(words, ",")
}

// Set is part of pflag's interface.
func (c *intListFlag) Set(text string) error {
	var list intListFlag
	for word := range strings.SplitSeq(text, ",") {
		n, err := strconv.Atoi(strings.TrimSpace(word))
		if err != nil {
			return fmt.Errorf("%q is not an integer", word)
		}
		list = append(list, n)
	}
	*c = list
	return nil
}

// Type is part of pflag's interface.
func (c *intListFlag) Type() string { return "int" }
