#!/bin/sh
# Runs a command beside a real Kubernetes with one node: etcd, the control plane, kubelet, kube-proxy, containerd and runc.
#
#   cluster.sh install TOOLS VERSION             unpacks packages of conda-forge and Debian 12 into the directory TOOLS
#   cluster.sh run TOOLS STATE SWATH COMMAND...  needs root and cgroup v1
#
# The cluster has its own network, process, mount and cgroup namespaces, has no route to other machines, and ends with COMMAND.
# COMMAND gets kubectl, KUBECONFIG and the static binary SWATH. The cluster has no DNS. Its images are localhost/swath:1, laid out like
# packaging/kubernetes/Containerfile, and localhost/train:1, with swath and BusyBox.
#
# The new directory STATE gets the cluster's files, and its logs in log/. The file STATE/starting remains if the cluster does not start.
set -eu
self=$(realpath "$0") verb=$1 tools=$(realpath -m "$2")
shift 2

# Packages are unpacked and not installed, so that no service starts.
install() {
	rm -rf "$tools" && mkdir -p "$tools/debs" && cd "$tools/debs"
	micromamba create --yes --quiet --prefix "$tools/k8s" --override-channels -c conda-forge \
		"kubernetes-server=$1" "kubernetes-node=$1" "kubernetes-client=$1" etcd
	set -- containerd runc containernetworking-plugins busybox-static nftables libnftables1 libnftnl11 libjansson4 libxtables12 libmnl0
	apt-get -qq download "$@" 2>/dev/null || { apt-get -qq update && apt-get -qq download "$@"; }
	for deb in *.deb; do dpkg -x "$deb" "$tools/debroot"; done
	cd .. && rm -r debs
}

# hierarchies prints the name of each cgroup v1 hierarchy, and this process's cgroup in it.
hierarchies() { awk -F: '$2 != "" { print $2, $3 }' /proc/self/cgroup; }

# run creates a cgroup below each of its own, runs `inside` there in new namespaces, and removes the cgroups.
run() {
	mkdir "$1" && state=$(realpath "$1") && shift
	touch "$state/starting" && mkdir "$state/log"
	if [ ! -d /sys/fs/cgroup/memory ]; then
		echo "cgroup v1 is required" >&2
		exit 1
	fi
	groups=$(hierarchies | while read -r name path; do echo "/sys/fs/cgroup/${name#name=}${path%/}/swath-test-$$"; done)
	trap remove_cgroups EXIT
	trap 'exit 1' HUP INT TERM
	for group in $groups; do
		mkdir "$group"
		for file in cpuset.cpus cpuset.mems; do
			[ ! -f "$group/$file" ] || cat "$group/../$file" >"$group/$file"
		done
	done
	# The environment is cleared, so that no proxy, kubeconfig or swath setting of the user applies.
	# shellcheck disable=SC2016 # the inner shell expands it
	groups=$groups sh -c 'for group in $groups; do echo $$ >"$group/cgroup.procs" || exit; done; exec "$@"' sh \
		env -i PATH="$PATH:/usr/sbin:/sbin" HOME="$state" \
		unshare --net --mount --cgroup --ipc --uts --pid --fork --kill-child --mount-proc sh "$self" inside "$tools" "$state" "$@"
}

# A cgroup stays busy for a moment after its last process has exited.
remove_cgroups() {
	for group in $groups; do
		for _ in 1 2 3 4 5 6 7 8 9 10; do
			if [ ! -d "$group" ] || find "$group" -depth -type d -exec rmdir {} + 2>/dev/null; then continue 2; fi
			sleep 1
		done
		echo "cannot remove the cgroup $group" >&2
	done
}

