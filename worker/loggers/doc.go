// Package loggers reads what a trial's program gives to loggers that write files, and adds the metrics to the trial's
// report file. So a program that only calls SummaryWriter.add_scalar or mlflow.log_metric has metrics, without any
// setting. It also follows the run files of a W&B client that does not report to the server of package wandb.
//
// # Vocabulary
//
//   - An event file is what PyTorch, tensorboardX, TensorFlow, Keras and Lightning write for TensorBoard. It has events,
//     one after the other. An event has a time, a step, and values with tags.
//   - A scalar is a value that is one number. Images, histograms and texts are left out.
//   - A run is what one mlflow.start_run makes: a directory with a file for each metric.
//   - The watcher looks for the files of all running trials of a worker, and follows them.
//
// # Which files are a trial's
//
//   - Files in the trial's own directories, for artifacts and checkpoints, and in its view of the project. MLflow's runs are there: see [Environ].
//   - Event files that a process of the trial has open, on Linux.
//   - Event files below the working directory that were made since the trial began, if their name has the number of
//     a process of the trial. If the name has no such number, no other trial may have run there at the same time.
//     Without /proc, the same holds if that process ended before it was seen.
//   - W&B run files that have the attempt's mark, wherever they are found: see wandb.go.
//
// # Names
//
// A metric has the name that the program gave to the logger. If several directories have the same name, the metric's name
// says which: see metricNamer.metricName.
//
// # Rules
//
//   - The values do not count for metrics that the program reports. Package scrape chooses between them and printed values.
//   - The event files of a resumed attempt continue the metrics of earlier attempts: see inheritedfiles.go.
//   - How far the files were read is kept in the attempt's directory, for the next agent.
//   - Short trials cost nothing: the watcher looks only at trials that have run for a moment.
package loggers
