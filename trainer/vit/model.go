package vit

import (
	"fmt"
	"math"
	"slices"

	"swath/trainer"
	"swath/trainer/nn"
	"swath/trainer/protocol"
)

// Model is a Vision Transformer with several graphs over the same weights. One graph is for training, with
// dropout and gradients, and one for evaluation. If layers are to be probed, a third graph has the head alone.
type Model struct {
	Config Config
	Params *nn.Params

	clock   *nn.Clock
	train   *network
	eval    *network
	probe   *head
	learner trainer.Learner
}

// network is one graph of the model, with its inputs and outputs.
type network struct {
	program        *nn.Program
	sequence       *nn.Sequence // of all that is computed for a batch
	images, labels *nn.Tensor   // batch × channels × size × size; batch
	qkv, layers    []*nn.Tensor // of each encoder layer: (batch·tokens) × 3·dim, (batch·tokens) × dim
	logits, loss   *nn.Tensor   // batch × classes; scalar
}

// head classifies class tokens: batch × dim.
type head struct {
	program       *nn.Program
	class, logits *nn.Tensor
}

// NewModel builds the model with its initial weights, which depend only on the seed.
func NewModel(c Config) (*Model, error) { return NewModelOn(nil, c) }

// NewModelOn builds the model on a device; nil means the CPU.
func NewModelOn(d nn.Device, c Config) (*Model, error) {
	m := &Model{Config: c, Params: nn.NewParams(c.Seed), clock: &nn.Clock{Seed: c.Seed}}
	// The two graphs never run at the same time, so they share their memory.
	space := nn.NewWorkspace()
	space.Device = d

	var err error
	train := nn.NewNet(m.Params, space, m.clock)
	m.train = c.buildNetwork(train)
	if train.Err() == nil {
		if m.learner.Weights, err = train.Differentiate(m.train.loss); err != nil {
			return nil, fmt.Errorf("building the training graph: %w", err)
		}
	}
	if m.train.program, err = train.Compile(); err != nil {
		return nil, fmt.Errorf("building the training graph: %w", err)
	}
	eval := nn.NewNet(m.Params, space, nil)
	m.eval = c.buildNetwork(eval)
	if m.eval.program, err = eval.Compile(); err != nil {
		return nil, fmt.Errorf("building the evaluation graph: %w", err)
	}
	m.train.sequence, m.eval.sequence = nn.NewSequence(d), nn.NewSequence(d)
	m.learner.Optimizer = c.newOptimizer()
	if c.ProbeLayers {
		// This graph runs between two batches of the evaluation and must not overwrite their results. So it has
		// memory of its own.
		own := nn.NewWorkspace()
		own.Device = d
		n := nn.NewNet(m.Params, own, nil)
		m.probe = &head{class: n.Input("class", c.BatchSize, c.EmbedDim)}
		m.probe.logits = c.addHead(n, m.probe.class)
		if m.probe.program, err = n.Compile(); err != nil {
			return nil, fmt.Errorf("building the graph of the head: %w", err)
		}
	}
	return m, nil
}

// buildNetwork adds the Vision Transformer of Dosovitskiy et al. 2021, equations 1 to 4, to a net. It has pre-norm
// encoder layers, learned positions, layer norm and a linear head. The head reads the class token at the end, or
// after an earlier layer.
func (c *Config) buildNetwork(n *nn.Net) *network {
	w := &network{
		images: n.Input("images", c.BatchSize, c.Channels, c.ImageSize, c.ImageSize),
		labels: n.Labels("labels", c.BatchSize),
	}
	x := n.PatchEmbed(w.images, "embed", c.PatchSize, c.EmbedDim)
	x = n.DropOut(x, "embed.dropout", c.Dropout)
	for l := range c.ClassTokenLayer {
		var qkv *nn.Tensor
		// Only the class token of the last layer is read. So for all other tokens this layer computes nothing
		// but keys and values. Loss and gradients stay the same, with a fifth less work.
		last := l == c.ClassTokenLayer-1 && !c.AllTokens
		x, qkv = c.addEncoderLayer(n, x, fmt.Sprintf("encoder.%d", l+1), last)
		w.layers, w.qkv = append(w.layers, x), append(w.qkv, qkv)
	}
	if c.AllTokens {
		x = n.ClassToken(x, "class", c.Tokens())
	}
	w.logits = c.addHead(n, x)
	w.loss = n.CrossEntropy(w.logits, w.labels, "loss")
	return w
}

// addHead computes logits from class tokens.
func (c *Config) addHead(n *nn.Net, class *nn.Tensor) *nn.Tensor {
	class = n.LayerNorm(class, "norm")
	return n.Linear(class, "head", c.Classes, nn.Weights(nn.TruncatedNormal(0.02)))
}

