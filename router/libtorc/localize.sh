#!/bin/bash
# localize.sh MAP OUT ARCHIVE... -- joins archives to one static library. Only the functions that
# the version script MAP exports stay visible, so no other name can clash with a program's own.
set -euo pipefail

map=$1 out=$2
shift 2
dir=$(mktemp -d)
trap 'rm -r "$dir"' EXIT
sed -n 's/^ *\(torc_[a-z_]*\);$/\1/p' "$map" >"$dir/names"
ld -r -o "$dir/all.o" --whole-archive "$@"
# The router's code refers to the Lua engine and to the hash of passwords, which no command of libtorc
# reaches. So libtorc needs neither Lua nor libmd: those names lead to a function that ends the process.
mapfile -t absent < <(nm -u "$dir/all.o" |
    sed -En 's/^ *U (router_(script|function)[a-z_]*|SHA256Data)$/--defsym=\1=libtorc_unreachable/p')
ld -r -o "$dir/libtorc.o" "${absent[@]}" "$dir/all.o"
objcopy --keep-global-symbols="$dir/names" "$dir/libtorc.o"
rm -f "$out"
ar rcsD "$out" "$dir/libtorc.o"
