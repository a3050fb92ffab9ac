package worker

import (
	"fmt"
	"net"
	"os"
	"strconv"

	"swath/sweeps"
)

// An attempt may run on several machines at once, each with a worker. The first machine's attempt is reported like any other.
// Of the others only the output and the end are reported: their metrics, checkpoints and artifacts stay here.

// isSecondaryNode reports whether this worker runs a multi-node attempt with a rank above 0.
func (at *attempt) isSecondaryNode() bool { return at.start.Group != nil && at.start.Group.Rank > 0 }

// isPortTaken reports whether another program uses the port where the processes of an attempt are to meet on this machine.
func isPortTaken(g *sweeps.Rendezvous) bool {
	if g == nil || g.Rank > 0 {
		return false
	}
	l, err := net.Listen("tcp", fmt.Sprintf(":%d", g.Port))
	if err != nil {
		return true
	}
	_ = l.Close() // nobody has connected
	return false
}

// rendezvousEnv returns the rendezvous variables of an attempt. address is this machine's.
//
// # Multi-node trials
//
// With `resources: {machines: N}`, the processes of a trial find each other through these variables:
//
//	MASTER_ADDR              The address of the first machine. PyTorch, DeepSpeed and Lightning read it.
//	MASTER_PORT              The rendezvous port on the first machine.
//	NNODES                   The number of machines.
//	NODE_RANK                The index of this machine, from 0. Lightning reads it.
//	PET_MASTER_ADDR          The same as `MASTER_ADDR`. `torchrun` reads the `PET_` variables in place of its flags.
//	PET_MASTER_PORT          The same as `MASTER_PORT`.
//	PET_NNODES               The same as `NNODES`.
//	PET_NODE_RANK            The same as `NODE_RANK`.
//	PET_NPROC_PER_NODE       The number of processes on each machine: one per GPU, and at least one. A trial with several GPUs
//	                         on one machine gets it as well.
//	JAX_COORDINATOR_ADDRESS  The address and port of the first machine. JAX reads it.
//	JAX_NUM_PROCESSES        The number of machines. Pass it to `jax.distributed.initialize`.
//	JAX_PROCESS_ID           The index of this machine. Pass it to `jax.distributed.initialize`.
//	GLOO_SOCKET_IFNAME       The network interface of this machine's address, for PyTorch with Gloo, unless the worker has
//	                         this variable.
//
// If the trial has at most one GPU per machine, scripts without a launcher, including DeepSpeed scripts, also get:
//
//	WORLD_SIZE        The number of machines.
//	RANK              The index of this machine.
//	LOCAL_RANK        Always 0.
//	LOCAL_WORLD_SIZE  Always 1.
func rendezvousEnv(g *sweeps.Rendezvous, gpus int, address string) []string {
	if g == nil {
		if _, set := os.LookupEnv("PET_NPROC_PER_NODE"); gpus > 1 && !set { // torchrun's default of one process would leave GPUs idle
			return []string{"PET_NPROC_PER_NODE=" + strconv.Itoa(gpus)}
		}
		return nil
	}
	processes := max(1, gpus) // on each machine: one for each GPU
	env := []string{
		"MASTER_ADDR=" + g.Address, "MASTER_PORT=" + strconv.Itoa(g.Port),
		"NNODES=" + strconv.Itoa(g.Machines), "NODE_RANK=" + strconv.Itoa(g.Rank),
		"PET_MASTER_ADDR=" + g.Address, "PET_MASTER_PORT=" + strconv.Itoa(g.Port),
		"PET_NNODES=" + strconv.Itoa(g.Machines), "PET_NODE_RANK=" + strconv.Itoa(g.Rank),
		"PET_NPROC_PER_NODE=" + strconv.Itoa(processes),
		"JAX_COORDINATOR_ADDRESS=" + net.JoinHostPort(g.Address, strconv.Itoa(g.Port)),
		"JAX_NUM_PROCESSES=" + strconv.Itoa(g.Machines), "JAX_PROCESS_ID=" + strconv.Itoa(g.Rank),
	}
	if processes == 1 { // the command itself is the process; otherwise a launcher numbers the processes that it starts
		env = append(env, "WORLD_SIZE="+strconv.Itoa(g.Machines), "RANK="+strconv.Itoa(g.Rank), "LOCAL_RANK=0", "LOCAL_WORLD_SIZE=1")
	}
	// Gloo listens where the host's name points to, which is often 127.0.0.1, unless it is told the network interface.
	const gloo = "GLOO_SOCKET_IFNAME"
	if _, isSet := os.LookupEnv(gloo); !isSet {
		if name := networkInterfaceOf(net.ParseIP(address)); name != "" {
			env = append(env, gloo+"="+name)
		}
	}
	return env
}

// networkInterfaceOf names the network interface that has an address; empty if there is none.
func networkInterfaceOf(ip net.IP) string {
	list, err := net.Interfaces()
	if ip == nil || err != nil {
		return ""
	}
	for _, i := range list {
		addrs, err := i.Addrs()
		if err != nil {
			continue
		}
		for _, a := range addrs {
			if n, ok := a.(*net.IPNet); ok && n.IP.Equal(ip) {
				return i.Name
			}
		}
	}
	return ""
}
