package config

import (
	"fmt"
	"strconv"
	"strings"

	"swath/internal/bytesize"
)

// diskReserve is how much of a disk stays free. Below the reserve nothing new begins, so that running trials have enough
// space to end.
type diskReserve struct {
	bytes       int64
	percent     float64 // of the disk
	usesSmaller bool    // the lesser of the two counts; otherwise their sum, of which one is 0
}

// defaultReserve is a small part of a small disk, and a fixed amount of a large one.
var defaultReserve = diskReserve{bytes: 500 << 20, percent: 1, usesSmaller: true}

// parseReserve reads an amount (2GiB), a part of the disk (5%), or 0 for none.
func parseReserve(text string) (diskReserve, error) {
	if number, isPercent := strings.CutSuffix(text, "%"); isPercent {
		p, err := strconv.ParseFloat(strings.TrimSpace(number), 64)
		if err != nil || !(p >= 0 && p < 100) {
			return diskReserve{}, fmt.Errorf("%q is not a percentage below 100", text)
		}
		return diskReserve{percent: p}, nil
	}
	n, err := bytesize.Parse(text)
	if err != nil {
		return diskReserve{}, err
	}
	return diskReserve{bytes: n}, nil
}

// BytesFor returns the reserve in bytes for a disk of the given size.
func (r diskReserve) BytesFor(total int64) int64 {
	part := int64(r.percent / 100 * float64(total))
	if r.usesSmaller {
		return min(r.bytes, part)
	}
	return r.bytes + part
}
