package spec

// decodeCodeAndSetup decodes the keys that say which version of the program runs, and what it needs.
func (d *decoder) decodeCodeAndSetup(s *Spec, given keyLookup) {
	if n, ok := given("code"); ok {
		word, _ := d.decodeNonEmptyString(n, "code")
		s.CodeSnapshot = word == "snapshot"
		if !s.CodeSnapshot && word != "" {
			d.errorf(n, "unknown value %q for code; hint: remove the key, or, to run all trials with the code as submitted, write code: snapshot", shorten(word))
		}
	}
	if n, ok := given("setup"); ok {
		for _, item := range itemsOf(n) {
			if line, ok := d.decodeString(item, "setup"); ok && line != "" {
				s.Setup = append(s.Setup, line)
			}
		}
	}
	for _, k := range fileKeys {
		// env names its variable, and a description runs nothing. The file is checked once, and not again for each item of include.
		isCheckedHere := k.name != "env" && k.name != "description" && d.fixedValues == nil
		if n, ok := given(k.name); ok && isCheckedHere {
			d.checkNoPlaceholder(k.name, n)
		}
	}
	if n, ok := given("warm"); ok {
		s.Warm = d.decodeBool(n, "warm")
	}
	for _, key := range []string{"code", "setup", "warm"} {
		if n, ok := given(key); ok && s.Trainer != "" {
			d.warnf(n, "%s has no effect with a built-in trainer, which is part of swath", key)
			s.CodeSnapshot = false
			s.Setup = nil
			s.Warm = false
		}
	}
}
