#!/bin/bash
# header_test.sh COMPILER torc.h -- compiles the public header alone, as old and new C and C++, with all warnings.
set -euo pipefail

dir=$(mktemp -d)
trap 'rm -r "$dir"' EXIT
cp -L "$2" "$dir/torc.h"
for name in once.c once.cc; do
    printf '#include "torc.h"\n#include "torc.h"\nint main(void) { return 0; }\n' >"$dir/$name"
done
flags=(-pedantic-errors -Wall -Wextra -Werror -fsyntax-only)
[[ ${TORC_WARNINGS:-} != show ]] || flags+=(-Wno-error -Wno-pedantic)
for standard in c99 c11 c23; do
    "$1" -std=$standard "${flags[@]}" -Wconversion -Wstrict-prototypes "$dir/once.c"
done
for standard in c++98 c++17 c++23 c++26; do
    "$1" -std=$standard "${flags[@]}" "$dir/once.cc"
done
