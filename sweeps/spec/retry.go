package spec

import (
	"regexp"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"
)

// Timeout is the longest time limit of an attempt; 0 for none.
func (s *Spec) Timeout() time.Duration {
	if len(s.Timeouts) == 0 {
		return 0
	}
	return s.Timeouts[len(s.Timeouts)-1]
}

// decodeTimeouts decodes the time limits of attempts: one, or a list.
func (d *decoder) decodeTimeouts(n *yaml.Node) (limits []time.Duration) {
	for i, item := range itemsOf(n) {
		limits = append(limits, d.decodeDuration(item, "timeout"))
		if i > 0 && limits[i] <= limits[i-1] {
			d.errorf(item, "timeout: each time limit must be longer than the one before, as in timeout: [1h, 4h]")
		}
	}
	return limits
}

// decodeRetryOn decodes the patterns of the failures that are tried again: one, or a list.
func (d *decoder) decodeRetryOn(n *yaml.Node) (list []*regexp.Regexp) {
	for _, item := range itemsOf(n) {
		text, ok := d.decodeString(item, "a failure to retry")
		if !ok {
			continue
		}
		re, err := regexp.Compile("(?i)" + text)
		if err != nil {
			d.errorf(item, "retry_on: %q is not a regular expression (RE2): %s", shorten(text), strings.Replace(strings.TrimPrefix(err.Error(), "error parsing regexp: "), "(?i)", "", 1))
			continue
		}
		list = append(list, re)
	}
	return list
}
