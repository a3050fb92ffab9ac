# The randomized tests. Their seeds are in test/seeds.txt, unless `.ci/run explore` draws new ones.

exploring=

# each_seed STEP COUNT calls `seeds_STEP FIRST COUNT` for each of the step's lines in test/seeds.txt, or explores COUNT new seeds.
each_seed() {
	if [[ -n $exploring ]]; then
		explore_seeds "$@"
		return
	fi
	local name first count found='' status=0
	while read -r name first count _ || [[ -n $name ]]; do
		[[ -n $name && $name != \#* ]] || continue
		if ! declare -F "seeds_$name" >/dev/null || [[ ! "$first $count" =~ ^(0|[1-9][0-9]*)\ [1-9][0-9]*$ ]]; then
			say "test/seeds.txt: expected a randomized step, a first seed and a count, but found: $name $first $count"
			return 1
		fi
		[[ $name == "$1" ]] || continue
		found=yes
		say "seeds: $count from $first"
		"seeds_$name" "$first" "$count" </dev/null || status=1
	done <test/seeds.txt
	if [[ -z $found ]]; then
		say "test/seeds.txt has no line for $1"
		return 1
	fi
	return $status
}

# explore_seeds STEP COUNT runs new seeds, and records those that fail as lines for test/seeds.txt.
explore_seeds() {
	local first=$((RANDOM << 30 | RANDOM << 15 | RANDOM)) log=$scratch/explore-$1 lines
	say "seeds: $2 from $first"
	if "seeds_$1" "$first" "$2" 2>&1 | tee "$log"; then
		return
	fi
	lines=$(sed -nE "s#.*(--- FAIL: .*/seed|-sim\.seed )([0-9]+).*#$1 \2 1#p" "$log" | sort -u)
	say "${lines:-$1 $first $2}" >>"$scratch/seeds"
	return 1
}

# one_by_one FIRST COUNT COMMAND... runs a test that takes a single seed once for each seed. The last argument is the flag for the seed.
one_by_one() {
	local seed status=0
	for ((seed = $1; seed < $1 + $2; seed++)); do
		"${@:3}" "$seed" || status=1
	done
	return $status
}

# The gate's sample of the steps sim and faults.
step_seeds() {
	seeds_sim 21 500
	check_faults || return 0
	seeds_faults 0 3
}

# Simulates clusters whose workers, coordinator and store fail.
step_sim() { each_seed sim 3000; }
seeds_sim() { gotest -tags "$tags" ./coordinator/dispatch -count=1 -timeout 20m -run 'TestSimulation(WithBadHosts)?$' -sim.first "$1" -sim.seeds "$2"; }

# Runs random sequences of commands against a real coordinator and worker.
step_sequences() { each_seed sequences 18; }
seeds_sequences() { gotest -tags "$tags" ./test/smoke -count=1 -run 'TestRandomSequences$' -sequence.first "$1" -sequence.count "$2"; }

# Edits code and data at random while sweeps run, and compares the warnings with what the trials read.
step_inputs() {
	if [[ $(go env GOHOSTOS) != linux ]]; then
		skip "random edits: the test needs Linux"
		return
	fi
	each_seed inputs 36
}
seeds_inputs() { tests_of inputs -inputs.first "$1" -inputs.count "$2"; }

# Runs sweeps under random faults, and checks that no checkpoint is lost.
step_faults() {
	check_faults || return 0
	each_seed faults 10
}
seeds_faults() { tests_of faults -fault.steps 10 -fault.parallel 10 -fault.first "$1" -fault.count "$2"; }

# check_faults finds out whether test/faults can run here.
check_faults() {
	if [[ $(go env GOHOSTOS) != linux ]]; then
		skip "random faults: the test needs Linux"
		return 1
	fi
	[[ $(id -u) == 0 ]] || skip "full disks among the random faults: they need root"
}

# Runs random faults during an upgrade. Three consecutive seeds start with a released coordinator, released workers, and both. The
# release is built once, and kept with the tools.
step_upgrade() {
	local dir=$scratch/released binary=$cache/swath-$release
	check_faults || return 0
	if [[ ! -x $binary ]]; then
		git cat-file -e "$release^{commit}" || cannot_install "release $release: the git history does not have it"
		mkdir -p "$dir" "$cache"
		git archive "$release" | tar -x -C "$dir"
		(cd "$dir" && go build -o "$binary.$$" .)
		mv "$binary.$$" "$binary"
	fi
	each_seed upgrade 3
}
seeds_upgrade() { tests_of faults -fault.steps 6 -fault.released "$cache/swath-$release" -fault.first "$1" -fault.count "$2"; }

# Kills the coordinator with SIGKILL at random moments. A long run of 200 rounds takes five minutes, and is started by hand.
step_crash() { each_seed crash 1; }
seeds_crash() { one_by_one "$@" gotest -tags "$tags" ./coordinator/api -count=1 -timeout 20m -run 'TestCrash$' -crash.rounds 20 -crash.seed; }

# fuzz PACKAGE NAME LENGTH runs one fuzz test. Go's fuzzer sometimes fails when its time is up, although it
# found nothing (golang/go#75804). This does not count as a failure: for a real finding, the fuzzer saves the
# input and prints its path. Minimizing an input is limited to 200 calls, because it would take all of the
# time for inputs of some kilobytes.
fuzz() {
	local log=$scratch/fuzz
	if gotest "$1" -run '^$' -fuzz "^$2\$" -fuzztime "$3" -fuzzminimizetime 200x -parallel 2 2>&1 | tee "$log"; then
		return
	fi
	if grep -q '^    context deadline exceeded$' "$log" && ! grep -q -e 'Failing input' -e 'panic' -e '_test.go:' "$log"; then
		say "the fuzzer ran out of its time and found nothing (golang/go#75804)"
		return
	fi
	return 1
}

# Fuzzing is not repeatable, so only explore runs it. The step test runs the saved inputs.
step_fuzz() {
	local tests file name status=0
	tests=$(git grep --untracked -oE '^func Fuzz[A-Za-z0-9_]*' -- '*_test.go')
	while IFS=': ' read -r file _ name; do
		say "${file%/*} $name"
		fuzz "./${file%/*}" "$name" 3s </dev/null || status=1
	done <<<"$tests"
	return $status
}
