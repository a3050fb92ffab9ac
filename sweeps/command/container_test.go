package command

import (
	"strings"
	"testing"
)

func TestIsolatingContainer(t *testing.T) {
	for line, want := range map[string]string{
		"docker run --rm --gpus all image python train.py":        "docker run",
		"sh -c cd x && /usr/bin/podman container run image train": "podman container run",
		"apptainer exec --nv --bind /data --cleanenv x.sif train": "--cleanenv",
		"singularity run --nv -C x.sif train":                     "-C",
		"apptainer exec --nv x.sif python train.py -e 10":         "",
		"docker run -e CUDA_VISIBLE_DEVICES image train":          "",
		"sh in-docker.sh image python train.py":                   "",
		"python train.py --docker run x":                          "",
	} {
		if got := IsolatingContainer(strings.Fields(line)); got != want {
			t.Errorf("%s: got %q, want %q", line, got, want)
		}
	}
}
