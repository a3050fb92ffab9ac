package spec

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"swath/sweeps"
)

// This file translates keys of Optuna, Ray Tune, Keras, NNI and Azure ML into the line that a sweep file needs instead. The keys
// themselves have no effect: W&B ignores them, and a file must produce the same trials in both tools.

// translation is swath's spelling of another tool's key.
type translation struct {
	key  string // the key that swath uses
	hint string
}

var (
	prunerKeys = []string{"pruner", "pruning", "scheduler", "trial_scheduler", "early_stopping", "early_stop", "earlystopping",
		"early_termination", "early_termination_policy", "stopper", "assessor"}
	samplerKeys = []string{"sampler", "search_alg", "search_algorithm", "sampling_algorithm", "searcher", "algorithm", "algo", "strategy", "tuner"}
	goalKeys    = []string{"direction", "directions", "mode", "goal", "optimize_mode", "greater_is_better"}
	// objectiveKeys hold the name of the objective.
	objectiveKeys = []string{"objective", "monitor", "primary_metric", "metric_for_best_model"}

	// prunerTypes and samplerMethods map the names that [parseSamplerOrPruner] returns to swath's, where they differ.
	prunerTypes = map[string]string{
		"true": "median", "medianstop": "median", "percentile": "median", "successivehalving": "asha", "asynchyperband": "asha",
		"hyperbandforbohb": "hyperband", "patient": "plateau", "trialplateau": "plateau", "early": "plateau",
	}
	samplerMethods = map[string]Method{
		"optuna": TPE, "hyperopt": TPE, "gp": Bayes, "bayesian": Bayes, "bayesopt": Bayes, "bayesianoptimization": Bayes, "botorch": Bayes,
		"cma": CMAES, "qmc": Sobol, "latinhypercube": LatinHypercube, "nsgaii": NSGA2, "nsgaiii": NSGA2, "bruteforce": Grid,
		"populationbasedtraining": PBT, "successivehalving": ASHA,
	}
	// prunerOptions maps the options of other tools' pruners to keys of early_terminate.
	prunerOptions = map[string]string{
		"n_warmup_steps": "min_iter", "min_resource": "min_iter", "grace_period": "min_iter", "delay_evaluation": "min_iter",
		"start_step": "min_iter", "reduction_factor": "eta", "n_startup_trials": "min_trials", "min_samples_required": "min_trials",
		"lower": "value", "upper": "value", "num_results": "patience", "stopping_rounds": "patience",
	}
)

// translateForeignKey returns swath's spelling of a top-level key. ok is false if the key is not another tool's, or if its value shows that it
// belongs to the script, as in `scheduler: cosine` and `mode: train`.
func translateForeignKey(e entry, entries []entry) (t translation, ok bool) {
	switch {
	case slices.Contains(prunerKeys, e.key):
		return translatePruner(e)
	case slices.Contains(samplerKeys, e.key):
		return translateSampler(e, entries)
	case slices.Contains(goalKeys, e.key) && e.value.Kind == yaml.SequenceNode:
		return translateGoals(e, entries)
	case slices.Contains(goalKeys, e.key) && parseForeignGoal(e) != "":
		return translation{"metric", "replace it with " + suggestedMetricLine(entries)}, true
	case slices.Contains(objectiveKeys, e.key) && e.value.Kind == yaml.ScalarNode && !isNull(e.value) && valueOf(entries, "metric") == nil:
		return translation{"metric", "replace it with " + suggestedMetricLine(entries)}, true
	case e.key == "target" && slices.Contains([]string{"!!int", "!!float"}, e.value.ShortTag()): // a text may name a column of the data
		return translateTarget(e, entries), true
	case keySynonyms[e.key] == "resources" && e.value.Kind == yaml.ScalarNode:
		return translation{"resources", fmt.Sprintf("replace it with resources: {%s: %s}", e.key, formatInline(e.value))}, true
	}
	return t, false
}

