#!/bin/bash
# commands_document_test.sh PROGRAM FILE -- compares docs/reference/commands.md with the table of commands.
set -euo pipefail
diff -u "$2" <("$1") || {
    echo "Run: bazel run //tests/unit/router:commands_document > docs/reference/commands.md"
    exit 1
}
