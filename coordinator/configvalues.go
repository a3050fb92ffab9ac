package coordinator

import (
	"cmp"
	"maps"
	"path"
	"slices"

	"swath/sweeps"
	"swath/sweeps/command"
	"swath/sweeps/configfile"
	"swath/sweeps/spec"
)

// configReader reads the config files of a sweep's trials from the stored text of what they ran. Viewers must not see the values,
// and nobody gets their secrets.
type configReader struct {
	c        *Coordinator
	file     *spec.Spec
	projects map[string]*storedProject // by code version, which covers the config files
}

type storedProject struct {
	text    sweeps.SourceText
	program *command.Program
	configs map[string]configfile.Config // by path
}

// readValues returns the values of a trial's config files that no parameter replaces, and the replacements of the others.
func (r *configReader) readValues(t *sweeps.Trial) (unswept, swept map[string]any, err error) {
	if t.Run == nil || r.file == nil {
		return nil, nil, nil
	}
	p := r.projects[t.Run.Code]
	if p == nil {
		text, _, err := r.c.AttemptSourceText(t.LatestAttempt())
		if err != nil {
			return nil, nil, ignoreNotFound(err)
		}
		p = &storedProject{text, command.ReadStoredProgram(text), map[string]configfile.Config{}}
		r.projects[t.Run.Code] = p
	}
	unswept, swept = map[string]any{}, map[string]any{}
	task, params := r.file.Task(), sweeps.RenameSeedParam(t.Params, r.file.SeedName)
	for _, name := range slices.Backward(p.program.EditableConfigs(task, params)) {
		config, isRead := p.configs[name]
		if !isRead {
			i := slices.IndexFunc(p.text.Files, func(f sweeps.SourceFile) bool { return f.Path == path.Clean(name) && f.InVersion() && !f.Omitted })
			if i < 0 {
				continue
			}
			config = configfile.Read(name, []byte(p.text.Files[i].Text))
			config.Values = secretsInCode(sweeps.SourceText{Files: p.text.Files[i : i+1]}).HideInParams(config.Values)
			p.configs[name] = config
		}
		maps.Copy(unswept, config.Values)
		maps.Copy(swept, config.SweptValues(p.program.ConfigFileFor(task, r.file.Config, name, params), params))
	}
	for key := range swept {
		delete(unswept, key)
	}
	return unswept, swept, nil
}

// columnValues returns a trial's values of some keys, by the names of their columns.
func (r *configReader) columnValues(t *sweeps.Trial, keys []string) (sweeps.Params, error) {
	if len(keys) == 0 {
		return nil, nil
	}
	unswept, swept, err := r.readValues(t)
	found := sweeps.Params{}
	for _, key := range keys {
		value, has := swept[key]
		if !has {
			value, has = unswept[key]
		}
		if _, isParameter := t.Params.Get(sweeps.ConfigPrefix + key); has && !isParameter {
			found[sweeps.ConfigPrefix+key] = value
		}
	}
	return found, err
}

// DifferentConfigKeys returns the keys of config files whose unswept values differ between sweeps that are not large. Those that have a
// string are listed separately, because it may be a secret.
func (c *Coordinator) DifferentConfigKeys(list []*sweeps.Sweep) (numbers, texts []string, err error) {
	if slices.ContainsFunc(list, func(sw *sweeps.Sweep) bool { return sw.DispatchedTrials > maxTrialsWithUnlisted }) {
		return nil, nil, nil
	}
	first := map[string]any{}
	differs := map[string]bool{}
	hasText := map[string]bool{}
	for _, sw := range list {
		file, failed := c.currentSpec(sw.ID)
		r := configReader{c, file, map[string]*storedProject{}}
		err := c.Trials(string(sw.ID), func(t *sweeps.Trial) bool {
			values, _, err := r.readValues(t)
			for key, value := range values {
				_, isText := value.(string)
				hasText[key] = hasText[key] || isText
				first[key] = cmp.Or(first[key], value)
				if first[key] != value {
					differs[key] = true
				}
			}
			failed = cmp.Or(failed, err)
			return failed == nil
		})
		if err := cmp.Or(failed, err); err != nil {
			return nil, nil, err
		}
	}
	for _, key := range slices.Sorted(maps.Keys(differs)) {
		if hasText[key] {
			texts = append(texts, key)
		} else {
			numbers = append(numbers, key)
		}
	}
	return numbers, texts, nil
}
