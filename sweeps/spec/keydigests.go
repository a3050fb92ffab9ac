package spec

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"

	"swath/sweeps"
)

// DigestKeys returns the digests of a sweep file's values; nil if the file is not valid YAML. Comments, layout, quotes and the order of keys
// do not matter.
func DigestKeys(source []byte) sweeps.KeyDigests {
	values, err := ParseYAMLAsStrings(source)
	if err != nil {
		return nil
	}
	digests := sweeps.KeyDigests{}
	for key, value := range values {
		members, isMapping := value.(map[string]any)
		if !isMapping {
			digests[key] = digestValue(value)
		}
		for name, member := range members {
			digests[key+"."+name] = digestValue(member)
		}
	}
	return digests
}

func digestValue(value any) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%q", value)) // fmt sorts the keys of maps
	return hex.EncodeToString(sum[:4])
}
