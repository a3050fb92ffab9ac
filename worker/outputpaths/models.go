package outputpaths

import (
	"bytes"
	"cmp"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"swath/internal/fileio"
	"swath/internal/lazyregexp"
	"swath/internal/memo"
	"swath/sweeps"
	"swath/sweeps/command"
	"swath/worker/code"
)

var (
	modelName = lazyregexp.New(`(?i)model|weights|checkpoint|ckpt|best`)
	// modelFormat matches the extensions of models, and anyFormat those that also hold other things.
	modelFormat = lazyregexp.New(`(?i)\.(?:pt|pth|pth\.tar|ckpt|safetensors|keras|onnx|pdparams|model)$`)
	anyFormat   = lazyregexp.New(`(?i)\.(?:pkl|pickle|joblib|bin|h5|hdf5|npz|zip|tar|msgpack)$`)
	nameWord    = lazyregexp.New(`[a-z](?:[a-z\d]*[a-z])?`) // without the numbers around it
	number      = lazyregexp.New(`\d(?:[\d._:e-]*\d)?`)
)

// HasModelName reports whether a path has a word such as "model" or "best".
func HasModelName(path string) bool { return modelName().MatchString(path) }

// IsModel reports whether a file is a model, judging by its name and that of its directory, or else by its header.
func IsModel(path string) bool {
	mayBeModel := anyFormat().MatchString(path) || (filepath.Ext(path) == "" && HasModelName(filepath.Base(path)))
	return isNamedLikeModel(path) || (mayBeModel && !IsCacheName(path) && isTorchFile(path))
}

// HasModelExtension reports whether a file may be a model, judging by its extension alone.
func HasModelExtension(path string) bool {
	return modelFormat().MatchString(path) || anyFormat().MatchString(path)
}

// HasModelFormat reports whether a file has a format that holds models among other things, such as a pickle, and is not named like data.
func HasModelFormat(path string) bool { return anyFormat().MatchString(path) && !IsCacheName(path) }

func isNamedLikeModel(path string) bool {
	isNamed := HasModelName(strings.TrimSuffix(nameWithDir(path), ".model")) // tokenizer.model is none
	if modelFormat().MatchString(path) {
		return isNamed || !IsCacheName(path)
	}
	return HasModelFormat(path) && isNamed
}

// isOwnModel is [IsModel] for a file that is about to be hidden. torch.save also writes inputs, such as embeddings, so if only the header shows a
// model, the source must save files with its extension, and must not name this one otherwise.
func (p Project) isOwnModel(path string) bool {
	name, extension := filepath.Base(path), filepath.Ext(path)
	if extension == "" || isNamedLikeModel(path) {
		return IsModel(path)
	}
	return slices.Contains(p.savedExtensions, extension) && IsModel(path) && (!p.hasName(path) || command.SavesFile(p.source, name))
}

// isTorchFile reports whether torch.save has written a file: an archive that begins with data.pkl, or the older pickle with its magic number.
func isTorchFile(path string) bool {
	if _, isKnown := torchFiles.Get(path); isKnown {
		return true
	}
	if !fileio.IsFile(path) { // opening a pipe would block
		return false
	}
	head := readHead(path, 512)
	isArchive := bytes.HasPrefix(head, []byte("PK")) && bytes.Contains(head, []byte("/data.pkl"))
	if !isArchive && !bytes.HasPrefix(head, []byte("\x80\x02\x8a\x0al\xfc\x9cF\xf9 j\xa8P\x19")) {
		return false
	}
	torchFiles.Put(path, struct{}{})
	return true
}

// torchFiles are not read again, because that would look like a trial's read of the model.
var torchFiles memo.Cache[string, struct{}]

// IsCacheName reports whether a file or its directory is named like data or a cache, which trials are meant to share.
func IsCacheName(path string) bool { return command.IsDataName(nameWithDir(path)) }

func nameWithDir(path string) string {
	return filepath.Base(filepath.Dir(path)) + "/" + filepath.Base(path)
}

// newestModel returns the newest model at or below a path, except inputs and the files of datasets; empty for none.
func (p Project) newestModel(root string) string {
	return p.searchModels(root, fileio.Contains(root, p.Dir))
}

// searchModels is [Project.newestModel]. isBlind says that nothing shows that the script writes a file there, so there may be datasets.
func (p Project) searchModels(root string, isBlind bool) (newest string) {
	if IsModel(root) && fileio.IsFile(root) && !slices.Contains(p.Inputs, root) {
		return root
	}
	search := code.Search{Roots: []string{root}, Links: true}
	var tracked map[string]bool
	if isBlind {
		search.Since, tracked = time.Now(), code.UneditedFiles(root)
	}
	search.Run(func(l code.Listing) {
		isInputDir := l.Dir != root && slices.Contains(p.Inputs, l.Dir)
		if isInputDir || (isBlind && command.IsDataName(p.name(l.Dir))) {
			return
		}
		for _, e := range l.Files {
			file := filepath.Join(l.Dir, e.Name())
			if !p.isOwnModel(file) || tracked[file] || slices.Contains(p.Inputs, file) {
				continue
			}
			// In a place that the script names, a fetched model counts, because trials would replace it.
			if at := modTime(file); at.After(modTime(newest)) && (!isBlind || !isFetched(at)) {
				newest = file
			}
		}
	})
	return newest
}

