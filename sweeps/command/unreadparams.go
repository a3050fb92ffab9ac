package command

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"swath/internal/lazyregexp"
	"swath/sweeps"
)

// This file handles programs whose source declares no options. Such a program may read the parameters from its environment, or
// not at all.

var (
	// mayReadParams matches a source in another language than Python that could read parameters: from arguments or files, or by running other code.
	mayReadParams = lazyregexp.New(`(?i)argv|\bargs\b|argparse|parser|parse_|optparse|getopt|docopt|swath|\b(?:wandb|run)\.config\b|config|settings|flags|params|` +
		`\bcli\b|mlflow|exec\(|stdin|(?-i:\binput\()|subprocess|json|yaml|toml|commandargs|\.main\(|\$[@*#\d]|\$\{[@*#\d]`)
	// pythonMayReadParams is the same for Python. A config file is no way for a parameter to arrive. A parser that it lacks costs only a warning.
	pythonMayReadParams = lazyregexp.New(`(?i)argv|argparse|parser\b|optparse|getopt|docopt|swath|\b(?:wandb|run)\.config\b|hydra|from_cli|absl|\bflags\b|(?:^|[^-\w])cli\b|click|typer|` +
		`\bfire\b|plac\b|tyro|simple_parsing|draccus|pyrallis|\bgin\b|sacred|optuna|\bray\b|exec\(|runpy|stdin|(?-i:\binput\()|subprocess`)
	// importedModules matches the module of "from a import b", or the list of "import a, b as c".
	importedModules = lazyregexp.New(`\bfrom[ \t]+([\w.]+)[ \t]+import\b|\bimport[ \t]+([^\n;]+)`)
	// passiveModule matches the common modules that never read the command line. Any other one may.
	passiveModule = lazyregexp.New(`^(?:__future__|abc|argparse|collections|configparser|contextlib|copy|csv|dataclasses|datetime|enum|functools|gc|glob|gzip|hashlib|io|` +
		`itertools|json|logging|math|multiprocessing|os|pathlib|pickle|pprint|random|re|shutil|statistics|string|sys|tempfile|time|tomllib|types|typing|warnings|` +
		`array|ast|asyncio|atexit|base64|bisect|bz2|codecs|concurrent|decimal|fnmatch|fractions|heapq|inspect|lzma|numbers|operator|platform|queue|resource|` +
		`secrets|signal|socket|sqlite3|struct|tarfile|textwrap|threading|traceback|unicodedata|urllib|uuid|weakref|xml|zipfile|zlib|` +
		`catboost|cv2|datasets|einops|flax|h5py|jax|joblib|keras|lightgbm|matplotlib|numpy|optax|pandas|PIL|scipy|seaborn|sklearn|tensorflow|timm|torch|` +
		`torchaudio|torchvision|tqdm|transformers|wandb|xgboost|yaml)$`)
	// fileVariable matches the name of a config file that a source takes from a variable.
	fileVariable = lazyregexp.New(`environ\.get\(\s*["'](\w+)["']\s*,\s*["']([^"']+\.(?:ya?ml|json|toml|ini|cfg|conf))["']`)
	// envVariableRead matches the names of variables that a source reads from its environment.
	envVariableRead = lazyregexp.New(`(?:getenv\(|environ(?:\.get\(|\.pop\(|\[)|\bENV\[|process\.env\.)\s*["']?(\w+)|\$\{?([A-Za-z_]\w*)`)
	// arithmetic matches what a shell computes, where a variable needs no dollar sign.
	arithmetic = lazyregexp.New(`\(\((?:[^()]|\([^()]*\))*\)\)`)
	identifier = lazyregexp.New(`[A-Za-z_]\w*`)
	// configImport matches where Python gets settings or arguments from another module, which may be one that was not read.
	configImport = lazyregexp.New(`(?mi)^\s*(?:from\s+\S*(?:args|arguments|config|cfg|settings|options|flags|params)\w*\s+import\s+(?-i:[a-z*])|(?:from\s+\S+\s+)?import\s.*\b(?:get_|parse_)?(?:args|config|cfg|settings|options|opts?|flags|params)\b)|\bparse_\w*(?:args|arguments|options|opts|flags|config|params)\(|\.main\(|\bimport main\b`)
	// irrelevantCode matches what has a word of mayReadParams in Python, but reads nothing: comments, and the readers of other settings.
	irrelevantCode = lazyregexp.New(`(?m)#.*$|\bbasicConfig\(|(?i:configparser)`)
	// ownParser matches how a script uses argparse, and unknownArguments what receives the arguments that it does not know.
	ownParser        = lazyregexp.New(`(?i)argparse|\w*parser\b`)
	unknownArguments = lazyregexp.New(`(?:,\s*(\w+)\)?\s*=\s*[\w.()]*)?parse_known_args\([^()]*\)(\[0\])?`)
	// argvIndex matches an argument of Python that is read by its position.
	argvIndex = lazyregexp.New(`(?:len\()?\bsys\.argv(?:\[\d\]|\))`)
)