// parseSamplerOrPruner reads a sampler or pruner in any of the usual forms: `median`, `MedianPruner(n_warmup_steps=5)`, `{type: median}` and
// `{_target_: optuna.pruners.MedianPruner}`. The name is in lower case, without its module, separators and a suffix such as "Pruner".
func parseSamplerOrPruner(n *yaml.Node) (name string, options map[string]string) {
	options = map[string]string{}
	name, arguments, _ := strings.Cut(n.Value, "(")
	for argument := range strings.SplitSeq(strings.TrimSuffix(arguments, ")"), ",") {
		if key, value, found := strings.Cut(argument, "="); found {
			options[strings.TrimSpace(key)] = strings.TrimSpace(value)
		}
	}
	for i := 0; n.Kind == yaml.MappingNode && i+1 < len(n.Content); i += 2 {
		switch key, value := n.Content[i].Value, resolveAlias(n.Content[i+1]); {
		case slices.Contains([]string{"type", "name", "_target_", "class", "method", "algorithm"}, key):
			name = value.Value
		case value.Kind == yaml.MappingNode: // kwargs, or NNI's classArgs
			_, nested := parseSamplerOrPruner(value)
			maps.Copy(options, nested)
		case !isNull(value):
			options[key] = formatInline(value)
		}
	}
	name = strings.ToLower(strings.NewReplacer("_", "", "-", "", " ", "").Replace(name[strings.LastIndex(name, ".")+1:]))
	for _, suffix := range []string{"pruner", "sampler", "scheduler", "search", "tuner", "stopper", "policy", "rule", "stopping"} {
		name = strings.TrimSuffix(name, suffix)
	}
	return name, options
}

// methodForSampler returns the method for a name that [parseSamplerOrPruner] returned, or "".
func methodForSampler(name string) Method {
	if slices.Contains(Methods(), Method(name)) {
		return Method(name)
	}
	return samplerMethods[name]
}

func translatePruner(e entry) (translation, bool) {
	kind, options := parseSamplerOrPruner(e.value)
	if e.value.ShortTag() == "!!int" { // early_stopping: 5 is a patience
		kind, options["patience"] = "plateau", e.value.Value
	}
	if stopKeys[kind] == nil {
		kind = cmp.Or(prunerTypes[kind], kind)
	}
	switch {
	case kind == "" && options["patience"] != "": // the callback of Keras and Lightning
		kind = "plateau"
	case methodForSampler(kind) == PBT:
		return translation{"method", "replace it with method: pbt, and set budget to the parameter for the training length, as in budget: epochs"}, true
	case slices.Contains([]string{"false", "none", "nop", "fifo"}, kind) && e.key != "scheduler":
		return translation{"early_terminate", "remove it: swath stops trials early only if the file has early_terminate"}, true
	case stopKeys[kind] == nil && e.key == "scheduler": // a learning rate schedule, or the scheduler of W&B Launch
		return translation{}, false
	case stopKeys[kind] == nil:
		return translation{"early_terminate", fmt.Sprintf("choose one of the types %s, as in early_terminate: {type: median}", strings.Join(stopTypes, ", "))}, true
	}

	values := map[string]string{}
	var dropped []string
	for _, option := range slices.Sorted(maps.Keys(options)) {
		key := cmp.Or(prunerOptions[option], option)
		value := options[option]
		switch {
		case !slices.Contains(stopKeys[kind], key):
			dropped = append(dropped, option)
		case value == "auto", value == "0" && (key == "min_iter" || key == "min_trials"): // the default comes closest
		default:
			values[key] = value
		}
	}
	if kind == "hyperband" && values["max_iter"] == "" {
		values["min_iter"] = cmp.Or(values["min_iter"], "1")
	}
	if kind == "threshold" {
		values["value"] = cmp.Or(values["value"], "VALUE")
	}
	rule := "type: " + kind
	for _, key := range stopKeys[kind] {
		if values[key] != "" {
			rule += ", " + key + ": " + values[key]
		}
	}
	hint := "replace it with early_terminate: {" + rule + "}"
	if dropped != nil {
		hint += "; hint: early_terminate has no equivalent of " + strings.Join(dropped, ", ")
	}
	return translation{"early_terminate", hint}, true
}

