# Simulated machines and real schedulers. These steps need root.

# Tests swath up, Slurm, full disks, several accounts and the long journeys.
step_system() {
	check_machine
	needs_sshd
	needs chromium chromium
	if ((EUID == 0)); then debian slurm-wlm munge cron; else missing+=" slurm"; fi
	local -x JOURNEYS_CONDA JOURNEYS_APPTAINER SWATH_FRAMEWORKS
	JOURNEYS_CONDA=$(for_journeys conda "$conda")
	JOURNEYS_APPTAINER=$(for_journeys apptainer "$apptainer")
	SWATH_FRAMEWORKS=$(frameworks_python)
	tests_of system -p 1
}

# check_network finds out whether test/system can build a network of namespaces.
check_network() {
	local try=swath-try-$$-$1
	if [[ $(id -u) != 0 || ! -w /dev/net/tun ]] || ! ip netns add "$try" 2>/dev/null; then
		skip "the $1 test: it needs root, network namespaces and /dev/net/tun"
		return 1
	fi
	ip netns del "$try" || exit
}

# Runs simulated machines in network namespaces, on a network that loses, delays and reorders packets.
step_network() {
	needs_sshd
	check_network network || return 0
	each_seed network 1
}
seeds_network() { one_by_one "$@" tests_of network -netns -netns.seed; }

# Lets five users share a lab on such a network, while its machines fail.
step_lab() {
	needs_sshd
	check_network lab || return 0
	each_seed lab 1
}
seeds_lab() { one_by_one "$@" tests_of lab -exec 'unshare --net' -lab.events 4 -lab.seed; }

# Follows the Kubernetes guide on a real cluster with one node, which runs in its own namespaces. The step mostly waits.
step_kubernetes() {
	local cluster=$PWD/test/kubernetes/cluster.sh state=$scratch/kubernetes tools
	tools=$cache/kubernetes-$kubernetes
	if [[ $(id -u) != 0 || ! -d /sys/fs/cgroup/memory ]] || ! unshare --net --mount --cgroup true 2>/dev/null; then
		skip "Kubernetes: the cluster needs root, namespaces and cgroup v1"
		return
	fi
	if [[ ! -f $tools/done ]]; then
		"$cluster" install "$tools" "$kubernetes" || cannot_install "Kubernetes: it needs micromamba, conda-forge and Debian 12's packages"
		touch "$tools/done"
	fi
	build_swath
	if tests_of kubernetes -v -exec "'$cluster' run '$tools' '$state' '$scratch/bin/swath'"; then
		return
	fi
	[[ -e $state/starting ]] || return 1
	skip "Kubernetes: the cluster does not start on this machine"
}

# check_namespaces finds out whether test/schedulers can isolate a scheduler.
check_namespaces() {
	unshare --net --uts --pid --fork --kill-child --mount-proc sh -c 'ip link set lo up && hostname localhost' 2>/dev/null && return
	skip "$1: it needs Linux, root and namespaces"
	return 1
}

# Runs a sweep on a real Ray, and stops a job halfway. The test lets Ray reach only loopback.
step_ray() {
	check_namespaces Ray || return 0
	SWATH_RAY=$(python_with "ray[default]==$ray")
	export SWATH_RAY
	tests_of ray
}

# Runs a sweep on a real Grid Engine through the example adapter, and deletes a job halfway.
step_gridengine() {
	check_namespaces "Grid Engine" || return 0
	debian gridengine-master gridengine-exec
	tests_of gridengine
}
