#!/bin/bash
# bench.sh all|redis|etcd|torc|capacity|cuts|faults|ycsb|latency|micro|layout|instructions DIR [PART...] -- installs and builds the programs
# that ./dev bench measures. The PARTs are those of `capacity`, `ycsb` and `latency`.
set -euo pipefail

# shellcheck source=tools/lib.sh
source tools/lib.sh

what=$1
dir=$2

# Prints the process ids of all running etcd and Redis servers.
peers() {
    pgrep -x etcd || true
    pgrep -x redis-server || true
}

# Debian's packages may start a server when they are installed.
install_peers() {
    local running
    running=$(peers)
    install_packages "$@"
    [[ $(peers) == "$running" ]] ||
        say "Debian's packages have started servers: stop them, because they distort the figures"
}

# benchmarks/run/servers.py starts Valkey if that is unpacked, and otherwise Debian's Redis.
install_valkey_or_redis() {
    get_from_conda "$(later_server valkey9)" valkey-server 9.1 "Debian's Redis is measured instead of"
    [[ -x $(later_server valkey9) ]] || install_peers redis-server
}

install_needed
case $what in
micro | layout)
    bazel_build "//benchmarks/$what"
    exit
    ;;
instructions)
    bazel_build "//tests/cost/instructions"
    exit
    ;;
torc) ;; # No other peer.
cuts) bazel_build "//benchmarks/cuts:series //tests/cost/traffic:cuts" ;;
capacity | ycsb | latency)
    for part in "${@:3}"; do
        case $part in
        redis | redis-cluster) install_valkey_or_redis ;;
        etcd) install_peers etcd-server etcd-client ;;
        traffic) bazel_build "//tests/cost/traffic" ;;
        esac
    done
    ;;
redis) install_valkey_or_redis ;;
etcd) install_peers etcd-server etcd-client ;;
faults) install_peers etcd-server iproute2 nftables strace ;;
*)
    mapfile -t names < <(package_names <benchmarks/packages.txt)
    install_peers "${names[@]}"
    install_valkey_or_redis
    GO111MODULE=off GOFLAGS='' GOPATH=/usr/share/gocode \
        go build -o "$dir/etcd-load" benchmarks/etcd_load/main.go || fail "etcd-load was not built; the errors of the Go compiler are above"
    ;;
esac
bazel_build "//benchmarks/load:all //admin:all //shard/driver:all //router/driver:all //tests/cluster/shard/slow_reads:libslow_reads.so //tests/cluster/lib/preload:libvolume.so"