// readVariablesAndConstants reads the source of a program that declares no options.
func (p *Program) readVariablesAndConstants(files []*source) {
	p.readsNoArguments = true
	p.variables = map[string]string{}
	p.constantChanges = map[string]sourceChange{}

	// A variable that names the config file is treated as the only option.
	if p.isPython() && !slices.ContainsFunc(files, func(s *source) bool { return pythonMayReadParams().MatchString(s.text) }) {
		for _, s := range files {
			if m := fileVariable().FindStringSubmatch(s.text); m != nil {
				variable, defaultFile := m[1], m[2]
				p.variables = map[string]string{strings.ToLower(variable): variable}
				p.options = map[string]*Option{strings.ToLower(variable): {Name: "--" + variable, Default: strconv.Quote(defaultFile)}}
				p.readsNoArguments = false
				p.rejectsUnknown = true
				return
			}
		}
	}
	p.readsNoArguments = !p.isShellFile() && (!p.isPython() || ignoresArguments(files, nil)) // readWrapper decides for a shell
	for i, s := range files {
		p.readsNoArguments = p.readsNoArguments && (p.isPython() || !mayReadParams().MatchString(s.text))
		if i == 0 || p.isPython() {
			p.readVariableDefaults(s)
		}
		if p.isPython() {
			p.planEnvVarEdits(s, i > 0)
		}
		for _, m := range envVariableRead().FindAllStringSubmatch(s.text, -1) {
			name := m[1] + m[2]
			hasShellSyntax := m[2] != ""
			if !hasShellSyntax || (!p.isPython() && !scriptSetsVariable(s.text, name)) {
				p.variables[strings.ToLower(name)] = name
			}
		}
	}
}

// ignoresArguments reports whether all of a Python program has been read, and nothing in it could get a parameter. known, which may be nil,
// matches the ways that are accounted for.
func ignoresArguments(files []*source, known *regexp.Regexp) bool {
	for i, s := range files {
		text := irrelevantCode().ReplaceAllString(s.text, "")
		if known != nil {
			text = known.ReplaceAllString(text, "")
		}
		isUnread := func(use string) bool {
			return !strings.HasPrefix(use, "parse_known_args") && !namesOwnModuleOrFunction(use, files)
		}
		if pythonMayReadParams().MatchString(text) {
			return false
		}
		if i == 0 && slices.ContainsFunc(configImport().FindAllString(text, -1), isUnread) {
			return false
		}
	}
	return !readsWandbConfig(files) && (anyFileMatches(files, loadsConfig()) || !anyFileMatches(files, namesConfig()))
}

// importsUnknownModule reports whether Python files import a module whose use of the command line nothing shows.
func importsUnknownModule(files []*source) bool {
	for _, s := range files {
		for _, m := range importedModules().FindAllStringSubmatch(s.code(), -1) {
			for module := range strings.SplitSeq(m[1]+m[2], ",") {
				name := identifier().FindString(module)
				if !strings.HasPrefix(module, ".") && !passiveModule().MatchString(name) && !isOwnModule(name, files) {
					return true
				}
			}
		}
	}
	return false
}

func isOwnModule(name string, files []*source) bool {
	return slices.ContainsFunc(files, func(s *source) bool { return s.name == name+".py" || s.name == name+"/__init__.py" })
}

func readsWandbConfig(files []*source) bool {
	return anyFileMatches(files, usesWandb()) && anyFileMatches(files, runConfig())
}

// MayAskForParameters reports whether a source may get its parameters from swath or W&B, itself or in a module that was not read.
func MayAskForParameters(text string) bool {
	files := []*source{{text: text}}
	isUnread := func(use string) bool { return strings.Contains(use, "import") && !namesOwnModuleOrFunction(use, files) }
	importsConfig := usesWandb().MatchString(text) && slices.ContainsFunc(configImport().FindAllString(text, -1), isUnread)
	return strings.Contains(strings.ToLower(text), "swath") || readsWandbConfig(files) || importsConfig
}

var (
	usesWandb, runConfig = lazyregexp.New(`(?i)wandb`), lazyregexp.New(`(?m)(?:\)|experiment|run\w*|\bw\w*|\br)\.config\b`)
	// A program that names a config file and does not load it gives it to a library, which may also read the arguments.
	namesConfig = lazyregexp.New(`\.(?:ya?ml|toml)\b|--config`)
	loadsConfig = lazyregexp.New(`(?i)(?:yaml|json\w*|toml\w*|omegaconf)(?:\(\))?\.\w*load|\b(?:import|from) (?:ruamel\.)?yaml|configparser`)
)

func anyFileMatches(files []*source, pattern *regexp.Regexp) bool {
	return slices.ContainsFunc(files, func(s *source) bool { return pattern.MatchString(s.text) })
}

// namesOwnModuleOrFunction reports whether a statement names one of the program's modules, or one of its functions.
func namesOwnModuleOrFunction(use string, files []*source) bool {
	return slices.ContainsFunc(identifier().FindAllString(use, -1), func(name string) bool {
		definesFunction := func(s *source) bool { return name != "main" && strings.Contains(s.text, "def "+name+"(") }
		return isOwnModule(name, files) || slices.ContainsFunc(files, definesFunction)
	})
}

