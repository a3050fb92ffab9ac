package code

import (
	"os"
	"path/filepath"
	"testing"
	"time"
)

func TestImportedPackages(t *testing.T) {
	dir := t.TempDir()
	for name, text := range map[string]string{
		"project/train.py": "import os, torch.nn as nn\nfrom yaml import load\nimport tqdm, utils, mine\nfrom . import local\nimport helpers, shared\n" +
			"import google.protobuf\nfrom google.cloud import (\n    storage as s,\n)\n",
		"project/src/helpers.py":                       "",
		"user/shared.py":                               "",
		"site/google/protobuf/__init__.py":             "",
		"site/google/cloud/storage/__init__.py":        "",
		"site/protobuf-4.0.dist-info/RECORD":           "google/protobuf/__init__.py,,\n",
		"site/gcs-2.0.dist-info/RECORD":                "google/cloud/storage/__init__.py,,\n",
		"site/bigquery-3.0.dist-info/RECORD":           "google/cloud/bigquery/__init__.py,,\n",
		"site/google_auth-2.0.dist-info/RECORD":        "google/auth/__init__.py,,\n",
		"project/utils.py":                             "def f():\n    import PIL.Image\n",
		"user/pillow-11.0.dist-info/RECORD":            "PIL/__init__.py,,\npillow-11.0.dist-info/RECORD,,\n",
		"site/pillow-9.0.dist-info/RECORD":             "PIL/__init__.py,,\n",
		"site/torch-2.5.0+cu121.dist-info/METADATA":    "",
		"site/~orch-2.4.0.dist-info/top_level.txt":     "torch\n", // pip's backup during an upgrade
		"site/PyYAML-6.0-py3.9.egg-info/top_level.txt": "_yaml\nyaml\n",
		"site/tqdm-4.0.dist-info/METADATA":             "",
		"site/unused-1.0.dist-info/METADATA":           "",
		"site/careless-1.0.dist-info/top_level.txt":    "careless\nutils\nhelpers\nshared\n",
		"site/mine-0.1.dev3.dist-info/direct_url.json": `{"dir_info": {"editable": true}}`,
	} {
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	site, longAgo := filepath.Join(dir, "site"), time.Now().Add(-time.Hour)
	if err := os.Chtimes(site, longAgo, longAgo); err != nil { // so that its listing is cached
		t.Fatal(err)
	}
	in := &Interpreter{searchPath: func() []string { return []string{filepath.Join(dir, "missing"), filepath.Join(dir, "user"), site} }}
	p := Open(filepath.Join(dir, "project"), []string{"python", "train.py"})
	if got, want := in.ImportedPackages(p, p.Digest()), "gcs==2.0 pillow==11.0 protobuf==4.0 pyyaml==6.0 torch==2.5.0"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	if err := os.Rename(filepath.Join(site, "torch-2.5.0+cu121.dist-info"), filepath.Join(site, "torch-2.6.0.dist-info")); err != nil {
		t.Fatal(err)
	}
	if got, want := in.ImportedPackages(p, p.Digest()), "gcs==2.0 pillow==11.0 protobuf==4.0 pyyaml==6.0 torch==2.6.0"; got != want {
		t.Errorf("after an upgrade, got %q, want %q", got, want)
	}
}
