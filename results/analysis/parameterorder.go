package analysis

import (
	"cmp"
	"slices"

	"swath/results"
)

// Sort puts the most important parameters first. Every table and label that lacks room drops the last ones of this order.
func (l Importances) Sort(names []string) {
	place := map[string]int{} // negative, so that parameters without an importance come last
	for i, p := range l.Parameters {
		place[p.Parameter] = i - len(l.Parameters)
	}
	slices.SortStableFunc(names, func(a, b string) int { return cmp.Compare(place[a], place[b]) })
}

// ParameterOrder returns the parameters that differ, for the columns of a table. The separate and compared ones come first, because
// a row means nothing without them. The others follow by importance.
func (c *Conclusion) ParameterOrder() []string {
	var separate, tuned []string
	for _, name := range c.VaryingParams {
		if slices.Contains(c.PartParams(), name) {
			separate = append(separate, name)
		} else {
			tuned = append(tuned, name)
		}
	}
	if len(tuned) > 1 {
		c.Importances().Sort(tuned)
	}
	return append(separate, tuned...)
}

// SortParamColumns puts the parameter columns in [Conclusion.ParameterOrder]. Other parameters, such as the seed, follow.
func (c *Conclusion) SortParamColumns(columns []results.Column) {
	place := map[string]int{}
	for i, name := range c.ParameterOrder() {
		place[name] = i - len(c.VaryingParams)
	}
	var at []int
	var params []results.Column
	for i, column := range columns {
		if _, ok := column.ParamName(); ok {
			at = append(at, i)
			params = append(params, column)
		}
	}
	slices.SortStableFunc(params, func(a, b results.Column) int {
		x, _ := a.ParamName()
		y, _ := b.ParamName()
		return cmp.Compare(place[x], place[y])
	})
	for i, column := range params {
		columns[at[i]] = column
	}
}
