package search

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"math"
	"os"
	"os/exec"

	"swath/sweeps/search"
)

// Rival is a search library in a process of its own. It reads a JSON object a line from its
// standard input and answers some of them with a line:
//
//	{"methods": true}                        answered by {"methods": [{"name": "gp", "seeds": 6}, …]}
//	{"space": [{"name": "lr", "low": 1e-5, "high": 1, "log": true}, …], "epochs": 1, "method": "gp", "seed": 1, "parallel": 8}
//	{"ask": true}                            answered by {"point": [0.1, null, …]}
//	{"report": 0.5}                          the loss after an epoch, answered by {"stop": false}
//	{"tell": [0.1, null, …], "value": 0.3}   a result; the value is null for a diverged training
//
// A training of several epochs reports each of them, and ends early if the rival says so.
//
// The message with "space" begins a new search. A method that is slow may say that it takes fewer seeds. A point has null where a
// dimension does not exist.
//
// swath automatically searches some plain ranges on a log scale. An experienced user would choose such a scale for the rival
// too, so the rival gets these ranges and their values on swath's scale.
type Rival struct {
	process *exec.Cmd
	in      io.WriteCloser
	out     *bufio.Scanner
	space   search.Space // of the current search
}

// StartRival starts the program with its arguments. It is killed when the context ends.
func StartRival(ctx context.Context, command []string) (*Rival, error) {
	cmd := exec.CommandContext(ctx, command[0], command[1:]...)
	cmd.Stderr = os.Stderr
	in, err := cmd.StdinPipe()
	if err != nil {
		return nil, err
	}
	out, err := cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if err := cmd.Start(); err != nil {
		return nil, fmt.Errorf("start the rival: %w", err)
	}
	return &Rival{process: cmd, in: in, out: bufio.NewScanner(out)}, nil
}

// Close ends the process.
func (r *Rival) Close() error {
	if err := r.in.Close(); err != nil {
		return err
	}
	return r.process.Wait()
}

func (r *Rival) send(message any) error { return json.NewEncoder(r.in).Encode(message) }

// receive reads an answer.
func (r *Rival) receive(answer any) error {
	if !r.out.Scan() {
		return fmt.Errorf("the rival ended without an answer: %w", cmp.Or(r.out.Err(), io.ErrUnexpectedEOF))
	}
	return json.Unmarshal(r.out.Bytes(), answer)
}

// Methods asks which methods the rival has.
func (r *Rival) Methods() ([]MethodEntry, error) {
	var answer struct{ Methods []MethodEntry }
	err := r.send(map[string]any{"methods": true})
	if err == nil {
		err = r.receive(&answer)
	}
	if err != nil {
		return nil, fmt.Errorf("ask the rival for its methods: %w", err)
	}
	return answer.Methods, nil
}

// nanToNil replaces NaN by nil, which becomes null: JSON has no NaN.
func nanToNil(p search.Point) []*float64 {
	out := make([]*float64, len(p))
	for i := range p {
		if !math.IsNaN(p[i]) {
			out[i] = &p[i]
		}
	}
	return out
}

// rivalDimension is a dimension as the rival reads it.
type rivalDimension struct {
	Name    string                  `json:"name"`
	Choices int                     `json:"choices,omitempty"`
	Integer bool                    `json:"integer,omitempty"`
	Log     bool                    `json:"log,omitempty"`
	Low     float64                 `json:"low"`
	High    float64                 `json:"high"`
	Cell    func(float64) float64   `json:"-"` // no problem has it
	Aim     float64                 `json:"-"` // nor this
	Parent  int                     `json:"parent,omitempty"`
	When    []int                   `json:"when,omitempty"`
	Exists  func(search.Point) bool `json:"-"`
}

// rivalScale returns the mapping of a dimension's values to those that the rival sees, and its inverse.
func rivalScale(d search.Dimension) (to, from func(float64) float64) {
	if d.Log { // the rival applies a declared scale itself
		d = search.Dimension{}
	}
	return d.Scale()
}

// Run is [Run] with the proposals of one of the rival's methods. If the problem has learning curves, the rival may stop
// trials, and the search has the epoch budget of `trials` full training runs.
func (r *Rival) Run(p *Problem, method string, trials, parallel int, seed uint64) ([]float64, error) {
	space := make([]rivalDimension, len(p.Space))
	for i, d := range p.Space {
		to, _ := rivalScale(d)
		d.Low, d.High = to(d.Low), to(d.High)
		space[i] = rivalDimension(d)
	}
	r.space = p.Space
	if err := r.send(map[string]any{"space": space, "epochs": p.fullRunEpochs(), "method": method, "seed": seed, "parallel": parallel}); err != nil {
		return nil, fmt.Errorf("begin a search of the rival: %w", err)
	}
	if p.Curve != nil {
		return r.runWithEarlyStopping(p, trials)
	}
	var firstErr error // a proposer cannot return an error, so the search finishes with placeholder points
	sentResults := 0
	regret := Run(p, func(_ search.Space, h search.History, _ uint64) search.Proposal {
		for ; sentResults < len(h.Results) && firstErr == nil; sentResults++ {
			firstErr = r.sendResult(h.Results[sentResults].Point, h.Results[sentResults].Value)
		}
		point := make(search.Point, len(p.Space))
		if firstErr == nil {
			firstErr = r.requestProposal(point)
		}
		return search.Proposal{Point: point}
	}, trials, parallel, seed)
	return regret, firstErr
}

func (r *Rival) runWithEarlyStopping(p *Problem, trials int) ([]float64, error) {
	e := newEpochCounter(p)
	point := make(search.Point, len(p.Space))
	for len(e.regret) < trials {
		if err := r.requestProposal(point); err != nil {
			return nil, err
		}
		var last float64
		for _, last = range p.Curve(point) {
			e.recordEpoch(last)
			var answer struct{ Stop bool }
			err := r.send(map[string]any{"report": last})
			if err == nil {
				err = r.receive(&answer)
			}
			if err != nil {
				return nil, err
			}
			if answer.Stop {
				break
			}
		}
		if err := r.sendResult(point, last); err != nil {
			return nil, err
		}
	}
	return e.regret, nil
}

func (r *Rival) sendResult(point search.Point, value float64) error {
	scaled := make(search.Point, len(point))
	for i, v := range point {
		to, _ := rivalScale(r.space[i])
		scaled[i] = to(v)
	}
	return r.send(map[string]any{"tell": nanToNil(scaled), "value": nanToNil(search.Point{value})[0]})
}

// requestProposal sets point to the rival's next proposal.
func (r *Rival) requestProposal(point search.Point) error {
	if err := r.send(map[string]any{"ask": true}); err != nil {
		return err
	}
	var answer struct{ Point []*float64 }
	if err := r.receive(&answer); err != nil {
		return err
	}
	for i := range point {
		point[i] = math.NaN()
		if i < len(answer.Point) && answer.Point[i] != nil {
			d := r.space[i]
			_, from := rivalScale(d)
			point[i] = from(*answer.Point[i])
			if d.Choices == 0 {
				point[i] = min(max(point[i], d.Low), d.High) // against rounding errors
			}
		}
	}
	return nil
}
