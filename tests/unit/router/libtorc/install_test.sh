#!/bin/bash
# Installs libtorc, and then compiles, links and runs the examples with the shared and with the static
# library, as torc(3) describes it.
set -euo pipefail

if ! command -v pkg-config >/dev/null; then
    echo "SKIPPED: there is no pkg-config"
    exit 0
fi
root=$PWD # The runfiles have sources and built files in the same place.
dir=$(mktemp -d)
trap 'rm -r "$dir"' EXIT
prefix="$dir/a prefix"
router/libtorc/install.sh "$root" "$root" "$prefix"

export PKG_CONFIG_PATH=$prefix/lib/pkgconfig
cp -L router/libtorc/examples/*.[ch] "$dir"
cd "$dir"
flags=() shared=() static=() # pkg-config quotes blanks in paths, so eval splits its output.
eval "flags=($(pkg-config --cflags torc))"
eval "shared=($(pkg-config --libs torc))"
eval "static=($(pkg-config --static --libs torc | sed s/-ltorc/-l:libtorc.a/))"
flags+=(-std=c99 -Wall -Wextra)
[[ ${TORC_WARNINGS:-} == show ]] || flags+=(-Werror)
for source in *.c; do
    cc "${flags[@]}" "$source" -o shared "${shared[@]}"
    cc "${flags[@]}" "$source" -o static "${static[@]}"
    readelf -d shared | grep -q 'NEEDED.*libtorc\.so\.0'
    if readelf -d static | grep -q 'NEEDED.*libtorc'; then
        echo "$source: linked with the shared library in place of the static one"
        exit 1
    fi
    for program in shared static; do
        code=0
        LD_LIBRARY_PATH=$prefix/lib "./$program" 2>errors || code=$?
        if ((code != 2)) || ! grep -q '^usage: ' errors; then
            echo "$program of $source: exit status $code"
            cat errors
            exit 1
        fi
    done
done

# Without a cluster a handle still opens, and its calls end.
cc "${flags[@]}" put_get.c -o shared "${shared[@]}"
code=0
LD_LIBRARY_PATH=$prefix/lib timeout 20 ./shared 00112233445566778899aabbccddeeff \
    tcp://127.0.0.1:1 2>errors || code=$?
((code == 1)) && grep -q '^put: deadline passed' errors

c++ "${flags[@]/-std=c99/-std=c++11}" -fsyntax-only -include torc.h -x c++ /dev/null
[[ $(pkg-config --modversion torc) == $(sed -n 's/.*VERSION "\(.*\)"/\1/p' "$root/lib/base/version.h") ]]
[[ -e $prefix/share/man/man3/torc.3 ]]
while read -r function; do
    if [[ ! -e $prefix/share/man/man3/$function.3 ]]; then
        echo "$function: there is no page with this name"
        exit 1
    fi
done < <(cc -E -P "$prefix/include/torc.h" | grep -o '\btorc_[a-z_]*(' | tr -d '(' | sort -u)
