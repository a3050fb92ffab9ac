package sweeps

import "swath/internal/lazyregexp"

// transientErrors matches how common HTTP clients, API libraries and operating systems report rate limits and network errors. A
// status number counts only beside a word that marks it as one.
var transientErrors = lazyregexp.New(`(?i)` +
	`rate[ _-]?limit(?:ed|[ _-]?(?:error|exce|reached))|too ?many ?requests|throttling ?exception|overloaded[ _]?error|` +
	`(?:\bhttp(?:/[\d.]+)?(?: ?error)?|\bstatus(?:[ _]?code)?|error code|returned error)["':= ]+(?:429|50[234]|529)\b|\b429 (?:resource|quota)|` +
	`service ?unavailable|bad gateway|gateway time-?out|` +
	`\b(?:api|client|new|requests\.exceptions\.)?connect(?:ion|or)? ?(?:error|reset|refused|aborted|closed|lost|broken|timed out|timeout)|lost connection|` +
	`(?:remote|server) ?disconnected|remoteprotocolerror|incompleteread|chunkedencodingerror|urlopen error|max retries exceeded with url|` +
	`(?:read|api)timeout|read (?:operation )?timed out|socket hang up|` +
	`name resolution|name or service not known|could not resolve host|(?:failed to|could ?n[o']t) connect|network is unreachable|no route to host|` +
	`\b(?:econnreset|econnrefused|etimedout|eai_again)\b`)

// learningRate matches words that would otherwise look like the start of "rate limit".
var learningRate = lazyregexp.New(`(?i)(?:learning|dropout|error)[ _-]rate`)

// FailedTransiently reports whether the trial failed on a rate limit or a network error, which says nothing about its parameters.
// It reads the script's own error message, so it also applies to trials that older workers ran.
func (t *Trial) FailedTransiently() bool {
	return t.State == TrialFailed && t.Outcome.Class == ClassExit && transientErrors().MatchString(learningRate().ReplaceAllString(t.Outcome.Message, ""))
}
