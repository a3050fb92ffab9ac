// Package importer imports runs of other tools as a sweep.
//
// A file becomes a table with a run in each row. The names of the columns distinguish parameters from metrics,
// by the conventions of W&B, MLflow, Optuna and swath. For other tables, the user says which columns are
// parameters and metrics.
package importer