// addEncoderLayer computes h = x + attention(norm(x)), and returns h + MLP(norm(h)). It does so for every token, or
// only for the class token of each image.
func (c *Config) addEncoderLayer(n *nn.Net, x *nn.Tensor, name string, classTokenOnly bool) (y, qkv *nn.Tensor) {
	attention, residual := n.Attention, nn.Residual(x)
	var queries []nn.LinearOption
	if classTokenOnly {
		attention, residual = n.ClassAttention, nn.ClassResidual(x, c.Tokens())
		queries = append(queries, nn.ClassColumns(c.EmbedDim, c.Tokens()))
	}
	h := n.LayerNorm(x, name+".norm1")
	qkv = n.Linear(h, name+".qkv", 3*c.EmbedDim, queries...)
	h = attention(qkv, name+".attention", c.Tokens(), c.Heads)
	x = n.Linear(h, name+".projection", c.EmbedDim, nn.Dropout(c.Dropout), residual)

	h = n.LayerNorm(x, name+".norm2")
	h = n.Linear(h, name+".mlp1", c.MLPDim, nn.GELU(), nn.Dropout(c.Dropout))
	return n.Linear(h, name+".mlp2", c.EmbedDim, nn.Dropout(c.Dropout), nn.Residual(x)), qkv
}

// newOptimizer returns the optimiser that the parameters choose.
func (c *Config) newOptimizer() nn.Optimizer {
	if c.Optimizer == "sgd" {
		return &nn.SGD{LearningRate: c.LearningRate, Momentum: 0.9, WeightDecay: c.WeightDecay}
	}
	adam := nn.NewAdam(c.LearningRate)
	adam.WeightDecay = c.WeightDecay // 0 for adam
	return adam
}

// Batch is the input of one step, for the caller to fill: images of batch × channels × size × size, and their
// labels. An image with a negative label is ignored.
type Batch struct {
	Images []float32
	Labels []int32
}

// TrainBatch returns the input of [Model.Step].
func (m *Model) TrainBatch() Batch { return m.train.batch() }

// EvalBatch returns the input of [Model.Evaluate].
func (m *Model) EvalBatch() Batch { return m.eval.batch() }

func (w *network) batch() Batch {
	return Batch{Images: w.program.InputBuffer(w.images), Labels: w.program.LabelBuffer(w.labels)}
}

// Result is the result of one batch.
type Result struct {
	Loss    float64 // mean over the images that are not ignored
	Correct int     // how many of these images have the highest logit at their label
}

// Step trains one step on the training batch: forward, backward, update. The result belongs to the weights
// before the update, with dropout. If the loss or a gradient is not finite, the weights are not updated. The
// error then wraps protocol.ErrDiverged and names the first tensor that was not finite.
func (m *Model) Step() (Result, error) { return m.startStep(keepBatch)() }

// startStep starts [Model.Step] on the batch that fill writes. A device computes it while the caller continues, and the next step may
// start before wait is called. After a divergence, no later step on a device updates the weights.
func (m *Model) startStep(fill func() error) (wait func() (Result, error)) {
	m.clock.Step++
	step := m.clock.Step
	w := m.train
	finish := w.start(fill, func() error {
		if err := w.sequence.Train(w.program, w.loss, m.learner.Weights, m.learner.Optimizer); err != nil {
			return err
		}
		w.sequence.SnapshotChecks()
		return nil
	})
	return func() (Result, error) {
		out, err := finish()
		if err != nil {
			return Result{}, fmt.Errorf("updating the weights: %w", err)
		}
		if nonFinite := out.snapshots[0]; nonFinite[0] != 0 {
			m.clock.Step = step // for the same dropout
			return out.Result, w.explainDivergence(fill, out.Result)
		}
		return out.Result, nil
	}
}

// Evaluate computes the loss of the evaluation batch, without dropout. If the loss is not finite, the error
// wraps protocol.ErrDiverged.
func (m *Model) Evaluate() (Result, error) {
	out, err := m.startEvaluation(keepBatch)()
	return out.Result, err
}

