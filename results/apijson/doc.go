// Package apijson defines the JSON objects for sweeps, events, workers, usage and the audit log, which commands print
// with --json and the dashboard's server returns.
//
// The keys are a released interface: add keys if needed, but never rename or remove one. The JSON form of a trial is
// [results.Row.AppendJSON], and that of a sweep's summary is [analysis.Conclusion].
package apijson
