# The linters and type checkers of the Go code, the scripts, the API and the manual.

step_format() {
	local wrong
	wrong=$(find . -name .git -prune -o -name '*.go' -print0 | xargs -0 gofmt -l)
	if [[ -n $wrong ]]; then
		say "not formatted (gofmt -w them):" "$wrong"
		return 1
	fi
}

# golangci-lint includes go vet.
step_lint() {
	local bin
	bin=$(golangci_lint_path)
	# Cached findings have absolute paths. In another checkout, they would escape their nolint comments and the exclusions.
	GOLANGCI_LINT_CACHE=$cache/lint-$(pwd -P | cksum | cut -d ' ' -f 1) GOGC=400 GOMEMLIMIT=6GiB "$bin" run --build-tags "$tags" ./...
}

# Type-checks the code and the tests for the other platforms. The step build also assembles and links them.
step_types() { GOGC=400 go run ./test/typecheck -tags "$tags" "${other_platforms[@]}"; }

step_scripts() {
	local bin file
	needs shellcheck shellcheck
	# The check starts at the entry point, so that it sees the variables that the files share.
	shellcheck --external-sources --check-sourced .ci/run
	shellcheck bench/gpu/test.sh test/ledger/test.sh
	for file in .ci/*.sh; do
		if ! grep -qxF "source $file" .ci/run; then
			say ".ci/run does not read $file"
			return 1
		fi
	done
	bin=$(actionlint_path)
	"$bin" .github/workflows/*.yml
	test/ledger/test.sh
}

step_proto() {
	local bin=web/node_modules/.bin/buf before
	node_modules
	"$bin" lint
	before=$scratch/proto
	cp -R proto "$before"
	"$bin" generate
	if ! diff -r "$before" proto; then
		say "the generated code was not up to date; it is now: look at the difference and commit it (make proto)"
		return 1
	fi
	# The API must be compatible with the newest release, and with the last commit. So a field cannot be renamed in two steps.
	"$bin" breaking --against "testdata/released/$release/api.binpb"
	if git rev-parse --quiet --verify HEAD~1:proto >/dev/null; then
		"$bin" breaking --against '.git#ref=HEAD~1'
	else
		skip "buf breaking: there is no earlier commit with an API"
	fi
}

# Builds the manual as a site, in strict mode: a broken link, or a page that is missing from the navigation, fails the step.
step_docs() {
	local bin
	bin=$(linters_python)
	NO_MKDOCS_2_WARNING=1 "$bin" -m mkdocs build --strict --site-dir "$scratch/site"
	if grep -rE --include='*.html' '<(script|link|img|iframe)[^>]* (src|href)="(https?:)?//' "$scratch/site"; then
		say "the site must not load anything from other hosts"
		return 1
	fi
}
