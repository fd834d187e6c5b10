#!/bin/bash
# write.sh PROGRAM -- rewrites the manual's generated pages. `bazel run` starts it.
set -euo pipefail
for page in settings counters events metrics problems; do
    "$1" "$page" >"$BUILD_WORKSPACE_DIRECTORY/docs/reference/$page.md"
done
