package importer

import (
	"fmt"
	"slices"
	"strings"

	"swath/internal/lazyregexp"
	"swath/internal/suggest"
	"swath/sweeps/spec"
)

// This file decides what each column of an imported table contains. classifyColumns applies these rules in order:
//
//  1. a prefix, as in params.lr (rolePrefixes);
//  2. the columns of a recognized tool (toolColumns), and those of many tools (commonColumns);
//  3. the position, in a table that swath wrote, which overrides the conventions of other tools;
//  4. a column with curves is a metric;
//  5. the flags --param and --metric, which override the rules above;
//  6. the name and the values of a remaining column (inferRemainingRoles).

// role says what a column contains.
type role int

const (
	roleUnknown role = iota
	roleIgnored      // never imported
	roleOmitted      // not imported, but reported, because the user may want it
	roleParam
	roleMetric
	roleBest // the best value of a metric
	roleState
	roleStartTime
	roleEndTime
	roleDuration
	roleStep // the step of the metrics
	roleError

	// The remaining roles occur only in tables that swath wrote.
	roleClass // how a trial ended
	roleIndex
	roleAttempts
)

// rolePrefixes are the prefixes with which tools mark parameters and metrics. The first prefix that matches applies.
var rolePrefixes = []struct {
	prefix string
	role   role
}{
	{"config._wandb", roleIgnored}, {"config._swath", roleIgnored}, {"config.wandb_version", roleIgnored},
	{"summary._step", roleStep}, {"summary._timestamp", roleEndTime}, {"summary._runtime", roleDuration}, {"summary._", roleIgnored}, {"summary.graph_", roleIgnored},
	{"params.", roleParam}, {"params_", roleParam}, {"config.", roleParam}, {"config/", roleParam}, {"data.params.", roleParam},
	{"metrics.", roleMetric}, {"summary.", roleMetric}, {"values_", roleMetric}, {"data.metrics.", roleMetric},
	{"best.", roleBest}, {"best_step", roleIgnored},
	{"tags.", roleIgnored}, {"data.", roleIgnored}, {"system_attrs_", roleIgnored}, {"user_attrs_", roleOmitted}, {"inputs.", roleIgnored}, {"outputs.", roleIgnored},
	{"Unnamed: ", roleIgnored}, {"__index_level_", roleIgnored},
}

// commonColumns are columns that tables of several tools have besides parameters and metrics. The names are as normalizeName
// returns them.
var commonColumns = map[string]role{
	"": roleIgnored, "state": roleState, "status": roleState,
	"start_time": roleStartTime, "datetime_start": roleStartTime, "created": roleStartTime, "createdat": roleStartTime, "created_at": roleStartTime, "started": roleStartTime,
	"end_time": roleEndTime, "datetime_complete": roleEndTime, "ended": roleEndTime,
	"duration": roleDuration, "runtime": roleDuration, "duration_s": roleDuration,
	"number": roleIgnored, "index": roleIgnored, "run_id": roleIgnored, "run_uuid": roleIgnored, "run_name": roleIgnored, "experiment_id": roleIgnored, "artifact_uri": roleIgnored, "lifecycle_stage": roleIgnored,
	"user_id": roleIgnored, "id": roleIgnored, "name": roleIgnored,
}

// toolColumns has the columns of single tools. Elsewhere these names may be parameters, so they apply only to tables
// that have all columns in signature.
var toolColumns = []struct {
	signature []string
	columns   map[string]role
}{
	{[]string{"name", "state", "runtime"}, wandbColumns},
	{[]string{"name", "state", "created"}, wandbColumns},
	{[]string{"trial", "index", "state"}, map[string]role{
		"trial": roleIgnored, "index": roleIndex, "attempts": roleAttempts, "worker": roleIgnored, "class": roleClass, "code": roleIgnored, "reused_from": roleIgnored, "error": roleError,
	}},
	{[]string{"time_total_s"}, rayTuneColumns},
	{[]string{"trial_id", "training_iteration"}, rayTuneColumns},
	{[]string{"number", "state", "value"}, map[string]role{"value": roleMetric}},
	{[]string{"run_id", "source_name", "status"}, map[string]role{ // the table of MLflow's page
		"source_name": roleIgnored, "source_type": roleIgnored, "user": roleIgnored, "version": roleIgnored, "models": roleIgnored, "dataset": roleIgnored,
	}},
}

