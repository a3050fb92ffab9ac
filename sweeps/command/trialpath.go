package command

import (
	"strings"

	"swath/internal/lazyregexp"
)

var trialMacro = lazyregexp.New(`(^|[^$])\$\{(trial|index|slot|artifacts|checkpoints|resume|if_resume)[:}]`)

// IsTrialPath reports whether a parameter's value is a path or a name that differs for each trial, such as ${artifacts}/model.pt. Text
// with several words is none, because it may have other settings too.
func IsTrialPath(value any) bool {
	text, _ := value.(string)
	return strings.Contains(text, "${") && !strings.ContainsAny(text, " \t\n") && trialMacro().MatchString(text)
}
