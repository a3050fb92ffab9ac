package fetch

import (
	"fmt"
	"net/url"
	"slices"
	"strings"
)

// source says where to download a set.
type source struct {
	set    string
	subdir string // relative to the data directory; "" for the data directory itself
	base   string // URL of the directory that holds the files; ends in a slash
	files  []file
}

// file is one file of a set, as published.
type file struct {
	name   string
	bytes  int64
	sha256 string
}

// For CIFAR-10 the authors publish an MD5, c32a1d4ab5d03f1284b67883e8d87530, and for Fashion-MNIST as well. The
// sizes and SHA-256 below belong to the same files. TensorFlow Datasets records them.
var sources = []source{
	{
		set:  "cifar10",
		base: "https://www.cs.toronto.edu/~kriz/",
		files: []file{
			{"cifar-10-binary.tar.gz", 170_052_171, "c4a38c50a1bc5f3a1c5537f2155ab9d68f9f25eb1ed8d9ddda3db29a59bca1dd"},
		},
	},
	{
		set:    "fashion-mnist",
		subdir: "fashion-mnist",
		base:   "http://fashion-mnist.s3-website.eu-central-1.amazonaws.com/",
		files: []file{
			{"train-images-idx3-ubyte.gz", 26_421_880, "3aede38d61863908ad78613f6a32ed271626dd12800ba2636569512369268a84"},
			{"train-labels-idx1-ubyte.gz", 29_515, "a04f17134ac03560a47e3764e11b92fc97de4d1bfaf8ba1a3aa29af54cc90845"},
			{"t10k-images-idx3-ubyte.gz", 4_422_102, "346e55b948d973a97e58d2351dde16a484bd415d4595297633bb08f03db6a073"},
			{"t10k-labels-idx1-ubyte.gz", 5_148, "67da17c76eaffca5446c3361aaab5c3cd6d1c2608764d35dfb1850b086bf8dd5"},
		},
	},
}

// Names returns the names of the sets that can be fetched.
func Names() []string {
	names := make([]string, len(sources))
	for i, s := range sources {
		names[i] = s.set
	}
	return names
}

func findSource(set string) (source, error) {
	for _, s := range sources {
		if s.set == set {
			return s, nil
		}
	}
	known := strings.Join(Names(), ", ")
	switch {
	case set == "shapes":
		return source{}, fmt.Errorf("dataset shapes is generated, so there is nothing to fetch (datasets that can be fetched: %s)", known)
	case strings.HasPrefix(set, "folder:"):
		return source{}, fmt.Errorf("dataset %s is a local directory, so there is nothing to fetch (datasets that can be fetched: %s)", set, known)
	}
	return source{}, fmt.Errorf("cannot fetch %q; hint: the datasets that can be fetched are afhq, %s", set, known)
}

// withMirror returns the source with the caller's URL and checksum.
func (s source) withMirror(mirrorURL, sum string) (source, error) {
	s.files = slices.Clone(s.files)
	if sum != "" {
		if len(s.files) != 1 {
			return s, fmt.Errorf("fetch %s: a checksum requires a dataset of one file, but this dataset has %d files", s.set, len(s.files))
		}
		sum = strings.ToLower(sum)
		if len(sum) != 64 || strings.Trim(sum, "0123456789abcdef") != "" {
			return s, fmt.Errorf("fetch %s: %q is not a SHA-256 checksum of 64 hexadecimal digits", s.set, sum)
		}
		if sum != s.files[0].sha256 { // another file, of unknown size
			s.files[0].sha256, s.files[0].bytes = sum, 0
		}
	}
	if mirrorURL == "" {
		return s, nil
	}
	u, err := url.Parse(mirrorURL)
	if err != nil {
		return s, fmt.Errorf("fetch %s: %w", s.set, err)
	}
	isHTTP := u.Scheme == "http" || u.Scheme == "https"
	if !isHTTP || u.Host == "" {
		return s, fmt.Errorf("fetch %s: %q is not an http or https URL", s.set, mirrorURL)
	}
	s.base = mirrorURL
	return s, nil
}

// url returns the address of a file of the set. base is the directory of the files; for a set of one file it may be
// the file's own address.
func (s source) url(f file) string {
	if len(s.files) == 1 && !strings.HasSuffix(s.base, "/") {
		return s.base
	}
	return strings.TrimSuffix(s.base, "/") + "/" + f.name
}