var wandbColumns = map[string]role{
	"user": roleIgnored, "notes": roleIgnored, "tags": roleIgnored, "sweep": roleIgnored, "description": roleIgnored, "updated": roleIgnored, "end_time": roleEndTime, "start_time": roleStartTime,
	"group": roleIgnored, "job_type": roleIgnored, "hostname": roleIgnored, "host": roleIgnored, "github": roleIgnored, "commit": roleIgnored, "git_commit": roleIgnored,
	"gpu_type": roleIgnored, "gpu_count": roleIgnored, "os": roleIgnored, "python_version": roleIgnored, "relative_time_(process)": roleIgnored,
	"_runtime": roleIgnored, "_timestamp": roleEndTime, "_step": roleStep, "_wandb": roleIgnored, "_swath": roleIgnored,
}

var rayTuneColumns = map[string]role{
	"training_iteration": roleStep, "time_total_s": roleDuration, "timestamp": roleEndTime,
	"trial_id": roleIgnored, "experiment_tag": roleIgnored, "logdir": roleIgnored, "date": roleIgnored, "done": roleIgnored, "pid": roleIgnored, "hostname": roleIgnored, "node_ip": roleIgnored,
	"time_this_iter_s": roleIgnored, "time_since_restore": roleIgnored, "iterations_since_restore": roleIgnored, "timesteps_since_restore": roleIgnored, "warmup_time": roleIgnored,
	"timesteps_total": roleIgnored, "episodes_total": roleIgnored, "should_checkpoint": roleIgnored, "checkpoint_dir_name": roleIgnored,
}

// column is a column with its role.
type column struct {
	index          int
	name           string // the name of the parameter or metric
	unprefixedName string // the column's name without its prefix in rolePrefixes
	role           role
}

// classifyColumns returns the columns of a table with their roles, and the objective if it is known.
func (o Options) classifyColumns(t *table) (columns []column, objective string, err error) {
	columns = make([]column, len(t.names))
	for i, name := range t.names {
		columns[i] = classifyByPrefix(name)
		columns[i].index, columns[i].unprefixedName = i, columns[i].name
	}
	has := func(name string) bool {
		return slices.ContainsFunc(t.names, func(n string) bool { return normalizeName(n) == name })
	}
	for _, tool := range toolColumns {
		if slices.ContainsFunc(tool.signature, func(name string) bool { return !has(name) }) {
			continue
		}
		for i := range columns {
			if r, ok := tool.columns[normalizeName(t.names[i])]; ok && columns[i].role == roleUnknown {
				columns[i].role = r
			}
		}
	}
	for i := range columns {
		c := &columns[i]
		if c.role == roleUnknown {
			c.role = commonColumns[strings.TrimPrefix(normalizeName(t.names[i]), "info.")]
		}
		if c.role == roleState && !t.anyCell(i, func(cell any) bool { _, ok := parseOutcome(cell); return ok }) {
			c.role = roleUnknown // a state of the United States, or of matter
		}
		if c.role == roleMetric && !t.anyCell(i, isNumber) {
			c.role = roleOmitted // W&B's summaries have texts, too
		}
	}
	t.resetUserColumns(columns)
	objective = classifyByPosition(columns)
	for i := range columns {
		if c := &columns[i]; c.role == roleUnknown && t.hasCurves(c.name) {
			c.role = roleMetric
		}
	}
	chosen, err := o.applyColumnFlags(t, columns)
	if err != nil {
		return nil, "", err
	}
	if len(o.Metrics) > 0 {
		objective = chosen[0]
	}
	if err := o.inferRemainingRoles(t, columns); err != nil {
		return nil, "", err
	}
	disambiguateColumns(t, columns)
	return columns, objective, nil
}

// cutColumnPrefix is strings.CutPrefix for column names. It ignores case, and spaces for underscores: Params Lr begins
// with params_.
func cutColumnPrefix(name, prefix string) (rest string, ok bool) {
	if len(name) < len(prefix) || normalizeName(name[:len(prefix)]) != normalizeName(prefix) {
		return name, false
	}
	return name[len(prefix):], true
}

func normalizeName(name string) string { return strings.ReplaceAll(strings.ToLower(name), " ", "_") }