# isolate hides everything of the host that Kubernetes would change.
isolate() {
	for dir in /run /var/lib /var/log; do
		mkdir -p "root$dir"
		mount --no-mtab --bind "root$dir" $dir
	done
	umount -R /sys/fs/cgroup
	mount -t sysfs none /sys
	mount -t tmpfs none /sys/fs/cgroup
	hierarchies | while read -r name _; do
		mkdir "/sys/fs/cgroup/${name#name=}"
		case $name in name=*) options=none,$name ;; *) options=$name ;; esac
		mount -t cgroup -o "$options" none "/sys/fs/cgroup/${name#name=}"
	done
	mount --make-rshared / # only within this namespace: unshare made its mounts private
	# The kubelet insists on these kernel settings, so it gets plain files with the values that it wants.
	for setting in vm/overcommit_memory=1 vm/panic_on_oom=0 kernel/panic=10 kernel/panic_on_oops=1 \
		kernel/keys/root_maxkeys=1000000 kernel/keys/root_maxbytes=25000000; do
		key=${setting%=*}
		echo "${setting#*=}" >"${key##*/}"
		mount --bind "${key##*/}" "/proc/sys/$key"
	done
	ip link set lo up
	ip addr add 10.99.0.1/32 dev lo
	ip route add 10.96.0.0/24 dev lo src 10.99.0.1
}

configure() {
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 2 -keyout key.pem -out cert.pem -subj /CN=test \
		-addext subjectAltName=IP:10.99.0.1,IP:10.96.0.1 2>log/openssl
	token=$(openssl rand -hex 16)
	echo "$token,admin,admin,system:masters" >tokens.csv
	cat >kubeconfig <<-END
		{"apiVersion": "v1", "kind": "Config", "current-context": "test",
		"contexts": [{"name": "test", "context": {"cluster": "test", "user": "admin"}}],
		"clusters": [{"name": "test", "cluster": {"server": "https://10.99.0.1:6443", "certificate-authority": "$state/cert.pem"}}],
		"users": [{"name": "admin", "user": {"token": "$token"}}]}
	END
	mkdir cni
	cat >cni/pods.conflist <<-END
		{"cniVersion": "0.4.0", "name": "pods",
		"plugins": [{"type": "ptp", "ipam": {"type": "host-local", "subnet": "10.98.0.0/24", "routes": [{"dst": "0.0.0.0/0"}]}}]}
	END
	cat >containerd.toml <<-END
		version = 2
		disabled_plugins = ["io.containerd.internal.v1.opt", "io.containerd.snapshotter.v1.aufs", "io.containerd.snapshotter.v1.zfs", "io.containerd.snapshotter.v1.btrfs"]
		[plugins."io.containerd.grpc.v1.cri"]
		sandbox_image = "localhost/pause:1"
		restrict_oom_score_adj = true
		disable_apparmor = true
		cni = {bin_dir = "$tools/debroot/usr/lib/cni", conf_dir = "$state/cni"}
	END
	cat >kubelet.json <<-END
		{"apiVersion": "kubelet.config.k8s.io/v1beta1", "kind": "KubeletConfiguration", "address": "10.99.0.1", "healthzPort": 0,
		"cgroupDriver": "cgroupfs", "failSwapOn": false, "oomScoreAdj": 0, "protectKernelDefaults": true, "resolvConf": "",
		"makeIPTablesUtilChains": false, "imageGCHighThresholdPercent": 100, "evictionHard": {"nodefs.available": "0%"},
		"containerRuntimeEndpoint": "unix:///run/containerd/containerd.sock", "volumePluginDir": "$state/plugins",
		"authentication": {"anonymous": {"enabled": true}, "webhook": {"enabled": false}}, "authorization": {"mode": "AlwaysAllow"}}
	END
}

# image NAME ENTRYPOINT imports the directory NAME as the image localhost/NAME:1.
image() {
	tar -C "$1" -cf layer.tar .
	cat >config.json <<-END
		{"architecture": "$(dpkg --print-architecture)", "os": "linux", "config": {"Env": ["PATH=/usr/local/bin:/bin"], "Entrypoint": $2},
		"rootfs": {"type": "layers", "diff_ids": ["sha256:$(openssl dgst -sha256 -r layer.tar | cut -d' ' -f1)"]}}
	END
	echo "[{\"Config\": \"config.json\", \"RepoTags\": [\"localhost/$1:1\"], \"Layers\": [\"layer.tar\"]}]" >manifest.json
	tar -c manifest.json config.json layer.tar | ctr -n k8s.io images import - >>log/images
	rm -r "$1" layer.tar
}

