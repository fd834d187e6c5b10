#!/bin/bash
# lone_test.sh PROGRAM [--renew] -- fails if a figure differs from figures.txt, or writes that file (README.md).
set -euo pipefail

path=tests/cost/lone/figures.txt
figures=$("$1")
echo "$figures"
if [[ ${2:-} == --renew ]]; then
    echo "$figures" >"${BUILD_WORKSPACE_DIRECTORY:?--renew needs bazel run}/$path"
elif ! diff -u --label "$path" --label measured "$path" - <<<"$figures"; then
    echo "FAILED if these changes are meant, run bazel run //tests/cost/lone:lone_test -- --renew and commit $path"
    exit 1
fi