// classifyByPrefix returns a column with the role that its prefix shows.
func classifyByPrefix(name string) column {
	for _, m := range rolePrefixes {
		rest, ok := cutColumnPrefix(name, m.prefix)
		switch {
		case !ok: // try the next prefix
		case m.role != roleParam && m.role != roleMetric && m.role != roleBest, m.prefix == "values_" && strings.Trim(rest, "0123456789") == "":
			return column{name: name, role: m.role} // values_0 is the first objective of a study without names
		case m.prefix == "config/": // Ray Tune also separates groups by slashes
			return column{name: strings.ReplaceAll(rest, "/", "."), role: m.role}
		default:
			return column{name: rest, role: m.role}
		}
	}
	for prefix, r := range map[string]role{"params": roleParam, "metrics": roleMetric, "best": roleBest, "best_step": roleIgnored} {
		if rest, ok := strings.CutPrefix(name, prefix+`["`); ok {
			return column{name: strings.TrimSuffix(rest, `"]`), role: r} // swath's own tables quote names with special characters
		}
	}
	return column{name: name}
}

// swathPrefix matches the prefixes that swath writes.
var swathPrefix = lazyregexp.New(`^(params|metrics|best)[.[]`)

// resetUserColumns undoes the conventions of other tools in a full table of swath. The user has named the columns between state and attempts,
// so name or data.path is a parameter or a metric there.
func (t *table) resetUserColumns(columns []column) {
	header := strings.Join(t.names, ",")
	if !strings.HasPrefix(header, "trial,index,state,") || !strings.Contains(header, ",attempts,worker,duration_s,") {
		return
	}
	for i := slices.Index(t.names, "state") + 1; i < slices.Index(t.names, "attempts"); i++ {
		if name := t.names[i]; !swathPrefix().MatchString(name) {
			columns[i] = column{index: i, name: name, unprefixedName: name}
		}
	}
}

// classifyByPosition finds the metrics in a table of swath. They stand between the parameters and the best value of the
// objective. The first metric is the objective.
func classifyByPosition(columns []column) (objective string) {
	to := slices.IndexFunc(columns, func(c column) bool { return c.role == roleBest })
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
		case c.role != roleUnknown: // already classified
		case i < from:
			c.role = roleParam
		default:
			c.role = roleMetric
		}
	}
	return objective
}

// applyColumnFlags gives columns the roles that the user asks for, and returns the names of the chosen metrics.
func (o Options) applyColumnFlags(t *table, columns []column) (metrics []string, err error) {
	for _, choice := range []struct {
		flag  string
		names []string
		role  role
	}{{"--param", o.Params, roleParam}, {"--metric", o.Metrics, roleMetric}} {
		for _, argument := range choice.names {
			i := findAndRenameColumn(t, columns, argument, choice.role)
			if name, from, ok := strings.Cut(argument, "="); i < 0 && ok {
				i = findAndRenameColumn(t, columns, from, choice.role)
				if i >= 0 {
					columns[i].name = name
				}
			}
			if i < 0 {
				return nil, fmt.Errorf("%s %s: no such column%s\nhint: the columns are %s", choice.flag, argument, suggest.DidYouMean(argument, t.names), joinFirstNames(t.names))
			}
			columns[i].role = choice.role
			if choice.role == roleMetric {
				t.parsePercentages(i)
				if !t.anyCell(i, isNumber) {
					return nil, fmt.Errorf("%s %s: the column has no numbers", choice.flag, argument)
				}
				metrics = append(metrics, columns[i].name)
			}
		}
	}
	return metrics, nil
}

// parsePercentages converts a metric's cells such as 91.2% to numbers.
func (t *table) parsePercentages(column int) {
	for _, row := range t.rows {
		if text, is := row[column].(string); is && strings.HasSuffix(text, "%") {
			if n := parseCell(strings.TrimSpace(strings.TrimSuffix(text, "%"))); isNumber(n) {
				row[column] = n
			}
		}
	}
}

// findAndRenameColumn returns the index of a column by its whole name, or by its name without prefix; -1 if there is none.
func findAndRenameColumn(t *table, columns []column, name string, wanted role) int {
	if i := slices.Index(t.names, name); i >= 0 {
		return i
	}
	if i := slices.IndexFunc(columns, func(c column) bool { return c.name == name && c.role == wanted }); i >= 0 {
		return i
	}
	if i := slices.IndexFunc(columns, func(c column) bool { return c.name == name && c.role != roleBest }); i >= 0 {
		return i
	}
	i := slices.IndexFunc(columns, func(c column) bool { return normalizeName(c.name) == normalizeName(name) && c.role != roleBest })
	if i >= 0 { // val_loss finds "Val Loss", and renames it
		columns[i].name = name
	}
	return i
}

