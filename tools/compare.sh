#!/bin/bash
# compare.sh [--server NAME|PATH]... [OPTIONS] -- compares a cluster with Redis 7.0, Redis 8.8 and Valkey 9.1, one after the
# other. ./dev compare calls it. The other options are those of tests/cluster/router/servers/differential_test.c.
set -euo pipefail

# shellcheck source=tools/lib.sh
source tools/lib.sh

servers=()
options=()
while (($# > 0)); do
    case $1 in
    --server | --seed | --commands | --focus) (($# > 1)) || refuse "compare: a value is missing behind $1" ;;
    *) refuse "compare: there is no option $1; there are --server, --seed, --commands, --focus and --suite" ;;
    esac
    if [[ $1 != --server ]]; then
        options+=("$1" "$2")
    elif [[ $2 =~ ^(redis7|redis8|valkey9)$ || (-f $2 && -x $2) ]]; then
        servers+=("$2")
    else
        refuse "compare: --server takes redis7, redis8, valkey9 or the path of a server's program, not '$2'"
    fi
    shift 2
done
named=${#servers[@]}
((named > 0)) || servers=(redis7 redis8 valkey9)

install_needed
[[ ! " ${servers[*]} " =~ \ (redis8|valkey9)\  ]] || get_later_servers
bazel_build //tests/cluster/router/servers:differential_test
status=0
for server in "${servers[@]}"; do
    case $server in
    redis7) choice=() ;;
    redis8 | valkey9) choice=(--server "$(later_server "$server")") ;;
    *) choice=(--server "$server") ;;
    esac
    if [[ $server != redis7 && ! -x ${choice[1]} ]]; then
        say "$server was not compared: get it as shown above, or name its program with --server PATH"
        ((named == 0)) || status=1
        continue
    fi
    bazel-bin/tests/cluster/router/servers/differential_test "${choice[@]}" "${options[@]}" || status=$?
    ((status != 2)) || break
done
exit "$status"
