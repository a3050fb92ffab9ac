//go:build system && linux

package journeys_test

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"swath/trainer/datatest"
)

// readmeCommand returns the README's first swath command that has a given start.
func readmeCommand(t *testing.T, start string) string {
	t.Helper()
	readme, err := os.ReadFile("../../README.md")
	must(t, err)
	found := regexp.MustCompile(`(?m)^swath ` + start + `[^#\n]*`).Find(readme)
	if found == nil {
		t.Fatalf("the README has no command swath %s", start)
	}
	return strings.TrimSpace(string(found))
}

// The README's path: a coordinator, two workers, and a laptop that logs in, submits the ViT sweep and queries it. The images are generated.
func TestFromALaptopToTwoWorkers(t *testing.T) {
	t.Parallel()
	l := newLab(t, "server", "gpu1", "gpu2")
	laptop, server, workers := l.laptop, l.servers[0], l.servers[1:]
	line := func(start string) string { return readmeCommand(t, start) }
	withToken := func(start, printed string) string {
		return strings.Replace(line(start), "TOKEN", regexp.MustCompile(`7420/(\S+)`).FindStringSubmatch(printed)[1], 1)
	}
	for _, m := range l.servers {
		m.install(firstVersion)
	}
	coordinator := server.start(line("coordinator"))
	join := coordinator.AwaitStdout(`(swath worker --join \S+)`)
	coordinator.AwaitStdout("(" + line("token") + ")")
	for _, m := range workers {
		for _, class := range []string{"cat", "dog"} {
			datatest.WritePictures(t, m.path("pets/"+class), 10)
		}
		m.start(withToken("worker", join) + " --slots 1 --data ~").AwaitStdout(`worker \S+ ready`)
	}

	laptop.run("swath ls --coordinator server:7420").WantStderr(t, line("token"))
	userToken := server.ok(line("token")).Out
	laptop.ok(withToken("login", userToken))
	laptop.run(withToken("worker", userToken)).Want(t, 2).WantStderr(t, "the token is for researchers", "`swath token create`")
	laptop.run(withToken("login", join)).Want(t, 2).WantStderr(t, "the token is for workers") // and the login stays

	laptop.ok(line("submit @") + " --set dataset=folder:pets --set classes=2 --set epochs=1 --set batch_size=4 --set train_images=0 --set test_images=0")
	laptop.ok(line("watch vit")).WantStdout(t, "6 finished")
	laptop.ok(line("results vit")).WantStdout(t, "patch_size", "val_accuracy")
	laptop.ok("swath results --sweeps 'vit-*' --group-by sweep,worker --format csv").WantStdout(t, "vit-patch-size-small,gpu1", "vit-patch-size-small,gpu2")
	laptop.ok(line("report vit") + " && test -s report.html")
	laptop.ok(`swath checkpoints get vit-patch-size-small/best --out best && test -n "$(ls best)"`)

	// swath run still trains on the laptop, and the lists say so.
	laptop.ok("swath run sweep.yaml --run-cap 1").WantStderr(t, "trains on this machine")
	for _, list := range []string{"swath ls", "swath ls --json", "swath results --sweeps '*'"} {
		if o := laptop.ok(list).WantStderr(t, "left out: lr-search"); strings.Contains(o.Out, "lr-search") {
			t.Errorf("%s has a row of the local sweep:\n%s", list, o.Out)
		}
	}
}
