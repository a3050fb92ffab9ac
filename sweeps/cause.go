package sweeps

import (
	"slices"
	"strings"

	"swath/internal/lazyregexp"
)

// Cause says why an attempt ended, where its class does not say enough. Its values are stored and sent.
type Cause string

// The causes. Workers report the first two, and the dispatcher decides the others.
const (
	CauseInterrupt   Cause = "interrupt"   // someone other than swath ended the script with SIGINT or SIGTERM
	CauseSilence     Cause = "silence"     // swath stopped it, because it printed and reported nothing
	CauseRecurring   Cause = "recurring"   // its error looks transient, but depends on the configuration
	CauseCrowdedGPU  Cause = "crowded-gpu" // it ran out of GPU memory beside another program
	CauseJobLimit    Cause = "job-limit"   // it had a whole job, made no progress, and no longer job will come
	CauseTooLong     Cause = "too-long"    // the same for a second time
	CauseOvertrained Cause = "overtrained" // it may have trained longer than a plain run
	// CauseInterference says that another trial may have taken its port or its GPU memory.
	CauseInterference Cause = "interference"
	// CauseUserStop says that the trial is cancelled because a user stopped it, and not its whole sweep. It goes with any class, because
	// the trial may have waited for a retry, and it lasts until a rerun.
	CauseUserStop Cause = "user-stop"
)

// RetryClass says which further attempts a trial may get.
type RetryClass uint8

// The retry classes.
const (
	RetryNever        RetryClass = iota // another attempt would end in the same way
	RetryFree                           // the trial is not at fault, so it uses none of the sweep's retries
	RetryCharged                        // it uses one of them
	RetrySecondChance                   // it uses one of them, and may run again after the last
)

var retryOfClass = map[Class]RetryClass{
	ClassExit: RetrySecondChance, ClassSignal: RetrySecondChance,
	ClassOOM: RetryCharged, ClassTimeout: RetryCharged,
	ClassLost: RetryFree, ClassPreempted: RetryFree,
}

// causes has the retry class and the words of each cause. A cause applies only with one of its classes, because later evidence, such as a
// full disk, may replace the class.
var causes = map[Cause]struct {
	classes []Class
	retry   RetryClass
	message string
}{
	CauseInterrupt:   {[]Class{ClassExit, ClassSignal}, RetryCharged, ""},
	CauseSilence:     {[]Class{ClassTimeout}, RetrySecondChance, "it printed and reported nothing for "},
	CauseRecurring:   {[]Class{ClassExit}, RetrySecondChance, " (this error recurs, although other trials finish)"},
	CauseCrowdedGPU:  {[]Class{ClassOOM}, RetryFree, "another program held much of the GPU's memory, so this failure does not count as a retry"},
	CauseJobLimit:    {[]Class{ClassPreempted}, RetryFree, "and fails if that happens again"},
	CauseTooLong:     {[]Class{ClassPreempted}, RetryNever, "it used two whole jobs without progress: "},
	CauseOvertrained: {[]Class{ClassOK, ClassStopped}, RetryNever, "got its checkpoint, and then seemed to train for the full length again"},

	CauseInterference: {[]Class{ClassExit, ClassSignal, ClassOOM, ClassTimeout}, RetryFree, "got another attempt alone, because it logged this beside other trials: "},
}

// Message returns the words that an outcome's message or hint has for the cause.
func (c Cause) Message() string { return causes[c].message }

// Has reports whether the attempt ended for a cause.
func (o Outcome) Has(c Cause) bool {
	return o.Cause == c && slices.Contains(causes[c].classes, o.Class)
}

// Retry returns the retry class of the attempt's cause, or else of its class.
func (o Outcome) Retry() RetryClass {
	if o.Cause != "" && o.Has(o.Cause) {
		return causes[o.Cause].retry
	}
	return retryOfClass[o.Class]
}

var formerInterrupt = lazyregexp.New(`^killed by SIG(?:INT|TERM)\b|^exit code 1(?:30|43)\b|KeyboardInterrupt`)

// ConvertFormerText sets the fields of an outcome that earlier releases expressed only by its message and its hint. The texts are
// theirs, and must not follow today's messages.
// Compatibility: needed for data of releases up to 53458fa8.
func (o *Outcome) ConvertFormerText() {
	says := func(words string) bool { return strings.Contains(o.Message, words) }
	switch {
	case o.Cause != "":
	case o.Class == ClassTimeout && says("it printed and reported nothing for "):
		o.Cause = CauseSilence
	case o.IsCrash() && formerInterrupt().MatchString(o.Message):
		o.Cause = CauseInterrupt
	case says(" (this error recurs, although other trials finish)"):
		o.Cause = CauseRecurring
	case says("it used two whole jobs without progress: "):
		o.Cause = CauseTooLong
	case says("got its checkpoint, and then seemed to train for the full length again"):
		o.Cause = CauseOvertrained
	case o.Hint.Kind == WarnGPUCrowded:
		o.Cause = CauseCrowdedGPU
	case o.Hint.Kind == WarnTimeLimit && !strings.Contains(o.Hint.Text, "new jobs request up to "):
		o.Cause = CauseJobLimit
	}
	o.NamesRetry = o.NamesRetry || says("; its retry ")
	o.OutputUnsent = o.OutputUnsent || o.Hint.Kind == WarnOutput
}
