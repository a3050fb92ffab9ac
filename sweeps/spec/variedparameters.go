package spec

// VariedParameters returns the names of the hyperparameters that the file varies. Seeds, folds, output paths and derived parameters are left out.
func (s *Spec) VariedParameters() (names []string) {
	configurations := s.Configurations()
	for _, p := range s.Space.Parameters() {
		varies := p.Distribution != Constant && p.Distribution != Derived && p.Size != 1
		if varies && s.RoleOf(p.Name).Role != Average && !configurations.IsOutputPath(p.Name, nil) {
			names = append(names, p.Name)
		}
	}
	return names
}

// GridSizes returns the number of values of each parameter that a grid varies, if it has at most maxSize. It is empty for other methods.
func (s *Spec) GridSizes(maxSize int64) map[string]int64 {
	if s.Method != Grid || s.Space == nil {
		return nil
	}
	sizes := map[string]int64{}
	for _, p := range s.Space.Parameters() {
		if p.Size > 1 && p.Size <= maxSize {
			sizes[p.Name] = p.Size
		}
	}
	return sizes
}