// discardsUnknownArguments reports whether a program does nothing with the arguments that parse_known_args leaves.
func discardsUnknownArguments(files []*source) bool {
	for _, s := range files {
		if strings.Contains(s.text, ".parse_args(") {
			return false
		}
		for _, m := range unknownArguments().FindAllStringSubmatch(s.text, -1) {
			restVariable := m[1]         // args, rest = parse_known_args()
			takesOnlyKnown := m[2] != "" // parse_known_args()[0]
			uses := slices.DeleteFunc(identifier().FindAllString(s.code(), -1), func(name string) bool { return name != restVariable })
			if isDiscarded := restVariable == "_" || len(uses) == 1 || takesOnlyKnown; !isDiscarded {
				return false
			}
		}
	}
	return ignoresArguments(files, ownParser())
}

// scriptSetsVariable reports whether a shell's script sets a variable itself, other than to a default: lr=${lr:-0.1}.
func scriptSetsVariable(script, name string) bool {
	for line := range strings.Lines(script) {
		value, is := strings.CutPrefix(strings.TrimPrefix(strings.TrimSpace(line), "export "), name+"=")
		if is && !strings.Contains(value, "${"+name) {
			return true
		}
	}
	return false
}

// UnreadParams returns the parameters that a program does not get, as far as its source tells, and what to do so that it does.
func (c *Invocation) UnreadParams(names []string) (unread []string, advice string) {
	p := c.program
	isDropped := c.dropsAppendedArguments(names)
	isReadable := isDropped || p.readsNoArguments || p.hasUnnamedPositionals || p.ignoresUnknown
	if !isReadable || p.isIncomplete {
		return nil, ""
	}
	var replace []string
	for _, name := range names {
		if p.variables[strings.ToLower(name)] != "" || slices.Contains(p.positionals, name) || c.Mentions(name) {
			continue
		}
		if p.ignoresUnknown && (p.HasOption(name) || p.isOptionAbbreviation(name, nil) || name == sweeps.SeedParam) {
			continue
		}
		unread = append(unread, name)
		if advice := p.constantChanges[strings.ToLower(name)].advice; advice != "" {
			replace = append(replace, advice)
		}
	}
	switch {
	case unread == nil:
		return nil, ""
	case isDropped:
		return unread, p.closedWrapper.forwardingHint()
	case p.hasUnnamedPositionals:
		return unread, `it takes positional arguments, so list the parameters in their order, as in command: ["${interpreter}", "${program}", "${` + strings.Join(unread, `}", "${`) + `}"]`
	case p.ignoresUnknown:
		return unread, "it ignores unknown options, so declare one, or correct the name: " + p.UnknownOptionHint(unread[0])
	case len(replace) > 0:
		return unread, strings.Join(replace, ", and ")
	case p.style == styleKeyValue:
		return unread, fmt.Sprintf("use $(%s) in it", unread[0])
	}
	variables := "variable "
	if len(unread) > 1 {
		variables = "variables "
	}
	return unread, "make it read its arguments, or the environment " + variables + strings.ToUpper(strings.Join(unread, ", "))
}

// PassesAllParams reports whether a task's command has a macro for all parameters.
func PassesAllParams(task *sweeps.Task) bool {
	for i, item := range task.Command {
		if macro, _ := MacroName(item); strings.HasPrefix(macro, "args") || (IsShellScript(task.Command, i) && hasArgsMacro(item)) {
			return true
		}
	}
	return false
}

// PassesParamsAsArguments is PassesAllParams for the macros that make an argument of each parameter. A program reads JSON without declaring its keys.
func PassesParamsAsArguments(task *sweeps.Task) bool {
	return PassesAllParams(task) && !slices.ContainsFunc(task.Command, func(item string) bool { return strings.HasPrefix(item, "${args_json") })
}

// ParamEnvVars returns the parameters that a program reads from its environment, as NAME=value. So does a script in the
// command, behind sh -c.
func (v Values) ParamEnvVars(items []string, params sweeps.Params) (env []string) {
	p := v.program()
	read := maps.Clone(p.variables)
	if p.style != styleStandard {
		read = nil // they are arguments
	}
	for i, item := range items {
		if !IsShellScript(items, i) {
			continue
		}
		var names []string
		for _, m := range envVariableRead().FindAllStringSubmatch(item, -1) {
			names = append(names, m[2])
		}
		for _, computed := range arithmetic().FindAllString(item, -1) {
			names = append(names, identifier().FindAllString(computed, -1)...)
		}
		for _, name := range names {
			if _, is := params[name]; is {
				env = append(env, name+"="+(&Program{isNative: true}).formatValue(params[name]))
				delete(read, strings.ToLower(name))
			}
		}
	}
	for name, value := range params {
		if variable := read[strings.ToLower(name)]; variable != "" {
			env = append(env, variable+"="+p.formatValue(value))
		}
	}
	slices.Sort(env)
	return slices.Compact(env)
}
