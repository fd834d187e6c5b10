#!/bin/bash
# released_test.sh LIST SHARED -- programs that were built with a released libtorc.so.0 must go on working. So
# the library keeps each symbol of LIST with its version, and needs no library that it did not need then.
set -euo pipefail

missing=$(nm -D --defined-only --with-symbol-versions "$2" | sed -n 's/^[0-9a-f]* T //p' |
    LC_ALL=C sort | LC_ALL=C comm -13 - "$1")
needed=$(readelf -d "$2" | sed -n 's/.*(NEEDED).*\[\(.*\)\]/\1/p' |
    grep -Ev '^(lib(zmq|uv|protobuf-c|xxhash|stdc\+\+|gcc_s|m|c|pthread)\.so|ld-linux)' || true)
if [[ -n $missing$needed ]]; then
    echo "symbols that are gone: ${missing:-none}; new dependencies: ${needed:-none}"
    exit 1
fi
