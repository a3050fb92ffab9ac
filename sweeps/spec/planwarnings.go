package spec

// Warnings returns the warnings that need the plan. The others are in [Spec.Warnings].
func (p *Plan) Warnings() FileErrors {
	if w := p.duplicateDrawsWarning(); w != nil {
		return FileErrors{w}
	}
	return nil
}
