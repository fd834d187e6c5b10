#!/bin/bash
# names_test.sh -- checks that the functions exist which the models of docs/models and their README name.
set -uo pipefail

folder=docs/models
failures=0

fail() {
    echo "FAILED: $1"
    failures=$((failures + 1))
}

# defined NAME FILE -- succeeds if FILE defines the function. A call or a declaration is not enough.
defined() {
    grep -qE "^[a-z][a-z0-9_ ]*[ *]$1\(([^;]*|.*\) \{)$" "$2"
}

# The README's tables have names of the model in the first column, and functions in the second one, as
# `name`, `name` (file.c). A table's head names the model, and may name the folder of the files.
model=
sources=
named=0
# The backquotes belong to the Markdown text.
# shellcheck disable=SC2016
while IFS='|' read -r _ left right _; do
    if [[ $left =~ \`([a-z_]+\.pml)\` ]]; then
        model=${BASH_REMATCH[1]}
        sources=$(grep -oE '[a-z/]+/' <<<"$right")
        continue
    fi
    [[ $left == *'`'* ]] || continue
    for name in $(grep -oE '`[A-Za-z_]+`' <<<"$left" | tr -d '`'); do
        grep -qE "^(proctype|inline|#define) $name\(" "$folder/$model" || fail "$model has no $name"
    done
    before=$named
    while read -r group; do
        file=$sources$(sed -E 's/.*\(([a-z_\/]+\.c)\)/\1/' <<<"$group")
        for name in $(grep -oE '`[a-z_]+`' <<<"$group" | tr -d '`'); do
            defined "$name" "$file" || fail "docs/models/README.md: $name is not in $file"
            named=$((named + 1))
        done
    done < <(grep -oE '[^()]*\([a-z_/]+\.c\)' <<<"$right")
    ((named > before)) || fail "docs/models/README.md: no function for $left"
done < <(sed -n '/^## What stands for what/,/^## What is left out/p' "$folder/README.md")
((named >= 70)) || fail "docs/models/README.md names only $named functions"

# The comments in the models name functions, too.
while read -r name; do
    grep -qE "^[a-z].*\b$name\(" paxos/*/*.c || fail "a model names $name, which is not in paxos/"
done < <(grep -ohE '\b(paxos|replica|canvass)_[a-z_]+' "$folder"/*.pml | sort -u)

((failures == 0))
