package trainer

import "slices"

// GradientsAgree is the self-check for two miniatures on the CPU, without their weights.
func GradientsAgree(a, b NewMiniature) error {
	var both [2][]observation
	for i, build := range []NewMiniature{a, b} {
		all, err := trainMiniature(nil, build)
		if err != nil {
			return err
		}
		both[i] = slices.DeleteFunc(all, func(o observation) bool { return o.baseline != nil })
	}
	return compareObservations(both[0], both[1])
}
