#!/bin/bash
# write.sh PROGRAM -- rewrites the manual's pages of settings and counters. `bazel run` starts it.
set -euo pipefail
for page in settings counters; do
    "$1" "$page" >"$BUILD_WORKSPACE_DIRECTORY/docs/run/$page.md"
done
