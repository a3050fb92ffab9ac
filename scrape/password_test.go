package scrape

import (
	"strings"
	"testing"
)

func TestAPrintedPasswordIsNoMetric(t *testing.T) {
	output := "DB_PASSWORD = 48151623\nSMTP_PW=4711 PGPASS=4712 TOKEN=4713 test_pass=0.5 acc_secret=0.25\n"
	_, sources, err := ReadAll([]Rule{{Name: Everything}}, strings.NewReader(output), strings.NewReader(""))
	if _, has := sources["test_pass"]; err != nil || !has || len(sources) != 2 {
		t.Errorf("the metrics are %v (%v)", sources, err)
	}
}
