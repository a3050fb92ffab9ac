# Other operating systems, GPUs, and the release.

other_platforms=(linux/arm64 darwin/arm64 windows/amd64)

# Compiles and links for the other platforms, which checks more than the step types: assembly, and what go vet finds in their own files.
# go vet gets the flags of the build, so that it compiles nothing again.
step_build() {
	go build -ldflags=-s ./...
	local target flags
	for target in "${other_platforms[@]}"; do
		say "for $target"
		flags=(-tags "$tags")
		# The step wine shares the compilation for Windows. Nothing runs the others, so they are not optimized.
		[[ $target == windows/* ]] || flags+=(-gcflags='all=-N -l -dwarf=false')
		GOOS=${target%/*} GOARCH=${target#*/} GOGC=400 go build "${flags[@]}" -ldflags=-s ./...
		[[ $target == linux/* ]] || GOOS=${target%/*} GOARCH=${target#*/} GOGC=400 go vet "${flags[@]}" ./...
	done
}

# Checks that a release has the same bytes in any directory, and that systemd accepts its units.
step_release() {
	local copy=$scratch/copy unit
	mkdir "$copy"
	git ls-files -z | xargs -0 cp --parents -t "$copy"
	SWATH_DIST=$scratch/dist packaging/release.sh 0.0.0 linux/amd64
	(cd "$copy" && SWATH_DIST=$scratch/dist-of-copy packaging/release.sh 0.0.0 linux/amd64)
	cmp "$scratch/dist/SHA256SUMS" "$scratch/dist-of-copy/SHA256SUMS"
	if [[ $(go env GOHOSTOS GOHOSTARCH | paste -sd /) != linux/amd64 ]]; then
		skip "running the release: it is built for linux/amd64"
		return
	fi
	prints_version "$scratch/dist/swath-linux-amd64" 0.0.0
	if ! command -v systemd-analyze >/dev/null; then
		skip "the units: there is no systemd-analyze"
		return
	fi
	for unit in packaging/systemd/*.service; do
		sed "s|/usr/local/bin/swath|$scratch/dist/swath-linux-amd64|" "$unit" >"$scratch/${unit##*/}"
		systemd-analyze verify "$scratch/${unit##*/}"
	done
}

# Runs the files for macOS on Linux: the smoke tests, the packages that replace /proc there, and a journey.
step_macos() {
	if [[ $(go env GOHOSTOS) != linux ]]; then
		skip "the simulation of macOS: it needs Linux"
		return
	fi
	check_machine
	needs_sshd
	local wrapper=test/macos/run.sh missing="$missing linux tags" status=0
	gotest ./test/smoke ./worker/{capacity,keeper,loggers} || status=1
	gotest -tags system ./test/journeys -run 'TestALaptopChangesNetworks$' || status=1
	return $status
}

# Runs the Windows build under Wine.
step_wine() {
	if [[ $(go env GOHOSTOS)/$(go env GOHOSTARCH) != linux/amd64 ]] || ! unshare --map-root-user --net true 2>/dev/null; then
		skip "Windows under Wine: it needs Linux on x86-64, and namespaces"
		return
	fi
	debian wine64 binutils-mingw-w64-x86-64 iproute2 python3
	test/wine/run.sh
}

# Tests the built-in trainers on a GPU. No GPU is needed, because pocl runs OpenCL on the CPU. A test that finds no
# device fails. The step also checks that the committed helper program matches its source.
step_gpu() {
	debian pocl-opencl-icd ocl-icd-libopencl1 gcc libc6-dev python3
	missing+=" tags" # the step slow runs the slow tests, which use no device
	SWATH_DEVICE_TESTS=1 gotest ./trainer ./trainer/device/... ./trainer/vit ./trainer/dcgan
	SWATH_DEVICE_TESTS=1 gotest -run FullSize ./trainer/bench
	SWATH_DEVICE_TESTS=1 gotest -run SelfCheck ./cli/clustercmd
	SWATH_DEVICE_TESTS=1 gotest -tags "$tags" -run EmulatedGPUs ./test/e2e
	# The same training runs as on an NVIDIA GPU: a strict interpreter runs the committed PTX.
	trainer/device/testdata/build.sh "$scratch/cuda"
	SWATH_DEVICE_TESTS=cuda LD_LIBRARY_PATH=$scratch/cuda gotest -run 'Operations|Patches|Device' ./trainer/device ./trainer/vit ./trainer/dcgan
	build_swath
	SWATH_BIN=$scratch/bin/swath bench/gpu/test.sh "$scratch/cuda"
	mkdir "$scratch/gpu"
	trainer/device/build.sh "$scratch/gpu"
	local built
	for built in "$scratch"/gpu/*; do
		if ! cmp "$built" "trainer/device/${built##*/}"; then
			say "the GPU's helper program is not up to date: run trainer/device/build.sh and commit what it makes"
			return 1
		fi
	done
}
