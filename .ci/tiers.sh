# Which steps the gate and each group run, and which step runs each test.

groups=(faults clusters platforms integrations)

# plan_of TIER prints the entries of a tier for run_plan. Steps with short leases never overlap with others: on a saturated machine,
# leases expire without a fault.
plan_of() {
	case $1 in
	gate) say install+quickstart tiers format scripts test lint types proto web pylint docs manual wheel journeys seeds ;;
	faults) say race stress sim crash sequences inputs faults upgrade ;;
	clusters) say system network lab kubernetes ray gridengine ;;
	platforms) say build release macos wine gpu ;;
	integrations) say e2e slow browser+statistics frameworks callbacks optuna ;;
	explore) say race network lab sim fuzz crash sequences inputs faults upgrade ;;
	*)
		say "unknown group $1; the groups are: ${groups[*]}" >&2
		return 2
		;;
	esac
}

# owner_of FILE prints the step that runs a test file, for the files that `go test ./...` leaves out. The first match counts.
owner_of() {
	case $1 in
	test/e2e/*) say e2e ;;
	test/faults/*) say faults ;;
	test/frameworks/*) say frameworks ;;
	test/inputs/*) say inputs ;;
	test/journeys/reboots_*) say system ;; # it takes four minutes
	test/journeys/cluster_*) say system ;; # it needs a browser
	test/journeys/slurm_* | test/journeys/containers_*) say system ;;
	test/journeys/*) say journeys ;;
	test/kubernetes/*) say kubernetes ;;
	test/schedulers/gridengine_*) say gridengine ;;
	test/schedulers/ray_*) say ray ;;
	test/system/lab_*) say lab ;;
	test/system/netns_*) say network ;;
	test/system/*) say system ;;
	test/wine/test_windows.py) say wine ;;
	python/test_swath.py) say wheel ;;
	python/test_optimize.py | python/test_servers.py) say optuna ;;
	python/test_integrations.py) say callbacks ;;
	web/test/numbers.test.mjs | web/test/elapsed.test.mjs | web/test/outputtail.test.mjs) say web ;;
	web/test/*) say browser ;;
	esac
}

# packages_of STEP prints regular expressions for the packages whose Go tests a step compiles. The files of a package share helpers, so a step depends on
# all of them. It prints "everything" for a step that reads all files, or might. `.ci/run green` trusts this list: if you give a step another
# package, add it here.
packages_of() {
	case $1 in
	install | quickstart | release | wheel | optuna | callbacks | browser | wine) ;;
	e2e | faults | frameworks | inputs | journeys | kubernetes) say "./test/$1" ;;
	system) say ./test/system ./test/journeys ;;
	lab | network) say ./test/system ;;
	gridengine | ray) say ./test/schedulers ;;
	upgrade) say ./test/faults ;;
	seeds) say ./test/faults ./coordinator/dispatch ;;
	sim) say ./coordinator/dispatch ;;
	crash) say ./coordinator/api ;;
	sequences) say ./test/smoke ;;
	statistics) say ./results/calibration ;;
	slow) slow_packages ;;
	race) race_packages && say ./sweeps/spec ./test/smoke ;;
	macos) say ./test/{smoke,journeys} ./worker/{capacity,keeper,loggers} ;;
	gpu) say ./trainer './trainer/.*' ./cli/clustercmd ./test/e2e ;;
	*) say everything ;;
	esac
}

go_test_pattern='^func (Test|Fuzz)[A-Za-z0-9_]*\([a-z_]+ \*testing\.[TF]\)'

# test_files prints all files that have tests.
test_files() {
	git grep --untracked -lE "$go_test_pattern" -- '*_test.go' ':!*/testdata/*'
	git grep --untracked -l '' -- '*/test_*.py' '*.test.mjs' ':!*/testdata/*'
}

# files_of STEP prints the test files of a step.
files_of() {
	local file
	for file in $(test_files); do
		[[ $(owner_of "$file") != "$1" ]] || say "$file"
	done
}

run_tiers() {
	local tier plan=
	for tier; do
		plan+=" $(plan_of "$tier")"
	done
	# shellcheck disable=SC2086 # one argument for each entry
	run_plan $plan
}

# Checks that every step and every test file belongs to the gate or to a group.
step_tiers() {
	local tier name file planned default status=0
	planned=$(for tier in gate "${groups[@]}"; do plan_of "$tier"; done | tr ' +' '\n')
	# Only explore runs fuzz, because it is not repeatable.
	for name in $(all_steps | grep -vxF -e "$planned" -e fuzz); do
		say "the step $name belongs to no tier: add it to plan_of in .ci/tiers.sh"
		status=1
	done
	for name in $(say "$planned" | grep -vxF "$(all_steps)"); do
		say "plan_of in .ci/tiers.sh names the unknown step $name"
		status=1
	done
	default=$(compiled_tests '')
	for file in $(test_files | grep -vxF "$default"); do
		if ! grep -qxF "$(owner_of "$file")" <<<"$planned"; then
			say "the tests in $file belong to no tier: add the file to owner_of in .ci/tiers.sh"
			status=1
		fi
	done
	for file in $(test_files | grep '\.go$' | grep -vxF "$(compiled_tests "$tags")"); do
		say "the tests in $file belong to no tier: its build constraint excludes it on Linux, even with the tags $tags"
		status=1
	done
	return $status
}

# compiled_tests TAGS prints the Go test files that are compiled on Linux with these tags.
compiled_tests() {
	GOOS=linux GOARCH=amd64 go list -tags "$1" -f '{{range .TestGoFiles}}{{$.ImportPath}}/{{println .}}{{end -}}
		{{range .XTestGoFiles}}{{$.ImportPath}}/{{println .}}{{end}}' ./... | sed 's|^swath/||'
}
