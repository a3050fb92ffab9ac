package spec

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"swath/internal/suggest"
	"swath/sweeps"
)

// WithRoles returns a sweep file that states roles. Each change is NAME=ROLE, with the dotted name of a parameter.
func WithRoles(source []byte, changes []string) ([]byte, error) {
	if len(changes) == 0 {
		return source, nil
	}
	all := flowStyleCopy(topLevelValues(source)["parameters"])
	found := map[string]*yaml.Node{}
	collectParameters(all, "", found)
	for _, change := range changes {
		at := strings.LastIndexByte(change, '=')
		if at <= 0 {
			return nil, fmt.Errorf("%w: --role %s: expected NAME=ROLE, as in optimizer=compare", sweeps.ErrInvalid, change)
		}
		name, role := change[:at], change[at+1:]
		if !slices.Contains(roleNames, role) {
			return nil, fmt.Errorf("%w: --role %s: unknown role %q\nhint: use tune, average, separate or compare", sweeps.ErrInvalid, change, role)
		}
		p := found[name]
		if p == nil {
			names := slices.Sorted(maps.Keys(found))
			return nil, fmt.Errorf("%w: --role %s: there is no parameter %q%s\nhint: the parameters are %s",
				sweeps.ErrInvalid, change, name, suggest.DidYouMean(name, names), strings.Join(names, ", "))
		}
		if p.Kind != yaml.MappingNode { // the short form of values or value
			short, key := *p, "value"
			if p.Kind == yaml.SequenceNode {
				key = "values"
			}
			*p = *flowStyleCopy(nil)
			setEntry(p, key, &short)
		}
		setEntry(p, "role", &yaml.Node{Kind: yaml.ScalarNode, Value: role})
	}
	return withTopLevelKey(source, "parameters", marshalNode(all)), nil
}

// collectParameters adds the parameters and groups of a mapping to found, by dotted name.
func collectParameters(group *yaml.Node, prefix string, found map[string]*yaml.Node) {
	if group == nil || group.Kind != yaml.MappingNode {
		return
	}
	for i := 0; i+1 < len(group.Content); i += 2 {
		name, p := prefix+group.Content[i].Value, group.Content[i+1]
		found[name] = p
		collectParameters(mappingValue(p, "parameters"), name+".", found)
	}
}