// modelsBesideWorkDir returns the newest model of each directory of the repository that lies beside the working directory, or beside one of its
// parents. Such a directory may be another project's, so it counts only if the script seems to save below it.
func (p Project) modelsBesideWorkDir() (models []string) {
	isInPath := func(dir string) bool {
		return regexp.MustCompile(`(?:/|[,/] *["'])` + regexp.QuoteMeta(strings.ToValidUTF8(filepath.Base(dir), "")) + `["'/]`).MatchString(p.allText)
	}
	for own := p.Dir; own != p.Root && fileio.Contains(p.Root, own); own = filepath.Dir(own) {
		isSavedTo := func(dir string) bool { return dir != own && fileio.IsDir(dir) && isInPath(dir) && p.savesName(dir) }
		for _, place := range filesIn(filepath.Dir(own), isSavedTo) {
			if model := p.searchModels(place, true); model != "" {
				models = append(models, model)
			}
		}
	}
	return models
}

// modTime returns the time of a file's last change; zero if there is no such file.
func modTime(file string) time.Time {
	if info, err := os.Stat(file); err == nil {
		return info.ModTime()
	}
	return time.Time{}
}

// differOnlyInDigits reports whether two names are equal without their numbers, as run and run2 are.
func differOnlyInDigits(a, b string) bool {
	return number().ReplaceAllString(a, "") == number().ReplaceAllString(b, "")
}

// hasValueOf reports whether a name has the text of a parameter that another name lacks.
func hasValueOf(params sweeps.Params, name, other string) bool {
	return slices.ContainsFunc(params.Leaves(), func(leaf sweeps.Leaf) bool {
		value, _ := leaf.Value.(string)
		return value != "" && strings.Contains(name, value) && !strings.Contains(other, value)
	})
}

// HasCounterpart reports whether one of the written files takes the place of a hidden one. Its name may differ in digits, or have the value of
// one of the trial's parameters. Among the outputs, it may be in any directory, because the name of a run may have random words.
func (p Project) HasCounterpart(hidden string, written []string, params sweeps.Params) bool {
	corresponds := func(own, other string) bool {
		return differOnlyInDigits(own, other) || hasValueOf(params, own, other)
	}
	return slices.ContainsFunc(written, func(file string) bool {
		isAlike := filepath.Ext(file) == filepath.Ext(hidden) && corresponds(filepath.Base(file), filepath.Base(hidden))
		return isAlike && (p.Outputs.Covers(p.name(file)) || corresponds(p.name(filepath.Dir(file)), p.name(filepath.Dir(hidden))))
	})
}

// PossibleInput returns a hidden model that a finished trial may have needed; empty for none. The trial wrote no counterpart of it, and the
// script or a config file has its name. The model that gave the guess also counts if the script could compute its name, or no model was stored.
func (p Project) PossibleInput(hidden, written []string, params sweeps.Params) string {
	storedNoModel := len(p.storedModels(written)) == 0
	for _, model := range slices.Concat([]string{p.absolutePath(p.task.OutputsGuess)}, hidden) {
		isNamed := p.hasName(model)
		// The script does not compute the names that it has, so stage2.pt is no counterpart of stage1.pt.
		candidates := slices.DeleteFunc(slices.Clone(written), func(file string) bool {
			return isNamed && filepath.Base(file) != filepath.Base(model) && p.hasName(file)
		})
		gaveGuess := p.name(model) == p.task.OutputsGuess
		isSuspect := isNamed || (gaveGuess && (storedNoModel || p.hasWordsOf(model)))
		if isSuspect && IsModel(model) && p.Outputs.Covers(p.name(model)) && !p.HasCounterpart(model, candidates, params) {
			return model
		}
	}
	return ""
}

// storedModels returns the models among some written files that the entries of outputs cover.
func (p Project) storedModels(written []string) []string {
	return slices.DeleteFunc(slices.Clone(written), func(file string) bool { return !IsModel(file) || !p.Outputs.Covers(p.name(file)) })
}

// hasFixedName reports whether the script, its command or a config file shows a file's name, apart from its numbers. Otherwise the name may have
// random words or the value of a parameter, and an entry that is made from it would miss the files of other trials.
func (p Project) hasFixedName(file string) bool {
	const numberOrField = `(?:[\d._:e-]|\{[^{}]*\}|%[\d.]*[sdfg]|\$\w*|["'] *\+[^+\n]+\+ *["'])+`
	name := strings.ToValidUTF8(filepath.Base(file), "")
	parts := number().Split(strings.TrimSuffix(name, extensionOf(name)), -1)
	if !nameWord().MatchString(strings.ToLower(name)) {
		return false
	}
	for i, part := range parts {
		if !strings.Contains(p.allText, part) { // faster than the expression
			return false
		}
		parts[i] = regexp.QuoteMeta(part)
	}
	pattern := `["'/= ]` + strings.Join(parts, numberOrField) + `(?:` + cmp.Or(regexp.QuoteMeta(extensionOf(name)), `["'/]`) + `|["'] *\+)`
	if _, isKnown := p.matchesText[pattern]; !isKnown {
		p.matchesText[pattern] = regexp.MustCompile(pattern).MatchString(p.allText)
	}
	return p.matchesText[pattern]
}

// hasWordsOf reports whether the script could compute a file's name from its source, command and settings, unlike a random name.
func (p Project) hasWordsOf(file string) bool {
	text := strings.ToLower(p.allText)
	stem := strings.ToLower(strings.TrimSuffix(filepath.Base(file), filepath.Ext(file)))
	return !slices.ContainsFunc(nameWord().FindAllString(stem, -1), func(word string) bool { return !strings.Contains(text, word) })
}

// hasName reports whether the script or a config file has the name of a file.
func (p Project) hasName(file string) bool {
	name := filepath.Base(file)
	isInSource := regexp.MustCompile(command.QuotedFilePattern(name)).MatchString(p.source)
	return isInSource || slices.ContainsFunc(p.settings, func(s command.PathSetting) bool { return s.Source != "" && filepath.Base(s.Path) == name })
}
