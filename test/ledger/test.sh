#!/usr/bin/env bash
# Tests `.ci/run green` in a temporary repository that has the real scripts, and stubs for Go and the steps.
set -euo pipefail
scripts=$(cd "$(dirname "$0")/../../.ci" && pwd)
if ! command -v flock >/dev/null; then
	echo "skipped: the test of the ledger needs flock"
	exit
fi
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
export STUBS=$dir XDG_CACHE_HOME=$dir/cache PATH=$dir/bin:$PATH GIT_CONFIG_GLOBAL=/dev/null GIT_CONFIG_NOSYSTEM=1
unset GIT_DIR GIT_INDEX_FILE GIT_WORK_TREE # in a hook, they name the real repository
ledger=$dir/cache/swath-tools/green/ledger
mkdir "$dir/bin" "$dir/repository"
printf '#!/bin/sh\n' >"$dir/bin/go"
chmod +x "$dir/bin/go"
cd "$dir/repository"
git init --quiet

# change FILE... commits a new line in each file.
change() {
	local file
	for file; do
		mkdir -p "$(dirname "$file")"
		echo '// reads guide.md' >>"$file"
	done
	git add --all
	git -c user.name=test -c user.email=test@example.com commit --quiet --message change
}

fail() {
	cat "$dir/output"
	echo "test/ledger/test.sh:${BASH_LINENO[-2]}: $*"
	exit 1
}

# expect STATUS STEPS ARGUMENT... calls .ci/run, and checks its exit status and the steps that ran.
expect() {
	local status=0 ran
	: >"$dir/ran"
	.ci/run "${@:3}" >"$dir/output" 2>&1 || status=$?
	ran=$(xargs <"$dir/ran")
	[[ $status == "$1" && $ran == "$2" ]] || fail "got status $status and the steps '$ran', want $1 and '$2'"
}

prints() { grep -qE "$1" "$dir/output" || fail "the output lacks: $1"; }

change main.go test/e2e/a_test.go test/e2e/helpers_test.go coordinator/dispatch/a_test.go docs/guide.md docs/development.md
release=$(git rev-parse HEAD)
cp -R "$scripts" .ci
echo "release=$release" >>.ci/green.sh
cat >>.ci/green.sh <<'STUBS'
groups=(integrations)
plan_of() { if [[ $1 == gate ]]; then say lint; else say sim+e2e; fi; }
stub() {
	say "$1" >>"$STUBS/ran"
	[[ ! -e leftover ]]
	touch leftover
	[[ ! -e $STUBS/interrupt ]] || kill -TERM $$
	if [[ -e $STUBS/break-$1 ]]; then
		say "the cause" >&2
		return 1
	fi
}
step_lint() { stub lint; }
step_e2e() { stub e2e; }
step_sim() { stub sim && skip "a test"; }
step_stress() { stub stress && say "since $(git rev-parse "$SWATH_CI_BASE")"; }
step_crash() { stub crash && if flock --nonblock "$green_dir/lock" true; then false; fi; }
STUBS
change

# A pass is reused, but only by green.
expect 0 'lint sim e2e' green
expect 0 '' green
prints '^skipped: a test'
prints '^time of integrations: [0-9]+ s for 2 of its 2 steps'
expect 0 lint
rm leftover
expect 2 '' green unknown

# A change repeats the steps that read the file.
change test/e2e/helpers_test.go
expect 0 'lint e2e' green
change coordinator/dispatch/testdata/a.golden
expect 0 sim green integrations
change docs/development.md
expect 0 lint green
change docs/guide.md
expect 0 'sim e2e' green integrations

# A failure runs first, and remains in the report after a pass.
change main.go
touch "$dir/break-e2e"
expect 1 'sim e2e' green integrations
[[ $(grep -c '^the cause' "$dir/output") == 2 ]] || fail "the report does not repeat the cause"
rm "$dir/break-e2e"
expect 0 'e2e lint' green
log=$(sed -n 's/^e2e failed with this source .*: //p' "$dir/output")
grep -q 'the cause' "$log" || fail "the failure's log is lost"

# Uncommitted files and scripts do not count.
echo 'step_lint() { false; }' >>.ci/green.sh
expect 0 '' green
git checkout --quiet .ci

# An interrupted step records nothing, and a running one has the lock.
touch "$dir/interrupt"
expect 143 crash green crash 2>/dev/null
! grep -q ' crash ' "$ledger" || fail "the interrupted step was recorded"
rm "$dir/interrupt"
expect 0 crash green crash

# stress starts from its last pass.
expect 0 stress green stress
prints "^since $release"
passed=$(git rev-parse HEAD)
change main.go
expect 0 stress green stress
prints "^since $passed"
echo "the ledger works"
