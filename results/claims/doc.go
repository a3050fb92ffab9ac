// Package claims tests the results that a sweep's author expects against the measured results.
//
// Its estimates come from package analysis, so claims and the summary agree. A claim is supported if it holds throughout all 95%
// confidence intervals, not supported if it holds nowhere in one of them after Bonferroni correction, and undecided otherwise.
//
// A verdict becomes undecided if missing trials could contradict it, if the best configurations contradict the average, if it depends on
// counting the best value of a curve instead of the last, or if an adaptive search chose the other parameters.
package claims
