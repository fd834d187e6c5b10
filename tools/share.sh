#!/bin/bash
# share.sh FOLDER COUNT COMMAND... -- Bazel runs tests under this script when two tiers share the CPUs. A test that
# FOLDER/idle lists gets only idle time. Any other test waits until fewer than COUNT such tests run.
folder=$1 count=$2
shift 2
! grep -qxF -- "$TEST_TARGET" "$folder/idle" || exec "$(dirname "$0")/idle.sh" "$@"

for ((try = 1; ; try++)); do
    exec 9>"$folder/slot$((try % count))" || exit
    ! flock --nonblock 9 || break
    ((try % count != 0)) || sleep 0.5
done
trap : TERM INT # The test gets these signals too, and may need time to stop its processes.
# Bazel's time limit is that of the idle tests, which may wait for the whole tier. So this test gets a shorter one.
# A process that outlives the test must not keep the slot.
timeout --foreground --verbose --kill-after=30 600 "$@" 9>&-
