#!/bin/bash
# commit.sh [--for-tests] -- prints the commit that `--version` shows, as a line of Bazel's workspace status.
# Bazel runs it in the root of the tree before every build, and the build fails if it fails.
#
# A program that shows another commit is another file, so Bazel repeats every test that runs the program.
# --for-tests therefore prints the last commit that changed the programs' sources, instead of HEAD.
set -u

sources=(. ':!docs' ':!tests' ':!benchmarks' ':!packaging' ':!tools' ':!.ci' ':!dev' ':!*.md')

# `git archive` writes the commit here (.gitattributes).
# shellcheck disable=SC2016
archived='$Format:%H$'

commit=
# Without this test, git would answer for any repository that the tree was unpacked in.
if [[ -e .git ]]; then
    [[ ${1:-} != --for-tests ]] || commit=$(git log -1 --format=%H -- "${sources[@]}" 2>/dev/null)
    commit=${commit:-$(git rev-parse --verify --quiet HEAD 2>/dev/null)}
    commit=${commit:0:8}
    changed=$(git --no-optional-locks status --porcelain --untracked-files=no -- "${sources[@]}" 2>/dev/null)
    [[ -z $commit || -z $changed ]] || commit+=+changes
elif [[ $archived != *Format* ]]; then
    commit=${archived:0:8}
fi
echo "STABLE_TORC_COMMIT ${commit:-unknown}"
