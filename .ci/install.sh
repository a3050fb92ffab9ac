# The versions of the tools and packages, and the functions that install them into the user's cache. A failed installation fails its step.
# web/package.json has the versions of buf and esbuild.

golangci_lint=2.12.2
actionlint=1.7.12
grpcurl=1.9.3
hydra_core=1.3.8
typer=0.29.5
wandb=0.31.0
mlflow=3.18.2
tensorboard=2.22.0
optuna=5.1.0
old_optuna=3.6.1
optuna_dashboard=0.21.0
cloudpickle=3.1.3
pandas=3.1.2
polars=2.2.0
ruff=0.17.8
mypy=2.4.1
nbclient=0.11.0
ipykernel=7.4.0
scikit_learn=1.9.1
pytorch=2.13.0
transformers=5.27.1
accelerate=1.16.0
lightning=2.6.6
datasets=5.2.0
sb3=2.9.2
lightgbm=4.7.0
xgboost=3.2.0
apptainer=1.4.5
conda=25.9.1
kubernetes=1.34.3
ray=2.61.0
release=53458fa8 # the newest release of swath, from which the steps upgrade and stress start

cache=${XDG_CACHE_HOME:-${HOME:-/tmp}/.cache}/swath-tools

cannot_install() {
	say "cannot install $*" >&2
	return 1
}

# debian PACKAGE... installs Debian packages, and starts none of their services.
debian() {
	local policy=/usr/sbin/policy-rc.d ours=
	dpkg -s "$@" >/dev/null 2>&1 && return
	if ((EUID != 0)) || ! command -v apt-get >/dev/null; then
		cannot_install "$*: that needs root and apt-get"
		return
	fi
	if [[ ! -e $policy ]]; then
		ours=$policy
		printf '#!/bin/sh\nexit 101\n' >"$policy"
		chmod +x "$policy"
	elif "$policy" ssh start >/dev/null 2>&1 || (($? != 101)); then # container images have a policy that starts no services, too
		cannot_install "$*: $policy would start their services"
		return
	fi
	say "installing $*" >&2
	{
		apt-get -qq update || true # an unrelated source may be unreachable
		DEBIAN_FRONTEND=noninteractive apt-get -qq -o DPkg::Lock::Timeout=600 install -y --no-install-recommends "$@" || true
	} >"$scratch/apt" 2>&1
	[[ -z $ours ]] || rm -f "$ours"
	dpkg -s "$@" >/dev/null 2>&1 || cannot_install "$*: $(tail -3 "$scratch/apt")"
}

# needs COMMAND PACKAGE... installs Debian packages, unless the command exists.
needs() { command -v "$1" >/dev/null || debian "${@:2}"; }

# needs_sshd installs what simulated machines need. Their tests run only as root.
needs_sshd() {
	if ((EUID == 0)); then debian openssh-server iproute2 procps strace; else missing+=" sshd"; fi
}

# conda_forge DIR PACKAGE... creates a Conda environment.
conda_forge() { rm -rf "$1" && micromamba create --yes --quiet --prefix "$1" --override-channels -c conda-forge "${@:2}"; }

# for_journeys PACKAGE VERSION prints the directory of an installation that works when the machines of a journey mount it at /mnt.
for_journeys() {
	local dir=$cache/journeys-$1-$2
	[[ -x $dir/bin/$1 ]] || conda_forge "$dir" --relocate-prefix /mnt "$1=$2" >&2 || cannot_install "$1 $2: it needs micromamba and conda-forge" || return
	say "$dir"
}

