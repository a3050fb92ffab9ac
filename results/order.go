package results

import (
	"cmp"
	"math"
	"strings"

	"swath/sweeps"
	"swath/sweeps/columns"
)

// Order is a list of sort keys. Trials with equal keys are ordered by index. So the empty order is the order of the index.
type Order struct{ keys []sortKey }

type sortKey struct {
	field      field
	descending bool
}

// ParseOrder parses keys as --sort takes them: names separated by commas, with a minus in front for the largest
// first. The names are the same as for columns and filters, and a key may be an expression.
func ParseOrder(s string, fields Fields) (Order, error) {
	var o Order
	for _, key := range SplitNames(s) {
		name, descending := strings.CutPrefix(key, "-")
		f, err := fields.resolveExpression(strings.TrimSpace(name))
		if descending && f.operands != nil && isTopLevelSumOrDifference(name) {
			return Order{}, invalidf("sort key %q is ambiguous\nhint: write -(%s) for descending order, or (%s) for ascending order", key, name, key)
		}
		if word, is := cutSortDirection(name); err != nil && is {
			return Order{}, invalidf("invalid sort key %q\nhint: write %s for ascending order, or -%s for descending order", key, word, word)
		}
		if err != nil {
			return Order{}, invalidf("sort key %q: %w", key, err)
		}
		o.keys = append(o.keys, sortKey{field: f, descending: descending})
	}
	return o, nil
}

// cutSortDirection returns the name in a key that has a direction as in SQL: loss desc, or loss:asc.
func cutSortDirection(key string) (name string, is bool) {
	for _, end := range []string{"desc", "descending", "asc", "ascending"} {
		if rest, has := strings.CutSuffix(strings.ToLower(key), end); has && (strings.HasSuffix(rest, " ") || strings.HasSuffix(rest, ":")) {
			return strings.TrimRight(key[:len(rest)], " :"), true
		}
	}
	return "", false
}

// Hints returns the hints of the columns that the keys name; see [Column.Hint].
func (o Order) Hints() []string {
	var hints []string
	for _, k := range o.keys {
		if k.field.hint != "" {
			hints = append(hints, k.field.hint)
		}
	}
	return hints
}

// ObjectiveOrder sorts single trials by their best value of the objective. Trials that diverged, failed or were cancelled come after the
// others that have a value.
func ObjectiveOrder(o sweeps.Objective) Order {
	if o.Name == "" {
		return Order{}
	}
	f := bestUnlessDivergedField(o.Name)
	bestUnlessDiverged := f.get
	f.get = func(c Cursor) value {
		if v := bestUnlessDiverged(c); v.kind == missing || !c.isFailedOrCancelled() {
			return v
		}
		return floatValue(math.NaN())
	}
	return Order{keys: []sortKey{{field: f, descending: o.Goal == sweeps.Maximize}}}
}

// isFailedOrCancelled reports whether the trial failed or was cancelled.
func (c Cursor) isFailedOrCancelled() bool {
	state := sweeps.TrialState(c.value(columns.Key{Name: columns.State}).str)
	return state == sweeps.TrialFailed || state == sweeps.TrialCancelled
}

// SplitNames splits at commas outside brackets, so params["a,b"] and loss.at(5, epoch) are one name each. It
// drops empty names.
func SplitNames(s string) []string {
	var names []string
	add := func(name string) {
		name = strings.TrimSpace(name)
		if name != "" {
			names = append(names, name)
		}
	}
	from := 0
	depth := 0     // of parentheses
	var quote byte // the open quotation mark; 0 outside a string
	for i := range len(s) {
		switch c := s[i]; {
		case quote != 0:
			if c == quote {
				quote = 0
			}
		case (c == '"' || c == '\'') && i > 0 && s[i-1] == '[':
			quote = c
		case c == '(':
			depth++
		case c == ')':
			depth = max(0, depth-1)
		case c == ',' && (depth == 0 || !strings.Contains(s[i:], ")")):
			add(s[from:i])
			from = i + 1
		}
	}
	add(s[from:])
	return names
}

// sortEntry is a trial with the values of its sort keys, which are looked up once.
type sortEntry struct {
	keys  []value
	place uint64 // see encodePlace
}

func (o Order) entryOf(c Cursor, p columns.Place, keys []value) sortEntry {
	for _, k := range o.keys {
		keys = append(keys, k.field.get(c))
	}
	return sortEntry{keys, encodePlace(p)}
}

// compare defines a total order of ranked trials. In both directions, trials without a value for a key come last,
// and trials with NaN come after the numbers.
func (o Order) compare(a, b sortEntry) int {
	for i, k := range o.keys {
		if c := compareSortValues(a.keys[i], b.keys[i], k.descending); c != 0 {
			return c
		}
	}
	return cmp.Compare(a.place, b.place)
}

// The classes of values, in the order in which they sort in both directions.
const (
	sortBool = iota
	sortNumber
	sortNaN
	sortText
	sortList
	sortMissing
)

func sortClass(v value) int {
	switch {
	case v.kind == boolean:
		return sortBool
	case v.isNaN():
		return sortNaN
	case v.kind.isNumber():
		return sortNumber
	case v.kind == text:
		return sortText
	case v.kind == list:
		return sortList
	default:
		return sortMissing
	}
}

// CompareValues compares two values of a parameter as sorting does: true and false come before numbers, then texts, then
// lists. Null comes last.
func CompareValues(a, b any) int {
	switch x := a.(type) { // the common cases, for speed
	case float64:
		if y, is := b.(float64); is && isFinite(x) && isFinite(y) {
			return cmp.Compare(x, y)
		}
	case int64:
		if y, is := b.(int64); is {
			return cmp.Compare(x, y)
		}
	}
	return compareSortValues(valueOf(a), valueOf(b), false)
}

func compareSortValues(a, b value, descending bool) int {
	class, other := sortClass(a), sortClass(b)
	if class != other {
		return cmp.Compare(class, other)
	}
	var c int
	if class == sortList {
		c = cmp.Compare(a.plainText(), b.plainText())
	} else {
		c, _ = compare(a, b) // not ok, and 0, for two NaN or two missing
	}
	if descending {
		return -c
	}
	return c
}