// inferRemainingRoles gives a role to the columns that have none yet.
func (o Options) inferRemainingRoles(t *table, columns []column) error {
	hasRole := func(r role) func(column) bool { return func(c column) bool { return c.role == r } }
	// If --param names only columns that look like metrics, it corrects the choice, and is not the list of all parameters.
	isListed := func(c column) bool {
		return c.role == roleParam && (len(o.Params) == 0 || classifyByPrefix(t.names[c.index]).role == roleParam || !t.looksLikeMetric(c))
	}
	hasParams, hasMetrics := slices.ContainsFunc(columns, isListed), slices.ContainsFunc(columns, hasRole(roleMetric))
	var unclear []string
	for i := range columns {
		if columns[i].role == roleUnknown {
			unclear = append(unclear, t.names[i])
		}
	}
	if !hasParams && !hasMetrics && len(unclear) > 0 {
		return fmt.Errorf("cannot tell which columns are metrics (columns: %s)\nhint: list the metrics, objective first, as in --metric %s; swath classifies the other columns by their names", joinFirstNames(unclear), t.objectiveForHint(columns))
	}
	for i := range columns {
		if c := &columns[i]; c.role == roleUnknown && t.looksLikeMetric(*c) {
			c.role = roleMetric
		}
	}
	for i := range columns {
		c := &columns[i]
		switch {
		case c.role != roleUnknown: // already classified
		case t.isGroupedWithMetrics(*c, columns):
			c.role = roleMetric
		case !hasParams && isRunNameColumn(t, columns, i):
			c.role = roleOmitted
		case !hasParams:
			c.role = roleParam
		case !hasMetrics && t.anyCell(i, isNumber):
			c.role = roleMetric
		default:
			c.role = roleOmitted
		}
	}
	switch {
	case !slices.ContainsFunc(columns, hasRole(roleParam)):
		return fmt.Errorf("no column is a parameter (columns: %s)\nhint: list the parameters with --param", joinFirstNames(t.names))
	case !slices.ContainsFunc(columns, hasRole(roleMetric)):
		return fmt.Errorf("no column is a metric (columns: %s)\nhint: list the metrics with --metric", joinFirstNames(t.names))
	}
	return nil
}

// runName matches the names of columns that usually name runs.
var runName = lazyregexp.New(`(^|[_.-])(name|id|uuid|run|exp|experiment|job|url|path|dir)$`)

// isRunNameColumn reports whether a column names the runs: each has its own text, and the text is no parameter that the runs are about. That is
// so if other columns identify the configurations, or if the column has a name such as exp_name and other columns differ.
func isRunNameColumn(t *table, columns []column, at int) bool {
	const fewest, many = 3, 20
	distinct := func(cells func(row []any) []any) int {
		seen := map[string]bool{}
		for _, row := range t.rows {
			seen[fmt.Sprint(cells(row))] = true
		}
		return len(seen)
	}
	if len(t.rows) < fewest || t.anyCell(at, func(cell any) bool { _, text := cell.(string); return !text }) ||
		distinct(func(row []any) []any { return row[at : at+1] }) < len(t.rows) {
		return false
	}
	configurations := distinct(func(row []any) (cells []any) {
		for i, c := range columns {
			if i != at && (c.role == roleUnknown || c.role == roleParam) {
				cells = append(cells, row[i], "\x00")
			}
		}
		return cells
	})
	name := normalizeName(columns[at].name)
	if runName().MatchString(name) && !strings.HasPrefix(name, "model") && spec.InferRole(name, nil) == spec.Tune {
		return configurations > 1
	}
	return len(t.rows) >= many && 2*configurations > len(t.rows)
}

// disambiguateColumns gives columns that share a name and a role their whole names.
func disambiguateColumns(t *table, columns []column) {
	type key struct {
		name string
		role role
	}
	first := map[key]int{}
	for i := range columns {
		k := key{columns[i].name, columns[i].role}
		if j, twice := first[k]; twice && (k.role == roleParam || k.role == roleMetric) {
			columns[i].name, columns[j].name = t.names[i], t.names[j]
		}
		first[k] = i
	}
}
