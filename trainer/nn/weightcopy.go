package nn

// WeightCopy holds the values that a model's weights had earlier. If a device updates the weights, the copy stays in its memory until
// it is needed, because most copies are replaced before that.
type WeightCopy struct {
	params *Params
	values [][]float32
}

// NewCopy returns room for a copy of the weights.
func (p *Params) NewCopy() *WeightCopy {
	c := &WeightCopy{params: p}
	for _, w := range p.list {
		c.values = append(c.values, make([]float32, len(w.Data())))
	}
	return c
}

// Update copies the current weights.
func (c *WeightCopy) Update() error {
	d := c.params.device
	if d == nil {
		for i, w := range c.params.list {
			copy(c.values[i], w.Data())
		}
		return nil
	}
	return d.Run(recordingKey{"copy", c}, func() error {
		for i, w := range c.params.list {
			d.Launch("copy", elementGrid(len(w.Data())), c.values[i], w.Data(), len(w.Data()))
		}
		return nil
	})
}

// Values returns the copied elements of each weight, in the order of [Params.All].
func (c *WeightCopy) Values() ([][]float32, error) {
	if d := c.params.device; d != nil {
		for _, v := range c.values {
			if err := d.Download(v); err != nil {
				return nil, err
			}
		}
	}
	return c.values, nil
}
