// Package wire converts between the domain's types and protobuf, in both directions. It
// also has the clients that talk to a coordinator in the domain's types. Apart from it,
// only coordinator/api knows protobuf.
//
// The command line uses [Client], and a worker uses [Session]. The messages of a session are plain Go
// types ([WorkerMessage], [CoordinatorMessage]); proto/swath/v1/worker.proto says what they mean.
//
// Errors keep their class across the network. This package maps the classes of sweeps/errors.go to gRPC codes and back, and cli.Run maps them
// to exit codes.
package wire
