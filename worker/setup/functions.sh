# These functions precede the commands of a setup. They need only a POSIX shell, except those for replaying, which need bash.
# shellcheck shell=bash

swath_step='' swath_last='' swath_seen='' swath_skipped=''

# Unlike set -x, this prints no values, which may be secrets.
swath_announce() {
	swath_step=$1
	printf '+ %s\n' "$1"
}

# conda and module are functions of the user's shell, which its children do not inherit.
swath_define_conda() {
	swath_conda=${CONDA_EXE:-$(command -v conda)}
	swath_conda=${swath_conda%/*}/../etc/profile.d/conda.sh
	[ ! -f "$swath_conda" ] || . "$swath_conda"
	swath_conda=${MAMBA_EXE:-$(command -v micromamba)}
	[ -z "$swath_conda" ] || eval "$("$swath_conda" shell hook --shell posix 2>/dev/null)"
	# Otherwise, an activation takes the place of the previous one in PATH, which may be behind another Python.
	export CONDA_SHLVL=0
}

swath_define_module() {
	for swath_init in "${MODULESHOME-}/init/sh" /etc/profile.d/modules.sh /etc/profile.d/lmod.sh; do
		command -v module >/dev/null || [ ! -f "$swath_init" ] || . "$swath_init"
	done
}

# The new environment has the packages of the active Python, even if that is in an environment itself. It also uses that Python's pip,
# because a new one takes seconds.
swath_create_venv() {
	rm -rf "$swath_venv" && hash -r &&
		swath_python=$(command -v python || command -v python3 || echo python3) &&
		"$swath_python" -m venv --system-site-packages --without-pip "$swath_venv" &&
		"$swath_python" -c 'import site; print("\n".join("import site; site.addsitedir(%a)" % d for d in site.getsitepackages()))' \
			>"$(echo "$swath_venv"/lib/python*/site-packages)/worker.pth" &&
		{ "$swath_venv/bin/python" -c 'import pip' 2>/dev/null || "$swath_venv/bin/python" -m ensurepip; } &&
		printf '#!/bin/sh\nexec "%s/bin/python" -m pip "$@"\n' "$swath_venv" | tee "$swath_venv/bin/pip" >"$swath_venv/bin/pip3" &&
		chmod +x "$swath_venv/bin/pip" "$swath_venv/bin/pip3"
}

swath_in_venv() { [ "$(command -v python)" = "$swath_venv/bin/python" ] && [ "$(command -v python3)" = "$swath_venv/bin/python3" ]; }

swath_enter_venv() { export VIRTUAL_ENV="$swath_venv" PATH="$swath_venv/bin:$PATH"; }

# A replay sets the variables of commands without their other effects. bash asks swath_permits before each simple command, including
# those in functions and sourced scripts, and skips it if the answer is no. A skipped command counts as successful.
#
# Programs run if their output is captured, which is how conda and module compute variables, or if they only test something.
swath_permits() {
	set +e
	[[ ${FUNCNAME[1]-} == swath_* || $1 == swath_* ]] && return 0
	# Within the trap of a failure, bash repeats the innermost command.
	[[ ${FUNCNAME[1]-source} == source && $1 != "$swath_seen" ]] && swath_last=$1
	swath_seen=$1
	case $1 in '[['* | '(('* | 'for '* | 'case '* | 'export '* | 'local '* | '[ '*) return 0 ;; esac
	(swath_is_harmless "$1") && return 0 # the subshell protects the caller's BASH_REMATCH
	swath_skipped=yes
	return 1
}

swath_is_harmless() {
	local line=$1 name second rest IFS=$' \t\n'
	local group='\(([^()]|\(([^()]|\([^()]*\))*\))*\)' quote=\'
	local value='('$group'|\{[^}]*\}|`[^`]*`|"(\$'$group'|\\.|[^"\\])*"|'"${quote}[^$quote]*$quote"'|\\.|[^ "`'$quote'])*'
	local assignment='^[A-Za-z_][A-Za-z0-9_]*(\[[^]]*\])?\+?='$value' *'
	local installer=' (install|uninstall|sync|create|update|develop|add|remove)( |$)' writes='(^|[^2])> ([^/]|/[^d])'
	while [[ $line =~ $assignment ]]; do line=${line:${#BASH_REMATCH}}; done
	case $line in 'command -'[vV]*) return 0 ;; 'command '* | 'builtin '*) line=${line#* } ;; esac
	read -r name second rest <<<"${line#\\}"
	case $name in '' | eval) return 0 ;; esac
	[[ $line =~ $writes ]] && return 1
	case $name in echo | printf | cat) [[ -f /dev/fd/1 && ! /dev/fd/1 -ef /dev/fd/2 ]] && return 1 ;; esac
	local kind
	kind=$(type -t -- "$name")
	case $name:$kind in exec:* | kill:*) ;; *:builtin | module:function | ml:function) return 0 ;; esac
	[[ $line =~ $installer ]] && return 1
	[[ $kind == function ]] && return 0
	[[ -p /dev/fd/1 && ! /dev/fd/1 -ef /dev/fd/9 ]] && return 0 # 9 is the log
	case $name in
	grep | which | ls | cat | head | cut | tr | hostname | uname | id | nvidia-smi | sleep) return 0 ;;
	mkdir) [[ $second == -p && $rest == *\$* && $rest != *ENV* ]] && return 0 ;; # such as a job's scratch directory
	module | ml | conda | mamba | micromamba) [[ -z $kind ]] && return 0 ;; # so that its absence is reported
	esac
	for rest in if 'if !' while 'while !' until; do
		[[ $swath_text == *"$rest $name${second:+ $second}"* ]] && return 0
	done
	return 1
}

# A command may fail only because the one that creates its directory or environment was skipped.
swath_note_failure() {
	[[ ${FUNCNAME[1]-source} != source || -z $swath_step ]] && return
	case $swath_skipped:$swath_last in
	yes:*activate* | yes:cd\ * | yes:pushd* | yes:popd* | yes:test\ * | yes:\[* | yes:ls\ * | yes:cat\ * | yes:grep\ * | *:nvidia-smi*) ;;
	*) printf '%s\n' "$swath_step" >>"$swath_out/failed" ;;
	esac
}
