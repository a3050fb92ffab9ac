package modelstate

import (
	"archive/zip"
	"bufio"
	"encoding/binary"
	"fmt"
	"io"
	"path"
	"strings"

	"github.com/nlpodyssey/gopickle/pickle"
	"github.com/nlpodyssey/gopickle/types"
)

// lightningScores returns the scores under which ModelCheckpoint callbacks have saved a file. Their current_score does not count,
// because last.ckpt has that of an earlier epoch.
func lightningScores(file, model string) (scores []Score) {
	archive, err := zip.OpenReader(file)
	if err != nil {
		return nil
	}
	defer func() {
		_ = recover()       // the decoder panics on some damaged pickles
		_ = archive.Close() // opened for reading
	}()
	root, _, _ := strings.Cut(archive.File[0].Name, "/")
	data, err := archive.Open(root + "/data.pkl")
	if err != nil {
		return nil
	}
	decoder := pickle.NewUnpickler(bufio.NewReader(data))
	decoder.FindClass = func(_, name string) (any, error) { return &object{class: name}, nil }
	decoder.PersistentLoad = func(id any) (any, error) { return id, nil }
	checkpoint, _ := decoder.Load() // nil has no entries
	for _, callback := range entries(entries(checkpoint)["callbacks"]) {
		state := entries(callback)
		metric, _ := state["monitor"].(string)
		for saved, tensor := range entries(state["best_k_models"]) {
			if metric == "" || path.Base(strings.ReplaceAll(saved, `\`, "/")) != path.Base(model) {
				continue
			}
			if value, ok := scalar(archive, root, tensor); ok {
				scores = append(scores, Score{model, metric, value})
			}
		}
	}
	return scores
}

// entries returns the entries of a Python dict; none for another value.
func entries(value any) map[string]any {
	found := map[string]any{}
	if dict, is := value.(*types.Dict); is {
		for _, entry := range *dict {
			found[fmt.Sprint(entry.Key)] = entry.Value
		}
	}
	return found
}

// scalar reads the number in a tensor. Its first arguments are a storage, as ("storage", type, key, …), and an offset.
func scalar(archive *zip.ReadCloser, root string, tensor any) (value float64, ok bool) {
	args := tensor.(*object).args
	storage, offset := *args[0].(*types.Tuple), int64(args[1].(int))
	data, err := archive.Open(fmt.Sprint(root, "/data/", storage[2]))
	read := func(number any) bool {
		_, err := io.CopyN(io.Discard, data, offset*int64(binary.Size(number)))
		return err == nil && binary.Read(data, binary.LittleEndian, number) == nil
	}
	var single float32
	switch class := storage[1].(*object).class; {
	case err == nil && class == "FloatStorage":
		ok = read(&single)
		value = float64(single)
	case err == nil && class == "DoubleStorage":
		ok = read(&value)
	}
	return value, ok
}

// object stands for any Python class or instance. It keeps only its arguments, and no code runs.
type object struct {
	class string
	args  []any
}

func (o *object) Call(args ...any) (any, error)  { return &object{o.class, args}, nil }
func (o *object) PyNew(args ...any) (any, error) { return o.Call(args...) }
func (*object) PySetState(any) error             { return nil }
func (*object) Set(_, _ any)                     {}
func (*object) Append(any)                       {}
func (*object) Add(any)                          {}
