package search

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"swath/sweeps/search"
)

// recordedModel is a model of a machine learning library, with the results of its recorded training runs. models/record.py writes it.
type recordedModel struct {
	Space  []modelDimension
	Trials [][]float64 // each has a value for every dimension, and then the loss, or the losses after each epoch
}

type modelDimension struct {
	rivalDimension
	Logit bool // distances are ratios of v / (1 - v); the search methods are not told
}

// LoadModelProblems returns a problem for each model that is recorded in a directory. The regret of a typical random trial is 1, so that
// models with different losses can be compared.
func LoadModelProblems(dir string) ([]*Problem, error) {
	paths, err := filepath.Glob(filepath.Join(dir, "*.json.gz"))
	if err != nil || len(paths) == 0 {
		return nil, fmt.Errorf("read recorded models: there is no .json.gz file in the directory %s", dir)
	}
	problems := make([]*Problem, len(paths))
	for i, path := range paths {
		m, err := readModel(path)
		if err == nil {
			problems[i], err = m.toProblem(strings.TrimSuffix(filepath.Base(path), ".json.gz"))
		}
		if err != nil {
			return nil, fmt.Errorf("read the recorded model %s: %w", path, err)
		}
	}
	return problems, nil
}

func readModel(path string) (m recordedModel, err error) {
	packed, err := os.ReadFile(path)
	if err != nil {
		return m, err
	}
	text, err := gzip.NewReader(bytes.NewReader(packed))
	if err != nil {
		return m, err
	}
	if err := json.NewDecoder(text).Decode(&m); err != nil {
		return m, err
	}
	if len(m.Space) == 0 || len(m.Trials) == 0 {
		return m, errors.New("it needs a space and trials")
	}
	for i, t := range m.Trials {
		if len(t) <= len(m.Space) || len(t) != len(m.Trials[0]) {
			return m, fmt.Errorf("trial %d has %d numbers, want %d parameters, and as many losses as the others", i, len(t), len(m.Space))
		}
		for k, d := range m.Space {
			if t[k] < d.Low || t[k] > max(d.High, float64(d.Choices-1)) {
				return m, fmt.Errorf("trial %d: %s is %g, outside of its range", i, d.Name, t[k])
			}
		}
	}
	return m, nil
}

func (m recordedModel) toProblem(name string) (*Problem, error) {
	p := &Problem{Name: name}
	for _, d := range m.Space {
		p.Space = append(p.Space, search.Dimension(d.rivalDimension))
	}
	var points []search.Point
	var scaled, curves [][]float64
	for _, t := range m.Trials {
		point, curve := t[:len(m.Space)], t[len(m.Space):]
		points = append(points, point)
		scaled = append(scaled, m.scalePoint(point))
		curves = append(curves, curve)
	}

	// The raw loss serves only to find the best and the typical value.
	trees := fitForest(scaled, curves)
	p.Loss = func(at search.Point) float64 { return slices.Min(trees.predictCurve(m.scalePoint(at))) }
	best := p.findLowestLoss(points...)
	random := make([]float64, 1001)
	for seed := range random {
		random[seed] = p.Loss(search.Random(p.Space, search.History{}, uint64(seed)).Point)
	}
	typical := median(random)
	if typical == best {
		return nil, errors.New("a typical random trial has the best loss")
	}

	// The problem's loss is normalized, so that the best is 0 and the typical one is 1.
	normalizedCurve := func(at search.Point) []float64 {
		curve := trees.predictCurve(m.scalePoint(at))
		for epoch, loss := range curve {
			curve[epoch] = (loss - best) / (typical - best)
		}
		return curve
	}
	p.Loss = func(at search.Point) float64 { return slices.Min(normalizedCurve(at)) }
	if len(curves[0]) > 1 {
		p.Curve = normalizedCurve
	}
	return p, nil
}

// scalePoint returns a point with each value on the scale of its dimension.
func (m recordedModel) scalePoint(point []float64) []float64 {
	scaled := slices.Clone(point)
	for i, v := range point {
		switch d := m.Space[i]; {
		case d.Log:
			scaled[i] = math.Log(v)
		case d.Logit:
			scaled[i] = math.Log(v / (1 - v))
		}
	}
	return scaled
}
