package sweeps

import "testing"

func TestRetryClassFollowsTheCauseAndNotTheMessage(t *testing.T) {
	for out, want := range map[Outcome]RetryClass{
		{Class: ClassOK}:   RetryNever,
		{Class: ClassSpec}: RetryNever,
		{Class: ClassExit}: RetrySecondChance,
		{Class: ClassExit, Message: "KeyboardInterrupt"}:       RetrySecondChance,
		{Class: ClassSignal, Cause: CauseInterrupt}:            RetryCharged,
		{Class: ClassTimeout, Message: CauseSilence.Message()}: RetryCharged,
		{Class: ClassTimeout, Cause: CauseSilence}:             RetrySecondChance,
		{Class: ClassOOM}:                               RetryCharged,
		{Class: ClassOOM, Cause: CauseCrowdedGPU}:       RetryFree,
		{Class: ClassPreempted, Cause: CauseJobLimit}:   RetryFree,
		{Class: ClassPreempted, Cause: CauseTooLong}:    RetryNever,
		{Class: ClassLost, Cause: CauseInterrupt}:       RetryFree, // the worker's disk was full
		{Class: ClassExit, Cause: "of a later release"}: RetrySecondChance,
	} {
		if got := out.Retry(); got != want {
			t.Errorf("%+v has the retry class %d, want %d", out, got, want)
		}
	}
}

func TestARecurringErrorIsNotTransient(t *testing.T) {
	out := Outcome{Class: ClassExit, Message: "exit code 1: Connection reset by peer"}
	wasTransient := out.IsTransient()
	out.Cause = CauseRecurring
	if !wasTransient || out.IsTransient() {
		t.Errorf("it is transient at first: %v, and after it has recurred: %v", wasTransient, out.IsTransient())
	}
}
