#!/bin/bash
# archive.sh ROOT BUILT DIR -- makes the relocatable archive in DIR, and prints its path. ROOT is the source
# tree, and BUILT the directory of the built files. `./dev package DIR` fills in both. It needs no root.
#
# It runs install.sh, and adds every shared library that the programs load, except those of glibc. glibc's libraries
# must match the loader and the name service modules of the machine that runs them.
set -euo pipefail

# shellcheck source=packaging/common.sh
source "$(dirname "$0")/common.sh"

lay_out() {
    "$root/packaging/install.sh" "$root" "$built" .
    rm -r lib/systemd # A unit needs the absolute path of its program.
    sed -i "s|^prefix=.*|prefix=\${pcfiledir}/../..|" lib/pkgconfig/torc.pc
    install_manual docs
    strip_files bin lib
}

# packaged FILE -- prints "PACKAGE: PATH" for Debian's copy of a library. dpkg may know the file without /usr. And a
# compiler may have put its own C++ library in front of Debian's, which is then found by its name.
packaged() {
    local path pattern
    path=$(realpath "$1")
    for pattern in "$path" "${path#/usr}" {/usr,}"/lib/$(gcc -print-multiarch)/${1##*/}*"; do
        ! dpkg-query --search "$pattern" 2>/dev/null | sort | tail -1 | grep . || return 0
    done
    echo "archive.sh: no package has $path, so its licence is unknown" >&2
    return 1
}

add_libraries() {
    local libraries library found package
    install -d lib/torc licences
    # If a library is missing, ldd prints "not found" in place of its path, and no package has such a file.
    libraries=$(ldd bin/* lib/libtorc.so.0 | awk '$2 == "=>" { print $3 == "not" ? $1 : $3 }' | sort -u)
    for library in $libraries; do
        found=$(packaged "$library")
        package=${found%%: *}
        [[ ${package%:*} != libc6 ]] || continue
        install -m 644 "${found#*: }" "lib/torc/${library##*/}"
        install -m 644 "/usr/share/doc/${package%:*}/copyright" "licences/${package%:*}"
        dpkg-query --show -f "${library##*/} \${Package} \${source:Package}=\${source:Version}\n" "$package"
    done >licences/INDEX
    print_notices >licences/torc
    install -D -m 644 -t licences/common-licenses /usr/share/common-licenses/*
    # RPATH, unlike RUNPATH, also holds for the libraries that a library needs. So their files stay unchanged.
    patchelf --force-rpath --set-rpath "\$ORIGIN/../lib/torc" bin/*
    patchelf --force-rpath --set-rpath "\$ORIGIN/torc" lib/libtorc.so.*.*
}

# Prints the newest version of glibc that any file asks for. Packed relocations (DT_RELR) came with 2.36.
glibc_needed() {
    objdump --private-headers bin/* lib/libtorc.so.0 lib/torc/* |
        sed -n -e 's/.* GLIBC_ABI_DT_RELR$/2.36/p' -e 's/.* GLIBC_\([0-9.]*\)$/\1/p' | sort -V | tail -1
}

print_readme() {
    cat <<END
torc $version needs Linux on $(uname -m) with glibc $glibc or later. \`ldd --version\` shows yours.

This folder works in any place, and needs no root. Keep bin/ and lib/ together; links to the programs work.

    bin/torc-admin dev up --detach         # three nodes and a router, with their data in ./.torc
    redis-cli -p 7379 SET greeting hello   # or any other Redis client
    bin/torc-admin dev down

docs/run/first-cluster.md sets up a cluster on several machines. Give torc-setup the option --dir there.

The programs look for trusted CAs where Debian keeps them. On other systems, set AWS_CA_BUNDLE (for S3) and
SSL_CERT_FILE (for an import over TLS) to the file with your system's CAs.

lib/torc has unchanged libraries of $(sed -n 's/^PRETTY_NAME="\(.*\)"$/\1/p' /etc/os-release). Your system's security updates do not reach them.
For each library, licences/INDEX names the file in licences/ that has its licence, and the argument with which
\`apt-get source\` gets its source. licences/torc covers the programs themselves.
END
}

mkdir all
cd all
lay_out
add_libraries
glibc=$(glibc_needed)
print_readme >README
cd ..
# tar takes a name with a colon for a file on another host, and the loader splits paths there.
name=torc-${version#*:}-$(uname -m)-glibc$glibc
mv all "$name"
tar --create --gzip --file archive --sort=name --owner=0 --group=0 --numeric-owner --mtime="@$SOURCE_DATE_EPOCH" "$name"
mv archive "$out/$name.tar.gz"
echo "$out/$name.tar.gz"