// startEvaluation is to [Model.Evaluate] what startStep is to Step. If layers are probed, the output has a snapshot for each
// encoder layer: the logits that the head computes from its class tokens.
func (m *Model) startEvaluation(fill func() error) (wait func() (output, error)) {
	w := m.eval
	finish := w.start(fill, func() error {
		if err := w.sequence.Run(w.program); err != nil || m.probe == nil {
			return err
		}
		for l, layer := range w.layers {
			w.sequence.CopyToInput(m.probe.program, m.probe.class, layer, w.program)
			if err := w.sequence.Run(m.probe.program); err != nil {
				return fmt.Errorf("probing encoder layer %d: %w", l+1, err)
			}
			w.sequence.Snapshot(m.probe.program, m.probe.logits)
		}
		return nil
	})
	return func() (output, error) {
		out, err := finish()
		if err == nil && !out.isFinite() {
			err = w.explainDivergence(fill, out.Result)
		}
		return out, err
	}
}

// keepBatch leaves a batch as the caller of the model has filled it.
func keepBatch() error { return nil }

// output is what a network has computed for a batch. It is in memory of its own, which later batches do not overwrite.
type output struct {
	Result
	labels    []int32
	logits    []float32
	snapshots [][]float32 // the others that the sequence has taken
}

// start fills the batch, and starts the sequence that describe describes.
func (w *network) start(fill, describe func() error) (wait func() (output, error)) {
	if err := fill(); err != nil {
		return func() (output, error) { return output{}, err }
	}
	labels := slices.Clone(w.batch().Labels)
	finish := w.sequence.Start(func() error {
		if err := describe(); err != nil {
			return err
		}
		w.sequence.Snapshot(w.program, w.loss, w.logits)
		return nil
	})
	return func() (output, error) {
		snapshots, err := finish()
		if err != nil {
			return output{}, err
		}
		others := len(snapshots) - 2
		loss, logits := snapshots[others], snapshots[others+1]
		return output{Result{Loss: float64(loss[0]), Correct: nn.CountCorrect(logits, labels)}, labels, logits, snapshots[:others]}, nil
	}
}

// predictions returns the classes that the model predicted for the last evaluated batch.
func (m *Model) predictions() []int { return m.classesOf(m.eval.program.Read(m.eval.logits)) }

// classesOf returns the class with the highest logit for each image of a batch.
func (m *Model) classesOf(logits []float32) []int {
	classes := make([]int, m.Config.BatchSize)
	for i := range classes {
		classes[i] = nn.ArgMax(logits[i*m.Config.Classes : (i+1)*m.Config.Classes])
	}
	return classes
}

// attentionMap returns how much the class token attends to each patch in encoder layer l, counted from 0, as the
// mean over the heads. i is an image of the last evaluated batch.
func (m *Model) attentionMap(l, i int) []float32 {
	c := &m.Config
	qkv, size := m.eval.program.Read(m.eval.qkv[l]), c.Tokens()*3*c.EmbedDim
	return nn.ClassAttentionMap(qkv[i*size:(i+1)*size], c.Tokens(), c.Heads)[1:]
}

// isFinite reports whether the loss is neither NaN nor infinite.
func (r Result) isFinite() bool { return !math.IsNaN(r.Loss) && !math.IsInf(r.Loss, 0) }

// explainDivergence returns the error of a batch whose loss or gradients are not finite. It computes the batch again,
// because the next one may have overwritten its tensors.
func (w *network) explainDivergence(fill func() error, r Result) error {
	if err := fill(); err != nil {
		return err
	}
	if err := w.program.Run(); err != nil {
		return err
	}
	first := w.program.DescribeFirstNonFinite()
	if first == "" { // the tensors are finite, but their sum is not
		first = "every tensor is finite"
	} else {
		first = "first, " + first
	}
	return fmt.Errorf("%w: the loss is %v; %s (a smaller learning rate may help)", protocol.ErrDiverged, r.Loss, first)
}

// FLOPs returns the floating-point operations of one training step as implemented. By convention, only matrix
// products count, with two operations for each multiplication and addition. A product counts once for the
// forward pass and twice for the backward pass. The gradient of the images is not computed, and so does not
// count.
func (c *Config) FLOPs() float64 {
	b := float64(c.BatchSize)
	t := float64(c.Tokens())
	e := float64(c.EmbedDim)
	m := float64(c.MLPDim)
	pixels := float64(c.PatchSize * c.PatchSize * c.Channels)
	// The products of each layer: keys and values; queries, projection and MLP; and attention's own, for pairs
	// of tokens.
	kv := b * t * 2 * e * e
	rest := b * t * (2*e*e + 2*e*m)
	pairs := 2 * b * t * t * e
	products := float64(c.ClassTokenLayer) * (kv + rest + pairs)
	if !c.AllTokens { // in the last layer, all but keys and values is computed for one token of each image
		products -= (rest + pairs) * (t - 1) / t
	}
	return 2*(3*products+3*b*e*float64(c.Classes)) + 4*b*(t-1)*pixels*e
}
