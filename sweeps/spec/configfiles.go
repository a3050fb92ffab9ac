package spec

import (
	"path"
	"slices"
	"strings"

	"swath/sweeps/configfile"

	"go.yaml.in/yaml/v3"
)

// namesConfigFiles reports whether a value of the key settings is meant for swath.
func namesConfigFiles(n *yaml.Node) bool {
	items := itemsOf(resolveAlias(n))
	return isNull(n) || len(items) == 0 || slices.ContainsFunc(items, func(item *yaml.Node) bool { return configfile.IsConfigFile(item.Value) })
}

// decodeSettings decodes the config files that have each trial's parameters.
func (d *decoder) decodeSettings(s *Spec, given keyLookup) {
	list, ok := given("settings")
	if !ok {
		return
	}
	if s.Trainer != "" {
		d.warnf(list, "settings has no effect with a built-in trainer, which has no config file")
		return
	}
	for _, item := range itemsOf(list) {
		text, ok := d.decodeNonEmptyString(item, "a path of settings")
		switch file := path.Clean(strings.ReplaceAll(text, `\`, "/")); {
		case !ok, slices.Contains(s.Settings, file): // already reported, or a duplicate
		case absolutePath().MatchString(file):
			d.errorf(item, "settings: %q is an absolute path; hint: write it relative to the working directory", shorten(text))
		case strings.Contains(file, "${"), strings.Contains(file, "*"), strings.Contains(file, ", "):
			d.errorf(item, "settings: %q is read as the name of one file; hint: list each file, as in settings: [a.yaml, b.yaml]", shorten(text))
		case !configfile.IsConfigFile(file):
			d.errorf(item, "settings: %q is not a YAML, JSON, TOML, INI or gin file", shorten(text))
		default:
			s.Settings = append(s.Settings, file)
		}
	}
	if n, _ := given("warm"); s.Warm && len(s.Settings) > 0 {
		d.errorf(n, "warm cannot be combined with settings, because a preloaded module may have read the config file; hint: remove warm")
	}
}
