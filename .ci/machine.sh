# A user's machine on which tests that are not isolated fail: it has GPUs, a Slurm job, a login and swath's settings. See testutil.Isolate.

# Its path is the same in each run of a checkout, because Go reuses a test's result only if the variables that it has read are unchanged.
machine=$cache/machine-$(pwd -P | cksum | cut -d ' ' -f 1)
unused_address=127.0.0.1:27499

# make_machine creates the machine's programs and home directory. The programs record their calls.
make_machine() {
	local tool
	rm -rf "$machine"
	mkdir -p "$machine/bin" "$machine/home/.swath/identities"
	for tool in nvidia-smi rocm-smi amd-smi sbatch squeue scancel; do
		cat >"$machine/bin/$tool" <<-SCRIPT
			#!/bin/sh
			echo "$tool \$*, in \$PWD" >>"$machine/calls"
		SCRIPT
	done
	cat >>"$machine/bin/nvidia-smi" <<-'SCRIPT'
		case $1 in --query-gpu=index,*)
		echo '0, GPU-c1c1c1c1-0000-0000-0000-000000000000, 00000000:01:00.0, NVIDIA A100, 40960, 0'
		echo '1, GPU-c1c1c1c1-0000-0000-0000-000000000001, 00000000:02:00.0, NVIDIA A100, 40960, 0'
		esac
	SCRIPT
	chmod +x "$machine"/bin/*
	say "$unused_address" >"$machine/home/.swath/identities/login"
	printf '[commit]\ngpgsign = true\n[gpg]\nprogram = false\n' >"$machine/home/.gitconfig"
	on_machine go telemetry off # otherwise, Go keeps its counters in the home directory
	list_home >"$machine/home-before"
}

list_home() { find "$machine/home" -type f -exec cksum {} + -o -print | sort; }

# on_machine COMMAND... runs a command in the machine's environment.
on_machine() {
	local name go_settings=()
	for name in GOCACHE GOMODCACHE GOPATH GOENV; do go_settings+=("$name=$(go env "$name")"); done
	"${unprivileged[@]}" env -u XDG_CONFIG_HOME "${go_settings[@]}" PYTHONUSERBASE="${PYTHONUSERBASE:-$HOME/.local}" \
		HOME="$machine/home" PATH="$machine/bin:$PATH" CUDA_VISIBLE_DEVICES=1 \
		SLURM_JOB_ID=4242 SLURMD_NODENAME=node7 SLURM_NTASKS=2 SLURM_PROCID=1 SLURM_TMPDIR=/tmp SBATCH_PARTITION=gpu SBATCH_GPUS=2 \
		SWATH_HOME="$machine/home/.swath" SWATH_COORDINATOR="$unused_address" SWATH_SLOTS=7 SWATH_GPUS=1 SWATH_VERBOSE=true SWATH_LEASE=1s \
		WANDB_MODE=disabled MLFLOW_TRACKING_URI="http://$unused_address" OMP_NUM_THREADS=3 COLUMNS=43 NO_COLOR=1 TERM=dumb "$@"
}

# unprivileged holds a command that runs its arguments without root's privileges. In a user namespace, root becomes an ordinary user who
# still owns the checkout and Go's caches. The account nobody would not do: there, its ID also stands for all unmapped accounts, so swath
# does not trust it.
unprivileged=(unshare --map-user=1000 --map-group=1000)
check_unprivileged() {
	if ((EUID != 0)); then
		unprivileged=(env)
	elif ! "${unprivileged[@]}" true 2>/dev/null; then
		unprivileged=(env)
		skip "the default tier without root, which needs user namespaces"
	fi
}

# machine_is_unused fails if the machine's programs were called, or its home directory has changed.
machine_is_unused() {
	list_home | diff "$machine/home-before" - >>"$machine/calls" || true # the file shows the difference
	[[ -s $machine/calls ]] || return 0
	say "the tests have used the user's programs or home directory:"
	sort -u "$machine/calls"
	go clean -testcache # otherwise, the next run would not repeat the tests that have passed
	return 1
}
