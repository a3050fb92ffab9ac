package worker

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"swath/sweeps"
	"swath/sweeps/command"
	"swath/worker/code"
)

// importFromSnapshot makes Python prefer the attempt's snapshot to an installation of the same project.
func (at *attempt) importFromSnapshot() {
	p, a := &at.program, at.agent
	if isCopiedFunction(at.task) {
		// The snapshot has the caller's version of the Python module. An older one on this machine would wait for a study's gate forever.
		p.imports = []string{"python"}
		return
	}
	if p.snapshot == "" {
		return
	}
	key := fmt.Sprint(at.start.Ref.Sweep, p.dir, p.env, at.task.Env, at.task.Command)
	findOnce := a.imports.GetOrCompute(key, func() func() (code.Imports, error) { return sync.OnceValues(at.findImports) })
	found, err := findOnce()
	if err != nil {
		a.imports.Forget(key)
		if at.usesActivePython() {
			p.warn(sweeps.WarnSnapshot, "worker %s cannot check that Python imports the code of the snapshot: %s", a.cfg.Name, err)
		}
	}
	p.imports = found.Roots
	for _, problem := range found.Problems {
		p.warn(sweeps.WarnSnapshot, "on worker %s, %s; hint: keep that installation at the submitted version until the sweep ends", a.cfg.Name, problem)
	}
}

func (at *attempt) findImports() (code.Imports, error) {
	dir := at.program.dir
	task := at.task
	cache := at.agent.cache.dir
	env := append(os.Environ(), at.preparationEnv()...)
	cacheEntryName, _, _ := strings.Cut(strings.TrimPrefix(dir, cache+string(filepath.Separator)), string(filepath.Separator))
	s := code.Snapshot{Root: snapshotSourceDir(dir, task.Code), Dir: dir, Links: filepath.Join(cache, cacheEntryName, "imports"), SetupEnv: at.program.venv}

	python := code.FindPython(env)
	words := command.Words(command.ExpandMachineMacros(task, code.MacroValues(dir, task)))
	if i := slices.IndexFunc(words, code.IsPython); i >= 0 && filepath.Base(words[i]) != words[i] {
		python = words[i]
	} else if i >= 0 {
		python = code.FindPython(env, words[i])
	}
	scripts := command.Scripts(words)
	if i := slices.IndexFunc(scripts, command.Script.IsPython); i >= 0 {
		s.FirstImportDir = filepath.Dir(scripts[i].Name) // "." for a module
	}
	return s.Imports(python, env)
}