func translateSampler(e entry, entries []entry) (translation, bool) {
	name, options := parseSamplerOrPruner(e.value)
	method := methodForSampler(name)
	current := Method("")
	if n := valueOf(entries, "method"); n != nil {
		current = Method(n.Value)
	}
	switch {
	case method == "" && current == "":
		return translation{"method", fmt.Sprintf("choose one of the methods %s, as in method: bayes", strings.Join(methodNames(), ", "))}, true
	case method == "":
		return translation{}, false
	case method == current:
		return translation{"method", fmt.Sprintf("remove it, because the file already has method: %s", method)}, true
	case current.Promotes() && slices.Contains([]Method{Random, Bayes, TPE}, method):
		budget := flowStyleCopy(nil)
		if n := valueOf(entries, "budget"); n != nil && n.Kind == yaml.MappingNode {
			budget = flowStyleCopy(n)
		} else {
			setEntry(budget, "parameter", cmp.Or(n, parseNode("NAME")))
		}
		setEntry(budget, "sampler", parseNode(string(method)))
		return translation{"budget", "replace it with budget: " + marshalNode(budget)}, true
	}
	hint := "replace it with method: " + string(method)
	if current != "" {
		hint = "remove it, and write method: " + string(method)
	}
	if seed := options["seed"]; seed != "" {
		hint += "; hint: to keep the seed, add seed: " + seed
	}
	return translation{"method", hint}, true
}

// parseForeignGoal returns the goal that one of goalKeys specifies, or "".
func parseForeignGoal(e entry) sweeps.Goal {
	value := strings.ToLower(e.value.Value)
	if e.key == "greater_is_better" {
		value = map[string]string{"true": "max", "false": "min"}[value]
	}
	switch value {
	case "max", "maximize", "maximise":
		return sweeps.Maximize
	case "min", "minimize", "minimise":
		return sweeps.Minimize
	}
	return ""
}

// foreignGoal returns the goal that any of goalKeys among the entries specifies, or "".
func foreignGoal(entries []entry) sweeps.Goal {
	for _, e := range entries {
		if slices.Contains(goalKeys, e.key) && parseForeignGoal(e) != "" {
			return parseForeignGoal(e)
		}
	}
	return ""
}

// suggestedMetricLine returns the key metric with the name and the goal that the file's top-level keys specify in any spelling.
func suggestedMetricLine(entries []entry) string {
	metric := flowStyleCopy(nil)
	name := parseNode("NAME")
	for _, key := range append(slices.Clip(objectiveKeys), "metric") {
		switch n := valueOf(entries, key); {
		case n == nil: // the file lacks this spelling
		case n.Kind == yaml.ScalarNode:
			name = n
		case key == "metric" && mappingValue(n, "name") != nil:
			metric = flowStyleCopy(n)
			name = mappingValue(metric, "name")
		}
	}
	setEntry(metric, "name", flowStyleCopy(name))
	setEntry(metric, "goal", parseNode(string(cmp.Or(foreignGoal(entries), defaultGoal(name.Value)))))
	return "metric: " + marshalNode(metric)
}

// translateTarget moves a top-level target into the file's metric.
func translateTarget(e entry, entries []entry) translation {
	metric := valueOf(entries, "metric")
	if metric == nil || metric.Kind != yaml.MappingNode {
		return translation{"metric", "target is a key of metric"}
	}
	metric = flowStyleCopy(metric)
	setEntry(metric, "target", flowStyleCopy(e.value))
	return translation{"metric", "move it into the metric, as in metric: " + marshalNode(metric)}
}

// translateGoals translates the directions of a multi-objective study.
func translateGoals(e entry, entries []entry) (translation, bool) {
	var names []*yaml.Node
	if n := cmp.Or(valueOf(entries, "metrics"), valueOf(entries, "metric")); n != nil && n.Kind == yaml.SequenceNode {
		names = itemsOf(n)
	}
	var metrics []string
	for i, item := range itemsOf(e.value) {
		goal := parseForeignGoal(entry{value: item})
		name := "NAME"
		if goal == "" {
			return translation{}, false
		}
		if i < len(names) {
			name = formatInline(cmp.Or(mappingValue(names[i], "name"), names[i]))
		}
		metrics = append(metrics, fmt.Sprintf("{name: %s, goal: %s}", name, goal))
	}
	return translation{"metrics", "replace it with metrics: [" + strings.Join(metrics, ", ") + "]"}, metrics != nil
}
