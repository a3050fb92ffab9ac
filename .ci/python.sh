# The Python module, and the tests with real frameworks.

step_pylint() {
	local bin linted=(python test/macos test/wine worker/code bench/search bench/gpu bench/checkpoints.py docs/hooks.py)
	local pytorch_sources=(examples/builtin test/frameworks/testdata/builtin)
	local pytorch_benchmarks=(bench/torch/{gpu_step,gpu_trial,quality}.py)
	linted+=("${pytorch_sources[@]}" "${pytorch_benchmarks[@]}")
	bin=$(linters_python)
	"$bin" -m ruff check "${linted[@]}"
	"$bin" -m ruff format --check "${linted[@]}"
	"$bin" -m mypy python/swath python/build_swath.py worker/code/snapshot.py worker/code/sitecustomize.py test/macos
	"$bin" -m mypy --ignore-missing-imports bench/search bench/checkpoints.py
	"$bin" -m mypy bench/gpu/*.py
	# PyTorch is too large to install for this step, so its classes are unknown.
	"$bin" -m mypy --ignore-missing-imports --allow-subclassing-any "${pytorch_sources[@]}"
	"$bin" -m mypy --ignore-missing-imports --follow-imports=skip "${pytorch_benchmarks[@]}"
	"$bin" -m mypy --ignore-missing-imports --allow-subclassing-any bench/gpu/project
	mkdir "$scratch/examples"
	awk -v dir="$scratch/examples" '/^```/ { n++; copy = $0 == "```python"; next } copy { print >(dir "/example" n ".py") }' \
		README.md docs/guides/{python,migrate-from-optuna}.md
	MYPYPATH=python "$bin" -m mypy --allow-untyped-defs --allow-untyped-calls "$scratch/examples"
}

# install_wheel DIR installs swath into a new virtual environment, as a user would.
install_wheel() {
	python3 -m venv "$1"
	"$1/bin/pip" install --quiet --disable-pip-version-check --constraint <(say "cloudpickle==$cloudpickle") .
}

# python_tests_of STEP COMMAND... runs the Python tests that tiers.sh assigns to a step.
python_tests_of() {
	local file
	for file in $(files_of "$1"); do
		"${@:2}" "$file"
	done
}

step_wheel() {
	local new=$scratch/wheel
	install_wheel "$new"
	prints_version "$new/bin/swath" "$("$new/bin/python" -I -c 'from importlib.metadata import version; print(version("swath"))')"
	python_tests_of wheel "$new/bin/python" -I # -I: tests the installed package, not this directory's
}

# Tests swath.optimize with the newest and the oldest supported Optuna, functions on servers, and the example notebooks.
step_optuna() {
	local new=$scratch/optuna notebook old borrowed site='import sysconfig; print(sysconfig.get_path("purelib"))'
	notebook=$(python_with "nbclient==$nbclient" "ipykernel==$ipykernel" "pandas==$pandas" "scikit-learn==$scikit_learn" \
		"optuna==$optuna" "optuna-dashboard==$optuna_dashboard")
	old=$(python_with "optuna==$old_optuna")
	install_wheel "$new"
	# The new environment borrows these packages, because installing them takes longer than the tests.
	borrowed=$("$new/bin/python" -c "$site")/borrowed.pth
	"$notebook" -c "$site" >"$borrowed"
	python_tests_of optuna "$new/bin/python" -I
	# The notebook with PyTorch is left out, because its download is large.
	SWATH_HOME=$scratch/notebooks PATH=$new/bin:$PATH "$new/bin/python" "${notebook%/*}/jupyter-execute" \
		examples/notebooks/{function,optuna}.ipynb
	"$old" -c "$site" >"$borrowed"
	"$new/bin/python" -I python/test_optimize.py Versions LikeOptuna Resume
}

# Interrupts and resumes sweeps of the real Hugging Face Trainer, Lightning and Stable-Baselines3, runs examples/builtin, and loads a
# dataset with Hugging Face's datasets.
step_frameworks() {
	SWATH_FRAMEWORKS=$(frameworks_python)
	SWATH_SB3=$(base=$SWATH_FRAMEWORKS python_with "stable-baselines3==$sb3")
	SWATH_DATASETS=$(python_with "datasets==$datasets")
	export SWATH_FRAMEWORKS SWATH_SB3 SWATH_DATASETS
	needs cc gcc libc6-dev # for the emulated GPU
	check_offline
	tests_of frameworks -exec "$(printf "'%s' " "${offline[@]}")"
}

# Tests Optuna's pruning callbacks for LightGBM, XGBoost and Lightning.
step_callbacks() {
	local frameworks bin
	frameworks=$(frameworks_python)
	bin=$(base=$frameworks python_with "optuna-integration==$optuna" "optuna==$optuna" "cloudpickle==$cloudpickle" \
		"lightgbm==$lightgbm" "xgboost-cpu==$xgboost" "scikit-learn==$scikit_learn")
	build_swath
	check_offline
	PATH=$scratch/bin:$PATH PYTHONPATH=$PWD/python python_tests_of callbacks "${offline[@]}" "$bin"
}
