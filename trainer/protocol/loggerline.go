package protocol

import "strconv"

// AppendLogged appends a report line to b for a point that a logger recorded, such as TensorBoard's. The
// worker writes such lines.
func AppendLogged(b []byte, p Point) []byte {
	b = appendPoint(b, "logged", p)
	if !p.Time.IsZero() {
		b = append(b, `,"time":`...)
		b = strconv.AppendFloat(b, float64(p.Time.UnixMicro())/1e6, 'f', -1, 64)
	}
	return append(b, "}\n"...)
}