images() {
	mkdir -p pause/bin swath/usr/local/bin train/bin train/usr/local/bin
	mkdir -m 1777 train/tmp
	cp "$tools/debroot/bin/busybox" pause/bin/sleep
	cp "$tools/debroot/bin/busybox" train/bin
	for applet in $(train/bin/busybox --list); do [ -e "train/bin/$applet" ] || ln -s busybox "train/bin/$applet"; done
	cp bin/swath train/usr/local/bin
	cp bin/swath bin/kubectl swath/usr/local/bin
	cp -L --parents /lib*/ld-linux* swath # conda-forge's kubectl needs the dynamic loader
	await ctr version
	image pause '["sleep", "1000000"]'
	image swath '["swath"]'
	image train '["sh"]'
}

start() { "$@" >"log/$1" 2>&1 & }

await() {
	until "$@" >log/await 2>&1; do
		if [ "$(date +%s)" -gt $((began + 240)) ]; then
			echo "Kubernetes did not start; timed out waiting for: $*" >&2
			tail -n 3 log/* >&2
			exit 1
		fi
		sleep 0.5
	done
}

inside() {
	state=$1 swath=$(realpath "$2") began=$(date +%s) caller=$PWD
	shift 2
	umask 022
	cd "$state"
	mkdir bin
	ln -s "$tools"/k8s/bin/kube* "$tools/k8s/bin/etcd" bin
	ln -s "$swath" bin/swath
	export PATH="$state/bin:$tools/debroot/usr/bin:$tools/debroot/usr/sbin:$PATH" KUBECONFIG="$state/kubeconfig"
	isolate
	configure

	start etcd --data-dir etcd --unsafe-no-fsync --listen-client-urls http://127.0.0.1:2379 --advertise-client-urls http://127.0.0.1:2379 \
		--listen-peer-urls http://127.0.0.1:2380
	start kube-apiserver --etcd-servers http://127.0.0.1:2379 --bind-address 10.99.0.1 --advertise-address 10.99.0.1 \
		--service-cluster-ip-range 10.96.0.0/24 --tls-cert-file cert.pem --tls-private-key-file key.pem --token-auth-file tokens.csv \
		--authorization-mode RBAC --kubelet-preferred-address-types InternalIP \
		--service-account-issuer test --service-account-key-file cert.pem --service-account-signing-key-file key.pem
	start containerd --config containerd.toml
	images
	await kubectl get --raw /readyz
	start kube-controller-manager --kubeconfig kubeconfig --leader-elect=false --secure-port 0 --service-account-private-key-file key.pem \
		--root-ca-file cert.pem --flex-volume-plugin-dir "$state/plugins" --node-monitor-grace-period 10m
	start kube-scheduler --kubeconfig kubeconfig --leader-elect=false --secure-port 0
	start kubelet --kubeconfig kubeconfig --config kubelet.json --hostname-override node --node-ip 10.99.0.1
	# The conntrack settings belong to the host. 0 leaves them alone.
	LD_LIBRARY_PATH=$(echo "$tools"/debroot/usr/lib/*-linux-gnu) kube-proxy --kubeconfig kubeconfig --hostname-override node \
		--proxy-mode nftables --oom-score-adj 0 --healthz-bind-address 127.0.0.1:10256 --conntrack-max-per-core 0 \
		--conntrack-tcp-timeout-established 0 --conntrack-tcp-timeout-close-wait 0 >log/kube-proxy 2>&1 &
	await kubectl wait --for condition=Ready node/node
	await kubectl get serviceaccount default
	# A kernel may lack what containers or Services need, although the node is ready.
	kubectl run probe --image localhost/train:1 --restart OnFailure -- -c 'nc -w 2 10.96.0.1 443 </dev/null' >/dev/null
	await kubectl wait --for 'jsonpath={.status.phase}=Succeeded' pod/probe
	rm starting
	echo "Kubernetes is ready after $(($(date +%s) - began)) s" >&2

	cd "$caller"
	SWATH_TEST_CLUSTER=$state "$@"
}

case $verb in
install | run | inside) "$verb" "$@" ;;
*) echo "usage: see the top of $0" >&2 && exit 2 ;;
esac
