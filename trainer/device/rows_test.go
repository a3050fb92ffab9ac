package device_test

import (
	"testing"

	"swath/trainer/device/devicetest"
	"swath/trainer/nn"
)

// TestOperations: each operation gives the CPU's numbers and gradients, in the first run,
// which is recorded, and in the next. In front of each is a linear layer, whose gradients show what
// the operation passes back.
func TestOperations(t *testing.T) {
	const batch, tokens, dim, classes = 5, 9, 24, 7
	for name, op := range map[string]func(n *nn.Net, x *nn.Tensor) *nn.Tensor{
		"linear":           func(_ *nn.Net, x *nn.Tensor) *nn.Tensor { return x },
		"gelu and dropout": func(n *nn.Net, x *nn.Tensor) *nn.Tensor { return n.Linear(x, "op", 31, nn.GELU(), nn.Dropout(0.3)) },
		"residual": func(n *nn.Net, x *nn.Tensor) *nn.Tensor {
			h := n.LayerNorm(x, "norm")
			return n.Linear(h, "op", dim, nn.Dropout(0.2), nn.Residual(x))
		},
		"residual without a norm": func(n *nn.Net, x *nn.Tensor) *nn.Tensor { return n.Linear(x, "op", dim, nn.Residual(x)) },
		"layer norm":              func(n *nn.Net, x *nn.Tensor) *nn.Tensor { return n.LayerNorm(x, "op") },
		"dropout":                 func(n *nn.Net, x *nn.Tensor) *nn.Tensor { return n.DropOut(x, "op", 0.4) },
		"attention": func(n *nn.Net, x *nn.Tensor) *nn.Tensor {
			return n.Attention(n.Linear(x, "qkv", 3*dim), "op", tokens, 3)
		},
		"attention of the class token": func(n *nn.Net, x *nn.Tensor) *nn.Tensor {
			h := n.LayerNorm(x, "norm")
			h = n.ClassAttention(n.Linear(h, "qkv", 3*dim, nn.ClassColumns(dim, tokens)), "op", tokens, 3)
			return n.Linear(h, "projection", dim, nn.ClassResidual(x, tokens))
		},
		"class token": func(n *nn.Net, x *nn.Tensor) *nn.Tensor { return n.ClassToken(x, "op", tokens) },
	} {
		t.Run(name, func(t *testing.T) {
			var in, labels *nn.Tensor
			rows := batch * tokens
			devicetest.Compare(t, devicetest.Open(t), func(n *nn.Net) devicetest.Net {
				in = n.Input("x", rows, 200) // more than a group has members
				y := op(n, n.Linear(in, "before", dim))
				logits := n.Linear(y, "after", classes)
				counted := rows
				if name == "class token" || name == "attention of the class token" {
					counted = batch
				}
				labels = n.Labels("labels", counted)
				return devicetest.Net{Loss: n.CrossEntropy(logits, labels, "loss"), Results: []*nn.Tensor{y, logits}}
			}, func(p *nn.Program, step int) {
				devicetest.FillWithNoise(p.InputBuffer(in), step)
				for i, l := 0, p.LabelBuffer(labels); i < len(l); i++ {
					l[i] = int32((i+step)%(classes+1)) - 1 // some rows do not count
				}
			})
		})
	}
}

// TestPatchesInLongSums: weight gradients are split into 5 parts. The 164 rows leave a remainder, and the columns of the class token have
// fewer rows than there are parts.
func TestPatchesInLongSums(t *testing.T) {
	const batch, size, patch, dim = 2, 18, 2, 12
	tokens := nn.TokenCount(size, size, patch)
	var in, labels *nn.Tensor
	devicetest.Compare(t, devicetest.Open(t), func(n *nn.Net) devicetest.Net {
		in = n.Input("images", batch, 3, size, size)
		qkv := n.Linear(n.PatchEmbed(in, "embed", patch, dim), "qkv", 3*dim, nn.ClassColumns(dim, tokens))
		labels = n.Labels("labels", batch)
		return devicetest.Net{Loss: n.CrossEntropy(n.ClassAttention(qkv, "attention", tokens, 3), labels, "loss")}
	}, func(p *nn.Program, step int) {
		devicetest.FillWithNoise(p.InputBuffer(in), step)
		copy(p.LabelBuffer(labels), []int32{3, 7})
	})
}

// TestPatches: the images get no gradient, so that nothing stands in front.
func TestPatches(t *testing.T) {
	const batch, size, patch = 3, 12, 4
	var in, labels *nn.Tensor
	devicetest.Compare(t, devicetest.Open(t), func(n *nn.Net) devicetest.Net {
		in = n.Input("images", batch, 3, size, size)
		y := n.PatchEmbed(in, "embed", patch, 20)
		labels = n.Labels("labels", batch*nn.TokenCount(size, size, patch))
		return devicetest.Net{Loss: n.CrossEntropy(n.Linear(y, "after", 5), labels, "loss"), Results: []*nn.Tensor{y}}
	}, func(p *nn.Program, step int) {
		devicetest.FillWithNoise(p.InputBuffer(in), step)
		for i, l := 0, p.LabelBuffer(labels); i < len(l); i++ {
			l[i] = int32(i+step) % 5
		}
	})
}
