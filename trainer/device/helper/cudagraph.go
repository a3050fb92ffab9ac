//go:build linux

package main

import (
	"math/big"
	"runtime"
	"slices"
	"unsafe"
)

// record makes a graph of the launches, in which those that do not depend on each other run side by side.
func (c *cuda) record(launches []launch) (replay func() error, err error) {
	if err := c.compileMissing(launches); err != nil {
		return nil, err
	}
	var graph, executable uintptr
	if err := c.failed("recording", c.GraphCreate(&graph, 0)); err != nil {
		return nil, err
	}
	defer c.GraphDestroy(graph) // the executable graph is a copy
	var pin runtime.Pinner
	defer pin.Unpin()
	nodes := make([]uintptr, len(launches))
	for i, earlier := range dependencies(launches, c.kernels) {
		var after []uintptr
		for _, j := range earlier {
			after = append(after, nodes[j])
		}
		code := c.GraphAddKernelNode(&nodes[i], graph, unsafe.SliceData(after), uintptr(len(after)), c.newKernelNode(&launches[i], &pin))
		if err := c.failed("recording kernel "+launches[i].kernel, code); err != nil {
			return nil, err
		}
	}
	err = c.failed("recording", c.GraphInstantiateWithFlags(&executable, graph, 0))
	return func() error { return c.failed("computing", c.GraphLaunch(executable, c.stream)) }, err
}

// dependencies returns the earlier launches that each launch must wait for: those that share a buffer with it, if one of the two
// writes to that buffer. The results are then those of launching one after the other.
func dependencies(launches []launch, kernels map[string]*cudaKernel) [][]int {
	all := make([][]int, len(launches))
	ancestors := make([]big.Int, len(launches)) // a set of launches for each
	writer, readers := map[buffer][]int{}, map[buffer][]int{}
	for i, l := range launches {
		var conflicts []int
		for position, a := range l.args {
			if a.buffer == 0 {
				continue
			}
			conflicts = append(conflicts, writer[a.buffer]...)
			if kernels[l.kernel].writes[position] {
				conflicts = append(conflicts, readers[a.buffer]...)
				writer[a.buffer], readers[a.buffer] = []int{i}, nil
			} else {
				readers[a.buffer] = append(readers[a.buffer], i)
			}
		}
		// Each edge costs time in every replay, so those that others imply are left out.
		slices.Sort(conflicts)
		for _, j := range slices.Backward(conflicts) {
			if known := &ancestors[i]; j != i && known.Bit(j) == 0 {
				all[i] = append(all[i], j)
				known.SetBit(known.Or(known, &ancestors[j]), j, 1)
			}
		}
	}
	return all
}
