# A coordinator, and a launcher that starts workers as jobs in the same namespace. See docs/guides/kubernetes.md.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [coordinator.yaml, rbac.yaml]
images:
  - name: swath
    newName: registry.lab/swath # built from the Containerfile in this directory
    newTag: "1"
configMapGenerator:
  - name: swath
    literals:
      - WORKER_IMAGE=registry.lab/train:7 # has swath and your script's dependencies
      - MAX_WORKERS=20
    files: [pod.json]
