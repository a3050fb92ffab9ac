//go:build system && linux

package journeys_test

import (
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"swath/trainer/datatest"
)

// ownViT reads a directory that only the laptop has.
const ownViT = `name: pets
trainer: vit
method: grid
metric: {name: test_loss, goal: minimize}
parameters:
  patch_size: {values: [4, 8]}
  heads: {values: [1, 2]}
  dataset: {value: "folder:pets"}
  classes: {value: 2}
  image_size: {value: 16}
  embed_dim: {value: 8}
  mlp_dim: {value: 8}
  encoder_layers: {value: 1}
  batch_size: {value: 4}
  epochs: {value: 1}
`

// chromium opens an address in a real browser, waits for an element with a list, and prints its text. The page keeps a stream open, so it never
// becomes idle, as --dump-dom would need.
const chromium = `import json, subprocess, sys, time
command = 'exec chromium --headless --no-sandbox --remote-debugging-pipe "$0" 3<&0 4>&1 >/dev/null 2>&1'
browser = subprocess.Popen(["sh", "-c", command, sys.argv[1]], stdin=subprocess.PIPE, stdout=subprocess.PIPE)

def call(method, session=None, **params):
    request = {"id": 1, "method": method, "params": params} | ({"sessionId": session} if session else {})
    browser.stdin.write(json.dumps(request).encode() + b"\0")
    browser.stdin.flush()
    while True:
        message = json.loads(b"".join(iter(lambda: browser.stdout.read(1) or b"\0", b"\0")))
        if "id" in message:
            return message.get("result", {})

text = None
while not text:
    time.sleep(0.2)
    for page in [target for target in call("Target.getTargets")["targetInfos"] if target["type"] == "page"]:
        session = call("Target.attachToTarget", targetId=page["targetId"], flatten=True).get("sessionId")
        expression = f"document.querySelector({json.dumps(sys.argv[2] + ':has(li)')})?.innerText"
        text = text or call("Runtime.evaluate", session, expression=expression).get("result", {}).get("value")
print(text)
browser.terminate()
`

// findHint returns the text that swath has printed in the group of a pattern.
func findHint(t *testing.T, printed, pattern string) string {
	t.Helper()
	found := regexp.MustCompile(pattern).FindStringSubmatch(printed)
	if found == nil {
		t.Fatalf("no %s in:\n%s", pattern, printed)
	}
	return found[1]
}

// A user takes a ViT file of their own to two workers. After the README's first command, they follow only what swath prints.
func TestAFirstSweepOnACluster(t *testing.T) {
	t.Parallel()
	if _, err := exec.LookPath("/usr/bin/chromium"); err != nil {
		t.Skip("no browser here: Debian has one in chromium")
	}
	l := newLab(t, "server", "gpu1", "gpu2")
	laptop, server, workers := l.laptop, l.servers[0], l.servers[1:]
	for _, m := range l.servers {
		m.install(firstVersion)
	}
	for _, class := range []string{"cat", "dog"} {
		datatest.WritePictures(t, laptop.path("project/pets/"+class), 10)
	}
	laptop.write("project/pets.yaml", ownViT)

	coordinator := server.start(readmeCommand(t, "coordinator"))
	join := coordinator.AwaitStdout(`(swath worker --join \S+)`)
	createToken := coordinator.AwaitStdout("`(swath token create [^`]*)`")
	openDashboard := coordinator.AwaitStdout("`(swath ui)` opens")
	for _, m := range workers {
		m.start(join + " --slots 1").AwaitStdout(`worker \S+ ready`)
	}
	laptop.ok(findHint(t, server.ok(createToken).Out, `(swath login \S+)`))

	// The first submission lacks the images, and says so before any trial has failed.
	dataLine := findHint(t, laptop.ok("swath submit pets.yaml").Err, `(data: \[pets\])`)
	laptop.write("project/pets.yaml", ownViT+dataLine+"\n")
	laptop.run("swath watch pets")
	resubmit := findHint(t, laptop.run("swath submit pets.yaml").Want(t, 2).Err, "`(swath submit [^`]*)`")
	if said := laptop.ok(resubmit).Err; strings.Contains(said, "do not get") {
		t.Errorf("the corrected file still has the hint:\n%s", said)
	}
	laptop.ok("swath watch pets-2").WantStdout(t, "4 finished")
	laptop.ok("swath results pets-2 --group-by worker --format csv").WantStdout(t, "gpu1", "gpu2")

	ui := laptop.start(openDashboard + " pets-2 --no-browser")
	laptop.write("chromium.py", chromium)
	laptop.ok("python3 ~/chromium.py '"+ui.AwaitStdout(`http://\S+`)+"' .leaderboard").WantStdout(t, "heads=2", "patch_size=8")
	laptop.pressCtrlC(ui).Want(t, 0)

	// Which number of heads is best for each patch size, and why did the first sweep fail?
	table := laptop.ok("swath compare pets-2 --by patch_size").Out
	for _, size := range []string{"4", "8"} {
		heads := laptop.ok("swath results pets-2 --where 'patch_size == " + size + "' --limit 1 --columns heads --format csv | tail -1").Out
		if row := `(?m)^\s*` + size + `\s.*\b` + strings.TrimSpace(heads) + `\b`; !regexp.MustCompile(row).MatchString(table) {
			t.Errorf("the best number of heads for patch size %s is %s, but the table is:\n%s", size, heads, table)
		}
	}
	laptop.ok(`swath results pets --group-by error | awk 'NR > 1 { n += $NF } END { print n, "failed" }'`).WantStdout(t, "4 failed")

	// A restart without the flags would strand the others.
	server.pressCtrlC(coordinator)
	awaitMessage(t, server.start("swath coordinator"), "--listen 0.0.0.0:7420")
}
