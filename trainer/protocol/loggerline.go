package protocol

import (
	"strconv"
)

// AppendLogged appends a report line to b for a point that a logger recorded, such as TensorBoard's. The
// worker writes such lines.
func AppendLogged(b []byte, p Point) []byte {
	b = append(b, `{"logged":{`...)
	b = appendJSONString(b, p.Metric)
	b = append(b, ':')
	b = appendJSONFloat(b, p.Value)
	b = append(b, `},"step":`...)
	b = strconv.AppendInt(b, p.Step, 10)
	if !p.Time.IsZero() {
		b = append(b, `,"time":`...)
		b = strconv.AppendFloat(b, float64(p.Time.UnixMicro())/1e6, 'f', -1, 64)
	}
	return append(b, "}\n"...)
}
