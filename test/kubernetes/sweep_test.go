//go:build system && linux

package kubernetes_test

import (
	"fmt"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
)

const (
	kustomization = "packaging/kubernetes/kustomization.yaml"
	podFile       = "packaging/kubernetes/pod.json"
)

// The cluster has no volume provisioner, so the administrator creates the volume. The quota leaves no room for a worker.
const namespace = `apiVersion: v1
kind: Namespace
metadata: {name: lab, labels: {pod-security.kubernetes.io/enforce: restricted}}
---
apiVersion: v1
kind: ResourceQuota
metadata: {name: small, namespace: lab}
spec: {hard: {pods: "1"}}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: disk}
spec:
  capacity: {storage: 50Gi}
  accessModes: [ReadWriteOnce]
  local: {path: %q}
  nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [node]}]}]}}
`

const sweep = `name: lr-search
command: [sh, train.sh, "${x}"]
method: grid
metric: {name: loss, goal: minimize}
parameters:
  x: {values: [1, 2]}
resources: {memory: 512MiB}
grace: 2m
`

// A trial runs until the test creates /tmp/finish in its pod.
const script = `echo "shared memory of $(df -m /dev/shm | awk 'NR == 2 { print $2 }') MiB"
echo "running in $(hostname)"
until [ -e /tmp/finish ]; do sleep 0.2; done
echo "loss=$1"
`

// TestSweep takes one sweep through everything that goes wrong, because starting pods takes most of the time.
func TestSweep(t *testing.T) {
	s := newShell(t)
	s.write("namespace.yaml", fmt.Sprintf(namespace, filepath.Join(filepath.Dir(s.dir), "disk")))
	s.run("mkdir ../disk; kubectl apply -f namespace.yaml; kubectl config set-context --current --namespace lab")
	s.await("kubectl get quota small -o jsonpath={.status.used.pods}", "0") // until then, all pods are rejected

	s.step("install with a mistyped worker image")
	s.edit(kustomization, "registry.lab/swath", "localhost/swath")
	s.edit(kustomization, "registry.lab/train:7", "localhost/trian:1")
	s.edit(podFile, `"containers": [{`, `"containers": [{"resources": {"requests": {"cpu": "100m"}}, `) // the node may have few CPUs
	s.run(s.guide("kubectl apply -k"))
	s.run(s.guide("kubectl rollout status"))

	s.step("log in and submit")
	stop := s.background(s.guide("kubectl port-forward"))
	login := s.await(s.guide("kubectl exec"), `swath login \S+`)
	s.await(login, "is a researcher")
	stop()
	service := s.run("kubectl get service swath -o jsonpath={.spec.clusterIP}")
	s.await("swath login "+service+":7420", "is logged in") // unlike the forwarded port, this address survives restarts
	s.write("sweep.yaml", sweep)
	s.write("train.sh", script)
	s.run(s.guide("swath submit"))

	s.step("the API server rejects a mistyped pod field")
	s.write("typo.yaml", "nodeselector: {zone: a}\n")
	if out, err := s.try("swath launch kubernetes --image localhost/train:1 --pod typo.yaml --once"); err == nil || !strings.Contains(out, "unknown field") {
		t.Errorf("launch should reject the field: %v\n%s", err, out)
	}

	s.step("status reports the quota")
	s.await(s.guide("swath status"), "exceeded quota: small")
	s.run("kubectl delete quota small")
	s.step("status reports the image")
	s.await(s.guide("swath status"), `(ErrImagePull|ImagePullBackOff).*localhost/trian:1`)

	s.step("correct the image")
	s.edit(kustomization, "trian", "train")
	s.edit(podFile, "{", fmt.Sprintf(`{"hostAliases": [{"ip": %q, "hostnames": ["swath"]}],`, service)) // the cluster has no DNS
	s.run(s.guide("kubectl apply -k"))
	podOf := func(trial int, except string) string {
		t.Helper()
		return s.await(fmt.Sprintf("swath logs lr-search/%d | grep -vF 'running in %s'", trial, except), `running in (\S+)`)
	}
	deleted, kept := podOf(0, "no pod"), podOf(1, "no pod")
	if size, _ := strconv.Atoi(s.await("swath logs lr-search/1", `shared memory of (\d+) MiB`)); size <= 64 {
		t.Errorf("/dev/shm has %d MiB, which is too small for PyTorch's DataLoader", size)
	}

	s.step("delete a worker pod")
	if got := s.run("kubectl delete pod --wait=false " + deleted + " >/dev/null; kubectl get pod " + kept + " -o jsonpath={.spec.terminationGracePeriodSeconds}"); got != "180" {
		t.Errorf("a pod has %s seconds to stop, want the sweep's grace and a minute", got)
	}
	replacement := podOf(0, deleted)
	s.await("swath explain lr-search/0", "preempted")

	s.step("delete the coordinator pod")
	s.run("kubectl delete pod swath-0")
	s.await("kubectl get pod swath-0", `2/2 +Running`)
	for _, pod := range []string{kept, replacement} {
		s.await("kubectl exec "+pod+" -- touch /tmp/finish", "")
	}
	s.await(s.guide("swath status"), "2 finished")
	s.step("finished")

	results := s.run("swath results lr-search --columns x,loss,attempts --sort x --format csv 2>/dev/null")
	if got, want := strings.Join(strings.Fields(results), " "), "x,loss,attempts 1,1,2 2,2,1"; got != want {
		t.Errorf("the results are %q, want %q: only the deleted worker's trial restarts", got, want)
	}
	log := s.run("kubectl logs swath-0 --all-containers")
	if !strings.Contains(log, "coordinator ready") || regexp.MustCompile(`[a-z2-7]{32}\.[a-z2-7]{32}`).MatchString(log) {
		t.Errorf("the pod's log should show the coordinator's start, and no token:\n%s", log)
	}
}
