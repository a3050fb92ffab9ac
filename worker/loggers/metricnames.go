package loggers

import (
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"swath/internal/datasplit"
)

// metricNamer gives the metrics that a logger recorded their names.
type metricNamer struct {
	// Dirs are those with metrics, in the order in which they were read.
	Dirs []string `json:"folders,omitempty"`
	// Owner has the directory from which the metric with the name of a tag comes.
	Owner map[string]string `json:"owner,omitempty"`

	oneRun bool // numbered directories continue each other
}

// metricName returns the name of the metric for a tag in a directory's files. It is the tag, with three exceptions:
//
//   - add_scalars("loss", {"a": …}) makes a directory for each line. The name is loss/a.
//   - In a directory for a part of the training, the name begins with the directory's: validation/loss.
//   - If an earlier directory has the tag, too, the name begins with the directory's: discriminator/loss. A name with
//     digits may hold the time. The directory's number takes its place: run2/loss.
func (n *metricNamer) metricName(dir, tag string) string {
	base := filepath.Base(dir)
	if !slices.Contains(n.Dirs, dir) {
		n.Dirs = append(n.Dirs, dir)
	}
	if line, ok := strings.CutPrefix(base, strings.ReplaceAll(tag, "/", "_")+"_"); ok && line != "" {
		return tag + "/" + line // PyTorch
	}
	if strings.HasSuffix(filepath.ToSlash(filepath.Dir(dir)), "/"+tag) {
		return tag + "/" + base // tensorboardX
	}
	if datasplit.Of(base) != datasplit.None { // Keras writes to train and to validation
		if strings.HasPrefix(tag, base+"/") {
			return tag
		}
		return base + "/" + tag
	}
	if n.Owner == nil {
		n.Owner = map[string]string{}
	}
	switch owner, taken := n.Owner[tag]; {
	case !taken:
		n.Owner[tag] = dir
	case owner != dir && strings.ContainsAny(base, "0123456789"):
		if n.oneRun {
			return tag
		}
		return "run" + strconv.Itoa(slices.Index(n.Dirs, dir)+1) + "/" + tag
	case owner != dir:
		return base + "/" + tag
	}
	return tag
}
