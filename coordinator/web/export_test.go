package web

// Patterns returns the patterns of the route table.
func (s *Server) Patterns() (list []string) {
	for _, r := range s.routes() {
		list = append(list, r.pattern)
	}
	return list
}
