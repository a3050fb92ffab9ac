package exec

import (
	"strings"

	"swath/internal/lazyregexp"
	"swath/sweeps"
)

// OutcomeOfFailedRun returns the outcome of an attempt whose script exited with code 0, although the W&B client reported its last
// run as failed. runOutput is the end of what the script printed during that run.
func OutcomeOfFailedRun(attemptDir, runOutput string) sweeps.Outcome {
	if end, _ := reportedEnd(ReportFile(attemptDir)); end != nil {
		return sweeps.Outcome{Class: sweeps.ClassOK} // the script's own end decides, and any other class would have failed the attempt
	}
	return classifyFailedRun(runOutput, lastLines(logFile(attemptDir, Stderr)), lastLines(logFile(attemptDir, Stdout)))
}

// classifyFailedRun decides the class by the last exception in the first output that has one, or else by an error message.
func classifyFailedRun(outputs ...string) sweeps.Outcome {
	var c cause
	for _, output := range outputs {
		lines := messageLines(tracebackSeparator.Replace(output))
		if all := findTracebacks(lines); len(all) > 0 {
			fatal := lastFatalIndex(all)
			if controlFlowException().MatchString(lines[all[fatal].nameLine]) {
				return sweeps.Outcome{Class: sweeps.ClassOK}
			}
			c = cause{line: all[fatal].summaryLine(lines), text: chainMessages(lines, all[:fatal+1])}
			break
		}
		if c.line == "" {
			c, _ = lastErrorIn(lines) // unlike in causeOf, the last line explains nothing, because the script continued
		}
	}
	out := sweeps.Outcome{Class: sweeps.ClassExit, Message: "the W&B run failed"}
	if c.line != "" {
		out.Message += ": " + c.line
	} else {
		out.Message += ", and printed no error; hint: if the script has recovered from one, end it with wandb.finish()"
	}
	if isOutOfMemory(c.text, false) {
		out.Class = sweeps.ClassOOM
		out.Device = IsGPUMemoryError(c.text)
	} else if isKeyboardInterrupt(c.line) {
		out.Cause = sweeps.CauseInterrupt
	}
	return out
}

// tracebackSeparator gives tracebacks their own lines. One may begin on the line of a progress bar, and the client prints some with a prefix.
var tracebackSeparator = strings.NewReplacer(
	"Group "+tracebackHeader, "Group "+tracebackHeader, // messageLines needs this header as it is
	tracebackHeader, "\n"+tracebackHeader,
	"wandb: ERROR ", "",
)

// controlFlowException matches the exceptions that end a run on purpose: an exit with code 0 (SystemExit, GeneratorExit, click's Exit),
// and Optuna's TrialPruned. The client reports every exception that leaves a with statement as a failure.
var controlFlowException = lazyregexp.New(`^[\w.<>]*(?:Exit(?:: (?:0|None|False))?$|TrialPruned(?::|$))`)
