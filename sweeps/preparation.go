package sweeps

import "swath/internal/lazyregexp"

// preparationSentence matches a worker's name, its activity, and any reason for which it waits. It skips the progress of a copy.
var preparationSentence = lazyregexp.New(`^worker (\S+) (.*?)(?:: \d+% of [^;]*(.*))?$`)

// ParsePreparation splits the sentence in which a worker reports what an attempt waits for.
func ParsePreparation(sentence string) (worker, activity string) {
	if m := preparationSentence().FindStringSubmatch(sentence); m != nil {
		return m[1], m[2] + m[3]
	}
	return "", sentence
}