# go_tool PACKAGE VERSION prints the path of a tool that is written in Go. Without micromamba, it compiles the tool, which takes minutes.
go_tool() {
	local name=${1##*/}
	local dir=$cache/$name-$2
	if [[ -x $dir/bin/$name ]]; then
		:
	elif command -v micromamba >/dev/null; then
		conda_forge "$dir" --no-deps "$name=$2" # the dependencies include another Go
	else
		GOBIN=$dir/bin go install "$1@v$2"
	fi >&2 || cannot_install "$name $2" || return
	say "$dir/bin/$name"
}

golangci_lint_path() { go_tool github.com/golangci/golangci-lint/v2/cmd/golangci-lint "$golangci_lint"; }
actionlint_path() { go_tool github.com/rhysd/actionlint/cmd/actionlint "$actionlint"; }
grpcurl_path() { go_tool github.com/fullstorydev/grpcurl/cmd/grpcurl "$grpcurl"; }

# node_modules installs the npm packages into web/node_modules, unless they are up to date.
node_modules() {
	needs npm npm
	[[ web/node_modules/.package-lock.json -nt web/package-lock.json ]] || npm ci --prefix web --ignore-scripts --no-audit --no-fund
}

# python_with REQUIREMENT... prints the path of a Python that has these packages. If $base names another Python, it has the packages
# of that one, too. Tests import few of the modules, so they are not compiled ahead of time.
base=
python_with() {
	local dir
	dir=$cache/${1%%[[=]*}-$(cksum <<<"$base $*" | cut -d ' ' -f 1)
	if [[ ! -f $dir/done ]]; then
		"${base:-python3}" -m venv ${base:+--system-site-packages} "$dir" &&
			"$dir/bin/pip" install --quiet --disable-pip-version-check --no-compile "$@" && touch "$dir/done"
	fi >&2 || cannot_install "$*" || return
	say "$dir/bin/python"
}

# shellcheck disable=SC2046 # one argument for each requirement
linters_python() { python_with "ruff==$ruff" "mypy==$mypy" $(grep -v '^#' docs/requirements.txt); }

# manual_pythons exports the interpreters for the manual's examples.
manual_pythons() {
	SWATH_HYDRA=$(python_with "hydra-core==$hydra_core")
	SWATH_WANDB=$(python_with "wandb==$wandb")
	SWATH_PYTHON=$(python_with "cloudpickle==$cloudpickle" "pandas==$pandas" "polars==$polars" "optuna==$optuna")
	export SWATH_HYDRA SWATH_WANDB SWATH_PYTHON SWATH_OPTUNA=$SWATH_PYTHON
}

# tool_pythons adds the interpreters with typer, which reads swath's command lines, and with MLflow and TensorBoard, which read exports.
tool_pythons() {
	manual_pythons
	SWATH_TYPER=$(python_with "typer==$typer")
	SWATH_MLFLOW=$(python_with "mlflow==$mlflow")
	SWATH_TENSORBOARD=$(python_with "tensorboard==$tensorboard")
	export SWATH_TYPER SWATH_MLFLOW SWATH_TENSORBOARD
}

# frameworks_python prints the path of a Python with PyTorch, transformers and Lightning. PyTorch comes from conda-forge, whose build for
# CPUs is a download of 330 MB. PyPI's build for Linux needs gigabytes of CUDA libraries.
frameworks_python() {
	local dir=$cache/frameworks-$pytorch-$transformers-$accelerate-$lightning
	if [[ ! -f $dir/done ]]; then
		conda_forge "$dir" python=3.11 pip "pytorch=$pytorch=cpu*" &&
			"$dir/bin/python" -m pip install --quiet "transformers==$transformers" "accelerate==$accelerate" "lightning==$lightning" \
				"tensorboard==$tensorboard" pillow safetensors && touch "$dir/done"
	fi >&2 || cannot_install "PyTorch, transformers and Lightning: they need micromamba, conda-forge and PyPI" || return
	say "$dir/bin/python"
}

# Installs the gate's packages ahead of time, which mostly waits for the network.
step_install() {
	python3 -c 'import ensurepip' || debian python3-venv
	needs shellcheck shellcheck
	needs_sshd
	node_modules
	golangci_lint_path
	actionlint_path
	linters_python
	manual_pythons
}
