package importer

import (
	"fmt"
	"slices"
	"strings"

	"swath/internal/lazyregexp"
	"swath/internal/suggest"
	"swath/sweeps/spec"
)

// role says what a column contains.
type role int

const (
	unknown role = iota
	ignored      // never imported
	left         // not imported, but reported, because the user may want it
	param
	metric
	best // the best value of a metric
	state
	started
	ended
	duration
	stepOf // the step of the metrics
	failure

	// The remaining roles occur only in tables that swath wrote.
	class // how a trial ended
	index
	attempts
)

// marks are the prefixes with which tools mark parameters and metrics. The first prefix that matches applies.
var marks = []struct {
	prefix string
	role   role
}{
	{"config._wandb", ignored}, {"config._swath", ignored}, {"config.wandb_version", ignored},
	{"summary._step", stepOf}, {"summary._timestamp", ended}, {"summary._runtime", duration}, {"summary._", ignored}, {"summary.graph_", ignored},
	{"params.", param}, {"params_", param}, {"config.", param}, {"config/", param}, {"data.params.", param},
	{"metrics.", metric}, {"summary.", metric}, {"values_", metric}, {"data.metrics.", metric},
	{"best.", best}, {"best_step", ignored},
	{"tags.", ignored}, {"data.", ignored}, {"system_attrs_", ignored}, {"user_attrs_", left}, {"inputs.", ignored}, {"outputs.", ignored},
	{"Unnamed: ", ignored}, {"__index_level_", ignored},
}

// common are columns that tables of several tools have besides parameters and metrics. The names are as spelled
// returns them.
var common = map[string]role{
	"": ignored, "state": state, "status": state,
	"start_time": started, "datetime_start": started, "created": started, "createdat": started, "created_at": started, "started": started,
	"end_time": ended, "datetime_complete": ended, "ended": ended,
	"duration": duration, "runtime": duration, "duration_s": duration,
	"number": ignored, "index": ignored, "run_id": ignored, "run_uuid": ignored, "run_name": ignored, "experiment_id": ignored, "artifact_uri": ignored, "lifecycle_stage": ignored,
	"user_id": ignored, "id": ignored, "name": ignored,
}

// own has the columns of single tools. Elsewhere these names may be parameters, so they apply only to tables
// that have all columns in `by`.
var own = []struct {
	by      []string
	columns map[string]role
}{
	{[]string{"name", "state", "runtime"}, ofWandb},
	{[]string{"name", "state", "created"}, ofWandb},
	{[]string{"trial", "index", "state"}, map[string]role{
		"trial": ignored, "index": index, "attempts": attempts, "worker": ignored, "class": class, "code": ignored, "reused_from": ignored, "error": failure,
	}},
	{[]string{"time_total_s"}, ofRayTune},
	{[]string{"trial_id", "training_iteration"}, ofRayTune},
	{[]string{"number", "state", "value"}, map[string]role{"value": metric}},
	{[]string{"run_id", "source_name", "status"}, map[string]role{ // the table of MLflow's page
		"source_name": ignored, "source_type": ignored, "user": ignored, "version": ignored, "models": ignored, "dataset": ignored,
	}},
}

var ofWandb = map[string]role{
	"user": ignored, "notes": ignored, "tags": ignored, "sweep": ignored, "description": ignored, "updated": ignored, "end_time": ended, "start_time": started,
	"group": ignored, "job_type": ignored, "hostname": ignored, "host": ignored, "github": ignored, "commit": ignored, "git_commit": ignored,
	"gpu_type": ignored, "gpu_count": ignored, "os": ignored, "python_version": ignored, "relative_time_(process)": ignored,
	"_runtime": ignored, "_timestamp": ended, "_step": stepOf, "_wandb": ignored, "_swath": ignored,
}

var ofRayTune = map[string]role{
	"training_iteration": stepOf, "time_total_s": duration, "timestamp": ended,
	"trial_id": ignored, "experiment_tag": ignored, "logdir": ignored, "date": ignored, "done": ignored, "pid": ignored, "hostname": ignored, "node_ip": ignored,
	"time_this_iter_s": ignored, "time_since_restore": ignored, "iterations_since_restore": ignored, "timesteps_since_restore": ignored, "warmup_time": ignored,
	"timesteps_total": ignored, "episodes_total": ignored, "should_checkpoint": ignored, "checkpoint_dir_name": ignored,
}

// column is a column with its role.
type column struct {
	at    int
	name  string // the name of the parameter or metric
	plain string // the column's name without its prefix in marks
	role  role
}

