package explain

import (
	"fmt"
	"slices"
	"strings"

	"swath/sweeps"
	"swath/sweeps/command"
)

// Command returns the shell commands that repeat a trial's latest attempt, one on each line.
func Command(sw *sweeps.Sweep, t *sweeps.Trial) string {
	steps, _ := repeat(sw, t, t.Run)
	if t.Run.Dir != "" {
		steps = slices.Insert(steps, 0, "cd "+command.Quoted(t.Run.Dir))
	}
	return strings.Join(steps, "\n")
}

// commandLines describes an attempt's command. The first line repeats the attempt if it is pasted into a shell in the sweep's directory.
func commandLines(sw *sweeps.Sweep, t *sweeps.Trial, r *sweeps.Provenance) []string {
	steps, artifacts := repeat(sw, t, r)
	if r.Dir != "" && sw.WorkDir != "" && r.Dir != sw.WorkDir {
		steps = slices.Insert(steps, 0, "cd "+command.Quoted(r.Dir))
	}
	lines := []string{"  command: " + strings.Join(steps, " && ")}
	if artifacts != "" {
		lines = append(lines, fmt.Sprintf("  %s replaces the trial's artifact directory; "+
			"if the command reads a file there, first run `swath artifacts get %s --out %[1]s`",
			artifacts, reference(sw, t)))
	}
	return lines
}

// reference names a trial on a command line.
func reference(sw *sweeps.Sweep, t *sweeps.Trial) string {
	return command.Quoted(fmt.Sprintf("%s/%d", sw.Name, t.Index))
}

// repeat returns the shell commands that repeat an attempt in its working directory. The attempt's own files are gone, so paths in /tmp
// replace them. artifacts is the replacement for the artifact directory; it is empty if the commands do not use it.
func repeat(sw *sweeps.Sweep, t *sweeps.Trial, r *sweeps.Provenance) (steps []string, artifacts string) {
	base := fmt.Sprintf("/tmp/%s-%d", sw.ID, t.Index)
	names, params := command.NamesOf(t.ID, t.Index, sw.Name), base+".json"
	names["slot"], names["artifacts"], names["checkpoints"] = "0", base+"/artifacts", base+"/checkpoint"
	argv, err := command.Expand(r.Command, t.Params, command.Values{ParamsFile: params, Names: names})
	if err != nil {
		argv = r.Command // macros that cannot be expanded are shown as they are
	}
	line := command.Quoted(argv...)
	if slices.Equal(argv, r.Command) || strings.Contains(line, params) { // the program reads its parameters from a file
		_, given := command.Values{}.Resume(&sweeps.Task{}, t.Params, command.NoCheckpoint)
		steps = append(steps, "echo "+command.Quoted(string(names.Params(given).JSON()))+" >"+params)
		line = "SWATH_PARAMS=" + params + " " + line
	}
	steps = append(steps, line)
	uses := func(dir string) bool { return strings.Contains(strings.Join(steps, " "), dir) }
	if uses(names["artifacts"]) {
		artifacts = names["artifacts"]
	}
	if artifacts != "" || uses(names["checkpoints"]) {
		steps = slices.Insert(steps, 0, "mkdir -p "+command.Quoted(names["artifacts"], names["checkpoints"]))
	}
	return steps, artifacts
}
