package home

import (
	"testing"
	"time"

	"swath/proto/wire"
)

func TestOrderOfBuilds(t *testing.T) {
	build := func(version string, day int64) Build {
		b := Build{Version: version, Protocol: wire.Protocol}
		if day > 0 {
			b.CommitTime = time.Unix(day*86400, 0)
		}
		return b
	}
	for _, pair := range [][2]Build{
		{{}, build("devel", 0)},
		{build("1.9.0", 0), build("1.10.0", 0)},
		{build("1.2.0rc1", 0), build("v1.2", 0)},
		{build("0.1.dev99+gff", 0), build("0.1.dev100+g00", 0)},
		{build("0.1.dev100+g00", 0), build("0.1.0", 0)},
		{build("devel-ff", 1), build("devel-00", 2)},
		{build("2.0.0", 0), {Version: "devel", Protocol: wire.Protocol + 1}},
		{{Version: "2.0.0"}, build("devel", 0)},
	} {
		forward, known := pair[0].Compare(pair[1])
		if backward, _ := pair[1].Compare(pair[0]); !known || forward >= 0 || backward <= 0 {
			t.Errorf("%s is not older than %s", pair[0], pair[1])
		}
	}
	if _, known := build("1.0.0", 0).Compare(build("devel-00", 2)); known {
		t.Error("a wheel and a build from a checkout have an order")
	}
}