// columns returns the columns of a table with their roles, and the objective if it is known.
func (o Options) columns(t *table) (columns []column, objective string, err error) {
	columns = make([]column, len(t.names))
	for i, name := range t.names {
		columns[i] = marked(name)
		columns[i].at, columns[i].plain = i, columns[i].name
	}
	has := func(name string) bool {
		return slices.ContainsFunc(t.names, func(n string) bool { return spelled(n) == name })
	}
	for _, tool := range own {
		if slices.ContainsFunc(tool.by, func(name string) bool { return !has(name) }) {
			continue
		}
		for i := range columns {
			if r, ok := tool.columns[spelled(t.names[i])]; ok && columns[i].role == unknown {
				columns[i].role = r
			}
		}
	}
	for i := range columns {
		c := &columns[i]
		if c.role == unknown {
			c.role = common[strings.TrimPrefix(spelled(t.names[i]), "info.")]
		}
		if c.role == state && !t.any(i, func(cell any) bool { _, ok := endingOf(cell); return ok }) {
			c.role = unknown // a state of the United States, or of matter
		}
		if c.role == metric && !t.any(i, isNumber) {
			c.role = left // W&B's summaries have texts, too
		}
	}
	objective = between(columns)
	for i := range columns {
		if c := &columns[i]; c.role == unknown && t.curved(c.name) {
			c.role = metric
		}
	}
	chosen, err := o.choose(t, columns)
	if err != nil {
		return nil, "", err
	}
	if len(o.Metrics) > 0 {
		objective = chosen[0]
	}
	if err := o.settle(t, columns); err != nil {
		return nil, "", err
	}
	apart(t, columns)
	return columns, objective, nil
}

// cutMark is strings.CutPrefix for column names. It ignores case, and spaces for underscores: Params Lr begins
// with params_.
func cutMark(name, prefix string) (rest string, ok bool) {
	if len(name) < len(prefix) || spelled(name[:len(prefix)]) != spelled(prefix) {
		return name, false
	}
	return name[len(prefix):], true
}

func spelled(name string) string { return strings.ReplaceAll(strings.ToLower(name), " ", "_") }

// marked returns a column with the role that its prefix shows.
func marked(name string) column {
	for _, m := range marks {
		rest, ok := cutMark(name, m.prefix)
		switch {
		case !ok:
		case m.role != param && m.role != metric && m.role != best, m.prefix == "values_" && strings.Trim(rest, "0123456789") == "":
			return column{name: name, role: m.role} // values_0 is the first objective of a study without names
		case m.prefix == "config/": // Ray Tune also separates groups by slashes
			return column{name: strings.ReplaceAll(rest, "/", "."), role: m.role}
		default:
			return column{name: rest, role: m.role}
		}
	}
	for prefix, r := range map[string]role{"params": param, "metrics": metric, "best": best, "best_step": ignored} {
		if rest, ok := strings.CutPrefix(name, prefix+`["`); ok {
			return column{name: strings.TrimSuffix(rest, `"]`), role: r} // swath's own tables quote names with special characters
		}
	}
	return column{name: name}
}

// between finds the metrics in a table of swath. They stand between the parameters and the best value of the
// objective. The first metric is the objective.
func between(columns []column) (objective string) {
	to := slices.IndexFunc(columns, func(c column) bool { return c.role == best })
	if to < 0 {
		return ""
	}
	objective = columns[to].name
	from := to - 1
	for from >= 0 && columns[from].name != objective {
		from-- // searched from the right, because a parameter of the same name is farther left
	}
	if from < 0 {
		return objective // a table from JSON has another order, and prefixes that show the roles
	}
	for i := range to {
		switch c := &columns[i]; {
		case c.role != unknown:
		case i < from:
			c.role = param
		default:
			c.role = metric
		}
	}
	return objective
}

// choose gives columns the roles that the user asks for, and returns the names of the chosen metrics.
func (o Options) choose(t *table, columns []column) (metrics []string, err error) {
	for _, choice := range []struct {
		flag  string
		names []string
		role  role
	}{{"--param", o.Params, param}, {"--metric", o.Metrics, metric}} {
		for _, said := range choice.names {
			i := find(t, columns, said, choice.role)
			if name, from, ok := strings.Cut(said, "="); i < 0 && ok {
				i = find(t, columns, from, choice.role)
				if i >= 0 {
					columns[i].name = name
				}
			}
			if i < 0 {
				return nil, fmt.Errorf("%s %s: no such column%s\nhint: the columns are %s", choice.flag, said, suggest.DidYouMean(said, t.names), listed(t.names))
			}
			columns[i].role = choice.role
			if choice.role == metric {
				t.percentages(i)
				if !t.any(i, isNumber) {
					return nil, fmt.Errorf("%s %s: the column has no numbers", choice.flag, said)
				}
				metrics = append(metrics, columns[i].name)
			}
		}
	}
	return metrics, nil
}

