# `.ci/run green`: runs the steps that have not passed for the source of HEAD. Nothing else reads the ledger. test/ledger/test.sh tests this file.

# Each line of the ledger is a run of a step: TIME STEP HASH pass|fail SECONDS COMMIT LOG.
green_dir=$cache/green
ledger=$green_dir/ledger

# green NAME... checks out HEAD, and continues with the scripts of that commit.
green() {
	if [[ -n ${SWATH_CI_IN_CHECKOUT:-} ]]; then
		unset SWATH_CI_IN_CHECKOUT
		run_missing "$@" 9>&- # a process that a test leaves behind must not keep the lock
		return
	fi
	# The path is always the same, so that Go's test results and node_modules are reused.
	local checkout=$green_dir/checkout source=$PWD commit
	commit=$(git rev-parse HEAD)
	[[ -z $(git status --porcelain) ]] || say "uncommitted changes are not tested"
	mkdir -p "$green_dir/logs" "$checkout"
	exec 9>"$green_dir/lock"
	if ! flock --nonblock 9; then
		say "waiting for another run in $checkout"
		flock 9
	fi
	touch "$ledger"
	cd "$checkout" || exit
	git init --quiet
	git fetch --quiet --update-shallow "$source" "$commit"
	check_out "$commit"
	rm -rf "$scratch" # exec runs no trap
	SWATH_CI_IN_CHECKOUT=yes exec .ci/run green "$@"
}

# check_out COMMIT also undoes what earlier steps have written.
check_out() {
	git checkout --quiet --force --detach "$1"
	git clean --quiet -ffdx --exclude /web/node_modules
}

# run_missing NAME... runs the steps without a pass for their hash, and reports all steps.
run_missing() {
	local commit step steps status=0
	local -A hashes
	commit=$(git rev-parse --short=12 HEAD)
	read -ra steps <<<"$(steps_named "$@" | failures_first | xargs)"
	prepare_steps "${steps[@]}"
	for step in "${steps[@]}"; do
		hashes[$step]=$({ go version && inputs_of "$step"; } | git hash-object --stdin | cut -c 1-16)
	done
	# A pass must mean the same in every run, so the user's settings for stress do not count.
	unset SWATH_CI_REPEATS
	SWATH_CI_BASE=$(stress_base)
	for step in "${steps[@]}"; do
		if [[ -n $(runs_of "$step" "${hashes[$step]}" pass) ]]; then
			reuse_pass "$step" "${hashes[$step]}"
		else
			check_out "$commit"
			run_step "$step"
			record "$step" "${hashes[$step]}" "$commit"
		fi
	done
	report "${steps[@]}" || status=1
	for step in "${steps[@]}"; do
		runs_of "$step" "${hashes[$step]}" fail | while read -r time _ _ _ _ failed_commit log; do
			say "$step failed with this source at $time, on $failed_commit: $log"
		done
	done
	report_times
	if ((status == 0)); then say "green on $commit: $*"; else say "NOT green on $commit: $*"; fi
	return $status
}

# steps_named NAME... prints each step once. A name is gate, a group or a step; faults is the group.
steps_named() {
	local name
	for name; do
		if [[ " gate ${groups[*]} " == *" $name "* ]]; then plan_of "$name"; else say "$name"; fi
	done | tr ' +' '\n' | awk '!seen[$0]++'
}

# failures_first moves the steps to the front whose latest run has failed, with any hash.
failures_first() {
	awk 'FILENAME != "-" { result[$2] = $4; next }
		result[$0] == "fail" { print; next }
		{ others = others $0 "\n" }
		END { printf "%s", others }' "$ledger" -
}

# runs_of STEP HASH RESULT prints lines of the ledger.
runs_of() { grep -F " $1 $2 $3 " "$ledger" || true; }

# record STEP HASH COMMIT keeps the result and the log of a step that has just ended.
record() {
	local result=fail time seconds log
	[[ ! -e $scratch/passed-$1 ]] || result=pass
	time=$(date -u +%Y-%m-%dT%H:%M:%SZ)
	read -r _ seconds < <(tail -n 1 "$scratch/times")
	log=$green_dir/logs/$1-${time//:/}-$$.log
	cp "$scratch/log-$1" "$log"
	say "$time $1 $2 $result $seconds $3 $log" >>"$ledger"
}

# reuse_pass STEP HASH gives the report an earlier pass, and what it has skipped.
reuse_pass() {
	local commit log
	read -r _ _ _ _ _ commit log < <(runs_of "$1" "$2" pass)
	say "=== $1: has passed on $commit"
	touch "$scratch/passed-$1"
	[[ ! -e $log ]] || sed -n 's/^skipped: //p' "$log" >>"$scratch/skipped"
}

# stress_base prints the last commit on which stress was green, or else the release. Commits of other branches do not count.
stress_base() {
	local commit
	for commit in $(git rev-list --abbrev-commit --abbrev=12 "$release..HEAD"); do
		if grep -qE " stress [^ ]+ pass [0-9]+ $commit " "$ledger"; then
			say "$commit"
			return
		fi
	done
	say "$release"
}

# inputs_of STEP prints the mode, the hash and the name of each file that can change the step's result.
inputs_of() {
	local packages pages entry file
	packages=$(packages_of "$1" | xargs | tr ' ' '|')
	if [[ $packages == everything ]]; then
		git ls-tree -r HEAD
		return
	fi
	packages=${packages:-none}
	pages=$(git grep -oE '[A-Za-z0-9_-]+\.md' -- '*_test.go' | sed 's|^|./|' | grep -E "^($packages)/[^/]*:" | sed 's/.*://' | xargs || true)
	git ls-tree -r HEAD | while IFS=$'\t' read -r entry file; do
		case $file in
		*/testdata/golden/* | */testdata/*.golden) [[ ./${file%%/testdata/*} =~ ^($packages)$ ]] || continue ;;
		*/testdata/*) ;;     # packages share other test data
		docs/reference/*) ;; # a test computes these names
		*_test.go) [[ ./${file%/*} =~ ^($packages)$ ]] || continue ;;
		python/test_*.py | test/wine/test_*.py | *.test.mjs) [[ $(owner_of "$file") == "$1" ]] || continue ;;
		docs/*.md | ARCHITECTURE.md | CHANGELOG.md | CONTRIBUTING.md) [[ " $pages " == *" ${file##*/} "* ]] || continue ;;
		esac
		say "$entry $file"
	done
}

# report_times prints the sum of the latest passes of each group's steps, with any hash.
report_times() {
	local tier
	for tier in gate "${groups[@]}"; do
		steps_named "$tier" | awk -v tier="$tier" 'FILENAME != "-" { if ($4 == "pass") seconds[$2] = $5; next }
			{ steps++ }
			$0 in seconds { timed++; total += seconds[$0] }
			END { if (timed) print "time of " tier ": " total " s for " timed " of its " steps " steps" }' "$ledger" -
	done
}
