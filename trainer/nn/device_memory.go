package nn

// Device returns the device that computes the program; nil if the CPU does.
func (p *Program) Device() Device { return p.net.space.Device }

// DeviceSlice returns the slice that stands for a tensor of the last run in [Recorder.Launch]. Unlike [Program.Read], it neither
// waits nor downloads. The device's copy is valid until another net computes in the same workspace.
func (p *Program) DeviceSlice(t *Tensor) []float32 { return p.net.value(t.node).Data().([]float32) }
