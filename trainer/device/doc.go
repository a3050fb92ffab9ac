// Package device computes a model's operations on a GPU, or on any other device that OpenCL finds. A [Device]
// implements nn.Device: operations launch kernels on it. Package kernels has the source of the kernels.
//
// A helper program loads the library of the GPU's driver. swath embeds the helper and starts it. The comment of
// program helper says why it is a separate program, and package wire is the protocol between the two. build.sh
// builds the programs that are embedded here.
//
// Each operation of package nn has a method launch in addition to Do, which launches kernels on the memory that Do would use.
// This package keeps the GPU's copies of that memory. The first training step records the launches of all its nets, and later
// steps replay them. Models, data, metrics and checkpoints are the same on every device. Because only the helper loads the
// driver, the swath binary stays statically linked.
//
// A trial whose GPU is full does not fall back to the CPU. It waits for up to five minutes to start there, and then fails as out of memory. The
// DCGAN's swd and diversity are computed on the GPU, always in float32, and take about 140 MB of its memory with the default parameters.
package device
