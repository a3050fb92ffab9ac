// Package analysis draws statistical conclusions from the trials of a sweep: which configuration is the best, which
// differences are significant, and which parameters matter.
//
// It reads the rows and datasets of package results, which does not import it. Commands, figures, reports, notifications
// and the dashboard all present the same [Conclusion], so that they agree.
//
// # Entry points
//
//   - [Conclude] and [ConcludeDataset] group trials that differ only in their seed into a [Setting] (a configuration),
//     rank the settings by their means, and estimate the [Effect] of each parameter. [Conclusion.By] regroups the
//     settings, and [Conclusion.CheckConvergence] warns if longer training could change the ranking.
//   - [ImportancesOf] ranks parameters by PED-ANOVA. [InteractionsOf] attributes variance to parameters and their pairs by fANOVA.
//   - [CompareTrials] lists the differences between trials. [PairsOf] compares two sweeps on the configurations that they share.
//   - [ReplayStops] shows what an early-stopping rule would have done to recorded curves.
//   - [Report] prints the summary at the end of a sweep, and [Brief] is its short form for notifications.
//
// # Statistical model
//
// The unit of comparison is the setting, so additional seeds for one setting change no other mean. Trials that failed,
// diverged or were stopped early are counted, but excluded from the means. The variance between seeds is pooled over all
// settings, unless Levene's test rejects equal variances; then intervals use Welch's approximation. Comparisons with the
// best setting and between the levels of a parameter are Bonferroni-corrected at a confidence level of 95%.
//
// The package is pure: it uses no clock, disk or network, and its random generators have fixed seeds.
package analysis
