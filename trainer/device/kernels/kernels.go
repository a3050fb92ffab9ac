// Package kernels has the source of the kernels that devices compute. It is written in the common subset of
// OpenCL C and CUDA C; device.h defines the differences. Each file has the kernels of one topic. CUDA's driver
// takes the kernels compiled to PTX, which build.sh does.
package kernels

import (
	"bytes"
	"compress/gzip"
	"embed"
	"fmt"
	"io"
	"strings"
)

//go:embed device.h *.cl
var files embed.FS

// Source returns all kernels as one text, device.h first.
func Source() string {
	var s strings.Builder
	names, err := files.ReadDir(".")
	if err != nil {
		panic(err) // the directory is embedded
	}
	for _, header := range []bool{true, false} {
		for _, f := range names {
			if header != strings.HasSuffix(f.Name(), ".h") {
				continue
			}
			text, err := files.ReadFile(f.Name())
			if err != nil {
				panic(err)
			}
			s.Write(text)
		}
	}
	return s.String()
}

//go:embed ptx-60.gz
var ptx60 []byte

//go:embed ptx-80.gz
var ptx80 []byte

// PTX returns all kernels for CUDA, by the lowest compute capability of a GPU that can run them: 60 is 6.0.
func PTX() (map[int]string, error) {
	all := map[int]string{}
	for capability, packed := range map[int][]byte{60: ptx60, 80: ptx80} {
		text, err := unpack(packed)
		if err != nil {
			return nil, fmt.Errorf("unpacking the kernels for CUDA: %w", err)
		}
		all[capability] = text
	}
	return all, nil
}

func unpack(packed []byte) (string, error) {
	z, err := gzip.NewReader(bytes.NewReader(packed))
	if err != nil {
		return "", err
	}
	text, err := io.ReadAll(z)
	return string(text), err
}
