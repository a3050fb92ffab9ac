package sweepfile

import (
	"cmp"
	"slices"

	"swath/sweeps"
	"swath/sweeps/command"
	"swath/sweeps/spec"
	"swath/worker/code"
)

// withInferredDefaults returns a sweep file whose baseline has the defaults that can be read from the script, and which requests
// the GPU that its device needs.
func withInferredDefaults(source []byte, file string, opt Options) []byte {
	source = spec.WithTrainerGPU(source, file, false)
	if opt.hidesFiles {
		return source
	}
	return spec.WithBaselineDefaults(source, file, func(s *spec.Spec) map[string]string { return scriptDefaults(file, s, opt) })
}

// scriptDefaults returns the default values that the source of a sweep's script declares, by parameter, as YAML.
// They come from the config files that trials get, the script's own options, and the options of its framework.
func scriptDefaults(file string, s *spec.Spec, opt Options) map[string]string {
	f := &File{Path: file, Spec: s}
	if err := f.setWorkDir(opt); err != nil || s.Trainer != "" {
		return nil
	}
	program := code.MacroValues(f.WorkDir, s.Task()).Program
	if program == nil {
		return nil
	}
	read := code.FileReaderIn(f.WorkDir)

	var constants []string          // as name=value; one of them may select a config file
	placeholders := sweeps.Params{} // only the names matter
	for _, p := range s.Space.Parameters() {
		placeholders[p.Name] = int64(0)
		if p.Distribution == spec.Constant {
			constants = append(constants, p.Name+"="+p.Text)
		}
	}
	if program.ConfigFlag() != "" && s.Command != nil {
		return nil // the command may name a config file with other defaults
	}

	options, defaultConfig := program.TunableOptions(nil, code.ConfigReader(f.WorkDir, s.Task(), nil))
	delivery, _ := f.planDelivery(placeholders) // Read reports the error
	var configKeys []command.Declaration
	for _, edited := range delivery.Files {
		configKeys = append(configKeys, command.ConfigKeys(edited.Path, read)...)
	}
	if len(delivery.Files) > 0 && defaultConfig != "" { // the script may not read its default config file
		options = program.Declarations()
	}

	// Of several defaults for one parameter, the last one wins.
	defaults := map[string]string{}
	for _, o := range slices.Concat(configKeys, options, program.FrameworkOptions(s.Program, constants, read)) {
		defaults[o.Parameter] = cmp.Or(o.DefaultYAML(), defaults[o.Parameter])
	}
	return defaults
}
