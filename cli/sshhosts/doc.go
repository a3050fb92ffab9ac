// Package sshhosts manages swath on the machines that the user reaches with ssh. It has `swath up`, `swath down` and the login over SSH.
//
// The directory up/ of the user's home has a record of each host, and of the server if the coordinator runs on one (`up --on`). To act on
// a host, swath copies its binary there and runs a hidden command, which reads a request from standard input. Each request describes the
// desired state, so repeating `swath up` repairs and upgrades a cluster.
package sshhosts
