// Package storetest has test suites for the stores of a coordinator. It also has stores in memory, for tests and
// simulations, and wrappers that make a store fail.
//
// The suites [TestStore], [TestMetricStore] and [TestLogStore] verify only the contracts in coordinator/stores.go, so
// that a new store is accepted if it passes them. What a contract leaves open, the suites leave open, too: for example,
// the time of a point is kept only to the millisecond.
//
// [Mem], [MemMetrics] and [MemLogs] keep everything in memory. They copy every record that they take or return. So a
// test fails if a caller changes a record after it was handed over. Closing such a store loses nothing: the same value
// stands for the reopened store. That is how a simulation survives the crash of its coordinator.
package storetest
