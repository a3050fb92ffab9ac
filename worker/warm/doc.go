// Package warm starts trials of Python programs quickly. Most of a short trial is often the import of packages such
// as torch. So a worker keeps a template: a Python process that has done the program's imports. Each trial is a fork of
// the template. template.py is the program of the template; warm_linux.go is the other side.
//
// # Rules
//
//   - A trial starts plainly, as without this package, unless the template has proved that a fork behaves like a new
//     process. The reason is returned for display.
//   - The template never runs code of the program. It reads which installed modules the program imports before it does
//     anything else, and imports the same modules in the same order. The fork then runs the program from its beginning.
//   - A fork runs the program only after the caller has its process and says so. If anything dies before that, the fork
//     exits on its own, and the trial starts plainly. So no trial runs twice, and none runs unasked.
//   - A fork is a child of the caller, not of the template: the template's child forks it and ends, and the caller
//     adopts orphans meanwhile. So the caller learns how a fork ends, even if the template has ended.
//   - What a new process has of its own is renewed after the fork: random state, environment, streams, the times and
//     keys that the standard library keeps. The seed of hashes is the exception: the forks of a template share it.
//   - A template ends with its caller, when no trial came for long, when a file that it has read changes (installed
//     ones are looked at once a second), and before any other process if the machine runs out of memory.
package warm
