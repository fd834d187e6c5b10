#!/bin/bash
# bench.sh all|redis|torc|capacity|micro|layout|instructions DIR -- installs and builds the programs that ./dev bench measures.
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

install_needed
case $what in
micro | layout)
    bazel_build "//benchmarks/$what"
    exit
    ;;
instructions)
    bazel_build "//tests/instructions"
    exit
    ;;
torc) ;; # No other peer.
capacity) bazel_build "//tests/traffic" ;;
redis) install_packages redis-server ;;
*)
    mapfile -t names < <(package_names <benchmarks/packages.txt)
    # Debian's packages may start a server when they are installed.
    running=$(peers)
    install_packages "${names[@]}"
    [[ $(peers) == "$running" ]] ||
        say "Debian's packages have started servers: stop them, because they distort the figures"
    GO111MODULE=off GOFLAGS='' GOPATH=/usr/share/gocode \
        go build -o "$dir/etcd-load" benchmarks/etcd_load/main.go || fail "etcd-load was not built; the errors of the Go compiler are above"
    ;;
esac
bazel_build "//benchmarks/load:all //admin:all //shard/driver:all //router/driver:all //tests/cluster/slow_reads:libslow_reads.so"
