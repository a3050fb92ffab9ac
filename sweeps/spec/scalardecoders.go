package spec

import (
	"math"
	"strconv"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"swath/sweeps"
)

// decodeString returns a scalar that is meant as a string. A number or a boolean is taken as
// it is written.
func (d *decoder) decodeString(n *yaml.Node, what string) (string, bool) {
	if n.Kind != yaml.ScalarNode || isNull(n) {
		d.errorf(n, "%s must be a string, not %s", what, describeNode(n))
		return "", false
	}
	return strings.ToValidUTF8(n.Value, "\uFFFD"), true
}

// decodeNonEmptyString also rejects a NUL byte.
func (d *decoder) decodeNonEmptyString(n *yaml.Node, what string) (string, bool) {
	s, ok := d.decodeString(n, what)
	if !ok {
		return "", false
	}
	if strings.TrimSpace(s) == "" || strings.ContainsRune(s, 0) {
		d.errorf(n, "%s is empty", what)
		return "", false
	}
	return s, true
}

// decodeBool decodes true or false.
func (d *decoder) decodeBool(n *yaml.Node, what string) bool {
	if n.Kind == yaml.ScalarNode {
		if v, err := parseScalar(n); err == nil {
			if b, ok := v.(bool); ok {
				return b
			}
		}
	}
	d.errorf(n, "%s must be true or false, not %s", what, describeNode(n))
	return false
}

// decodeInt returns an integer between two bounds.
func (d *decoder) decodeInt(n *yaml.Node, what string, minimum, maximum int64) (int64, bool) {
	var v any
	if n.Kind == yaml.ScalarNode {
		v, _ = parseScalar(n)
	}
	i, ok := sweeps.IntIfIntegral(v).(int64)
	if !ok {
		hint := ""
		if _, err := strconv.ParseInt(n.Value, 10, 64); err == nil {
			hint = "; hint: remove the quotes"
		}
		d.errorf(n, "%s must be an integer, not %s%s", what, describeNode(n), hint)
		return minimum, false
	}
	if i < minimum || i > maximum {
		if maximum == math.MaxInt64 {
			d.errorf(n, "%s must be at least %d, not %d", what, minimum, i)
		} else {
			d.errorf(n, "%s must be between %d and %d, not %d", what, minimum, maximum, i)
		}
		return minimum, false
	}
	return i, true
}

// decodeDuration returns a positive length of time.
func (d *decoder) decodeDuration(n *yaml.Node, what string) time.Duration {
	if n.Kind == yaml.ScalarNode {
		if why := clockNotationHint(n.Value); why != "" {
			d.errorf(n, "%s: %s", what, why)
			return 0
		}
		if v, err := parseScalar(n); err == nil {
			switch v := v.(type) {
			case int64:
				if v > 0 && v <= int64(math.MaxInt64/time.Second) {
					return time.Duration(v) * time.Second
				}
			case float64:
				if t := v * float64(time.Second); t >= 1 && t < math.MaxInt64 {
					return time.Duration(t)
				}
			case string:
				if t, err := time.ParseDuration(v); err == nil && t > 0 {
					return t
				}
			}
		}
	}
	d.errorf(n, "%s must be a duration such as 90s, 2h or 1h30m, or a positive number of seconds, not %s", what, describeNode(n))
	return 0
}
