package search

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
)

// searchKey identifies a search of a comparison.
type searchKey struct {
	Problem  string `json:"problem"`
	Method   string `json:"method"`
	Parallel int    `json:"parallel"`
	Trials   int    `json:"trials"`
	Seed     uint64 `json:"seed"`
}

// regretCache keeps finished searches in a file, one JSON object a line. A comparison with a slow rival takes hours. When it
// was interrupted, the next one runs only the searches that the file lacks. After a change of a method, remove its lines.
type regretCache struct {
	regrets map[searchKey][3]float64
	file    *os.File // nil for a record in memory only
}

// cacheLine is a search with its regret after a quarter, a half and all of the trials.
type cacheLine struct {
	searchKey
	Regret [3]float64 `json:"regret"`
}

func openRegretCache(path string) (*regretCache, error) {
	r := &regretCache{regrets: map[searchKey][3]float64{}}
	if path == "" {
		return r, nil
	}
	old, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("read the file of finished searches: %w", err)
	}
	for text := range bytes.Lines(old) {
		var l cacheLine
		if json.Unmarshal(text, &l) == nil { // the search of an incomplete line runs again
			r.regrets[l.searchKey] = l.Regret
		}
	}
	if r.file, err = os.OpenFile(path, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o666); err != nil {
		return nil, fmt.Errorf("open the file of finished searches: %w", err)
	}
	return r, nil
}

// getOrRun returns the regret of a search. It runs the search only if the regret is not known.
func (r *regretCache) getOrRun(s searchKey, run func() ([3]float64, error)) ([3]float64, error) {
	regret, has := r.regrets[s]
	if has {
		return regret, nil
	}
	regret, err := run()
	if err != nil || r.file == nil {
		return regret, err
	}
	text, err := json.Marshal(cacheLine{s, regret})
	if err == nil {
		_, err = r.file.Write(append(text, '\n'))
	}
	if err != nil {
		return regret, fmt.Errorf("write a search to the file of finished searches: %w", err)
	}
	return regret, nil
}

func (r *regretCache) close() error {
	if r.file == nil {
		return nil
	}
	return r.file.Close()
}
