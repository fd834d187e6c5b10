#!/bin/bash
# Each setting that the manual says applies at once has a test that changes it in a running process.
set -euo pipefail
page=$1 node_tests=$2 router_tests=$3 process_tests=$4

# Only drivers read these settings, so they need real processes.
of_drivers=" metrics log.level log.format state.free_size_min drain_timeout_ms "
status=0

check() {
    local program=$1 tests=$2 names name
    names=$(sed -n "/^## .*$program/,/^## /p" "$page" | grep -F '| at once |' | cut -d '`' -f 2)
    for name in $names; do
        local wanted="Test(at_once, ${name//[.-]/_})" file=$tests
        [[ $of_drivers != *" $name "* ]] || wanted="\"$name=" file=$process_tests
        if ! grep -qF "$wanted" "$file"; then
            echo "$name of $program applies at once, but $file has no $wanted"
            status=1
        fi
    done
}

check torc-shard "$node_tests"
check torc-router "$router_tests"
exit $status
