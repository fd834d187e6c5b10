#!/bin/bash
# fresh_test.sh PROGRAM -- compares the manual's generated pages with the lists, and checks
# that no two counters of one command have the same name.
set -euo pipefail
for page in settings counters events metrics problems; do
    diff -u "docs/reference/$page.md" <("$1" "$page") || {
        echo "Run: bazel run //tests/rules/reference:write"
        exit 1
    }
done
awk '/^## / { command = $0 }
     command ~ /:/ && /^\| `/ && seen[command, $2]++ { print command " has " $2 " twice"; failed = 1 }
     END { exit failed }' docs/reference/counters.md
