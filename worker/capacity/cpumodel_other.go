//go:build !darwin

package capacity

import "os"

func processor() string {
	if name := modelName(os.DirFS("/")); name != "" {
		return name
	}
	return os.Getenv("PROCESSOR_IDENTIFIER") // Windows has it
}
