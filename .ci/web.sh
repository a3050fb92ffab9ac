# The dashboard.

esbuild=web/node_modules/.bin/esbuild

# bundle DIR writes the dashboard's files into DIR.
bundle() {
	"$esbuild" app=web/src/main.tsx app=web/src/app.css --outdir="$1" --bundle --minify --format=esm --target=es2022 \
		--jsx=automatic --jsx-import-source=preact --charset=utf8 --legal-comments=eof --log-level=warning
	cp web/src/index.html web/src/icon.svg "$1"
}

# Checks the dashboard's formatting and types, lints it, tests its computations, and compares the committed bundle with the sources.
step_web() {
	local file
	node_modules
	if ! web/node_modules/.bin/prettier --check --log-level=warn web; then
		say "to format the dashboard, run: web/node_modules/.bin/prettier --write web"
		return 1
	fi
	(cd web && node_modules/.bin/oxlint --deny-warnings src test)
	web/node_modules/.bin/tsc -p web
	for file in $(files_of web); do
		"$esbuild" "$file" --bundle --platform=node --format=esm --outfile="$scratch/${file##*/}" --log-level=warning
		node --test "$scratch/${file##*/}"
	done
	bundle "$scratch/static"
	if ! diff -rq "$scratch/static" coordinator/web/static; then
		cp "$scratch/static"/* coordinator/web/static
		say "the dashboard's bundle was not up to date; it is now: commit it (make web)"
		return 1
	fi
}

# Tests the dashboard in a real browser, which clicks through a real sweep while it runs, and then clicks every control that changes something.
step_browser() {
	command -v chromium-browser google-chrome google-chrome-stable >/dev/null || needs chromium chromium
	node_modules
	build_swath
	check_offline
	# shellcheck disable=SC2046 # one argument for each file
	SWATH_BIN=$scratch/bin/swath "${offline[@]}" node --test --test-reporter=spec --test-concurrency=1 $(files_of browser)
}
