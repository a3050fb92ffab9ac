package wire

import (
	"context"
	"net"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
)

// WithFailover is an option of [Dial]: a connection goes to the first of these addresses where a program listens. If that is not the right
// coordinator, as its certificate shows, the next connection begins with the next address.
func WithFailover(addresses func() []string) grpc.DialOption {
	var tries atomic.Int64
	return grpc.WithContextDialer(func(ctx context.Context, target string) (conn net.Conn, err error) {
		list := addresses()
		first := int((tries.Add(1) - 1) % int64(len(list)))
		for _, addr := range append(list[first:], list[:first]...) {
			if conn, err = (&net.Dialer{Timeout: 5 * time.Second}).DialContext(ctx, "tcp", addr); err == nil {
				if addr != target {
					conn = movedConn{conn, addr}
				}
				break
			}
		}
		return conn, err
	})
}