// percentages converts a metric's cells such as 91.2% to numbers.
func (t *table) percentages(column int) {
	for _, row := range t.rows {
		if text, is := row[column].(string); is && strings.HasSuffix(text, "%") {
			if n := typed(strings.TrimSpace(strings.TrimSuffix(text, "%"))); isNumber(n) {
				row[column] = n
			}
		}
	}
}

// find returns the index of a column by its whole name, or by its name without prefix; -1 if there is none.
func find(t *table, columns []column, name string, wanted role) int {
	if i := slices.Index(t.names, name); i >= 0 {
		return i
	}
	if i := slices.IndexFunc(columns, func(c column) bool { return c.name == name && c.role == wanted }); i >= 0 {
		return i
	}
	if i := slices.IndexFunc(columns, func(c column) bool { return c.name == name && c.role != best }); i >= 0 {
		return i
	}
	i := slices.IndexFunc(columns, func(c column) bool { return spelled(c.name) == spelled(name) && c.role != best })
	if i >= 0 { // val_loss finds "Val Loss", and renames it
		columns[i].name = name
	}
	return i
}

// settle gives a role to the columns that have none yet.
func (o Options) settle(t *table, columns []column) error {
	is := func(r role) func(column) bool { return func(c column) bool { return c.role == r } }
	// If --param names only columns that look like metrics, it corrects the choice, and is not the list of all parameters.
	isListed := func(c column) bool {
		return c.role == param && (len(o.Params) == 0 || marked(t.names[c.at]).role == param || !t.isMetric(c))
	}
	params, metrics := slices.ContainsFunc(columns, isListed), slices.ContainsFunc(columns, is(metric))
	var unclear []string
	for i := range columns {
		if columns[i].role == unknown {
			unclear = append(unclear, t.names[i])
		}
	}
	if !params && !metrics && len(unclear) > 0 {
		return fmt.Errorf("cannot tell which columns are metrics (columns: %s)\nhint: list the metrics, objective first, as in --metric %s; swath classifies the other columns by their names", listed(unclear), t.example(columns))
	}
	for i := range columns {
		if c := &columns[i]; c.role == unknown && t.isMetric(*c) {
			c.role = metric
		}
	}
	for i := range columns {
		c := &columns[i]
		switch {
		case c.role != unknown:
		case t.isGroupedWithMetrics(*c, columns):
			c.role = metric
		case !params && namesRuns(t, columns, i):
			c.role = left
		case !params:
			c.role = param
		case !metrics && t.any(i, isNumber):
			c.role = metric
		default:
			c.role = left
		}
	}
	switch {
	case !slices.ContainsFunc(columns, is(param)):
		return fmt.Errorf("no column is a parameter (columns: %s)\nhint: list the parameters with --param", listed(t.names))
	case !slices.ContainsFunc(columns, is(metric)):
		return fmt.Errorf("no column is a metric (columns: %s)\nhint: list the metrics with --metric", listed(t.names))
	}
	return nil
}

// runName matches the names of columns that usually name runs.
var runName = lazyregexp.New(`(^|[_.-])(name|id|uuid|run|exp|experiment|job|url|path|dir)$`)

// namesRuns reports whether a column names the runs: each has its own text, and the text is no parameter that the runs are about. That is
// so if other columns identify the configurations, or if the column has a name such as exp_name and other columns differ.
func namesRuns(t *table, columns []column, at int) bool {
	const fewest, many = 3, 20
	distinct := func(cells func(row []any) []any) int {
		seen := map[string]bool{}
		for _, row := range t.rows {
			seen[fmt.Sprint(cells(row))] = true
		}
		return len(seen)
	}
	if len(t.rows) < fewest || t.any(at, func(cell any) bool { _, text := cell.(string); return !text }) ||
		distinct(func(row []any) []any { return row[at : at+1] }) < len(t.rows) {
		return false
	}
	configurations := distinct(func(row []any) (cells []any) {
		for i, c := range columns {
			if i != at && (c.role == unknown || c.role == param) {
				cells = append(cells, row[i], "\x00")
			}
		}
		return cells
	})
	name := spelled(columns[at].name)
	if runName().MatchString(name) && !strings.HasPrefix(name, "model") && spec.InferRole(name, nil) == spec.Tune {
		return configurations > 1
	}
	return len(t.rows) >= many && 2*configurations > len(t.rows)
}

// apart gives columns that share a name and a role their whole names.
func apart(t *table, columns []column) {
	type key struct {
		name string
		role role
	}
	first := map[key]int{}
	for i := range columns {
		k := key{columns[i].name, columns[i].role}
		if j, twice := first[k]; twice && (k.role == param || k.role == metric) {
			columns[i].name, columns[j].name = t.names[i], t.names[j]
		}
		first[k] = i
	}
}
