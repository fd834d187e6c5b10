#!/bin/bash
# get_gcc.sh DIR -- gets GCC 16 from conda-forge, which Debian 12 and 13 lack. It needs micromamba, but no root.
# DIR/bin, which belongs at the front of the PATH, gets gcc, g++, cc, c++ and gcov. DIR cannot be moved afterwards.
set -euo pipefail

# shellcheck source=tools/lib.sh
source "$(dirname "$0")/lib.sh"

[[ $# == 1 && $1 != -* ]] || refuse "name a new folder for the compiler: tools/get_gcc.sh DIR"
folder=$(realpath --canonicalize-missing "$1")
# The path becomes part of scripts, and of gcc's specs, which have no quotes.
[[ $folder != *[^[:alnum:]/._+-]* ]] || refuse "the path '$folder' may have only letters, digits and / . _ + -"
[[ ! -e $folder ]] || refuse "$folder exists already; name a new folder"
command -v micromamba >/dev/null || fail "micromamba is not installed; it is needed to get GCC 16 from conda-forge"

say "getting GCC 16 from conda-forge into $folder"
# The package `gxx` would also put conda's headers and libraries in front of the system's.
if ! micromamba create --quiet --yes --prefix "$folder/conda" --override-channels --channel conda-forge \
    "gxx_impl_linux-${HOSTTYPE#x86_}=16" </dev/null; then
    rm -rf "$folder"
    fail "micromamba failed; its output is above"
fi
# This gcc makes every program look for libraries in conda's folder. Packages must not do that, but the sanitizers need it.
sed -i "s|-rpath $folder/conda/lib|%{fsanitize=*:&}|" "$folder"/conda/lib/gcc/*/*/specs

programs=$folder/conda/bin/$HOSTTYPE-conda-linux-gnu
mkdir "$folder/bin"
ln -s "$programs-gcov" "$folder/bin/gcov"
# Without --sysroot, the compiler would see only conda's old C library, and none of the system's libraries.
for name in gcc g++ cc c++; do
    printf '#!/bin/sh\nexec %s --sysroot=/ "$@"\n' "$programs-$name" >"$folder/bin/$name"
    chmod +x "$folder/bin/$name"
done
say "to use it, run: export PATH=$folder/bin:\$PATH"
