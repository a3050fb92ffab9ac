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
