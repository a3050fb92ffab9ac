package bench

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"swath/trainer"
)

// ParseParams parses parameters of the form name=value for [Options], with the types of the
// trainer's parameters. It lets unknown names and values out of range pass, because the
// trainer reports them.
func ParseParams(known []trainer.Param, given []string) (map[string]any, error) {
	params := map[string]any{}
	for _, text := range given {
		name, value, ok := strings.Cut(text, "=")
		if !ok || name == "" {
			return nil, fmt.Errorf("parameter %q: expected name=value", text)
		}
		if name == "threads" || name == "device" {
			return nil, fmt.Errorf("parameter %q: use the flag --%s", text, name)
		}
		if _, twice := params[name]; twice {
			return nil, fmt.Errorf("parameter %q: %s is given twice", text, name)
		}
		params[name] = value
		i := slices.IndexFunc(known, func(p trainer.Param) bool { return p.Name == name })
		if i >= 0 {
			if _, isText := known[i].Default.(string); isText {
				continue
			}
		}
		// Numbers and booleans are written as in JSON. Anything else stays text, and the
		// trainer reports the type that it wants.
		var v any
		if json.Unmarshal([]byte(value), &v) == nil {
			params[name] = v
		}
	}
	return params, nil
}
