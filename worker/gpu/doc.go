// Package gpu finds the machine's GPUs and the processes that use them. It makes the
// environment variables that show a process only some of the GPUs.
//
// # Data sources
//
// NVIDIA's driver is asked through nvidia-smi, AMD's through rocm-smi or amd-smi. The library behind
// nvidia-smi, NVML, would have to be loaded as C code, which a static program in Go cannot
// do; nvidia-smi is NVML's command line, comes with every driver, and answers in a hundredth of a
// second if the driver stays loaded. Its answers are read with care: a field may be "[N/A]", a line
// may be a warning, a driver may hang. None of this stops a worker: in the worst case it offers no
// GPU, and says why.
//
// # Vocabulary
//
//   - A reading is what the tools said at one time: devices, and processes on them.
//   - A device's ID is its UUID, if it has one. So the ID stays the same when a card falls
//     off the bus, and CUDA_VISIBLE_DEVICES means the same to every program.
//   - A GPU that is divided (MIG) is several devices, and not one itself.
//   - A foreign process is one on a device that belongs to no trial that was given the
//     device; see busydevices.go.
//
// # Sharing a machine
//
// Workers of different coordinators may run on one machine. They share its GPUs through claims, which are sockets in the kernel's abstract
// namespace (claims.go).
package gpu
