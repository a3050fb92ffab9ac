package exec

// IsEmpty reports whether the batch holds nothing new.
func (b Batch) IsEmpty() bool {
	return len(b.Points) == 0 && b.Progress == nil && len(b.Warnings) == 0
}
