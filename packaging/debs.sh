#!/bin/bash
# debs.sh ROOT BUILT DIR -- makes the Debian packages in DIR, and prints their paths. ROOT is the source
# tree, and BUILT the directory of the built files. `./dev package DIR` fills in both. It needs no root.
#
# It runs install.sh, moves the files to the places that Debian wants, and deals them out to the packages.
set -euo pipefail

# shellcheck source=packaging/common.sh
source "$(dirname "$0")/common.sh"

packages=(torc-server torc-admin libtorc0 libtorc-dev)
maintainer="${DEBFULLNAME:-torc maintainers} <${DEBEMAIL:-maintainers@torc.invalid}>"
architecture=$(dpkg --print-architecture)
lib=usr/lib/$(gcc -print-multiarch)

# With the release in the version, apt replaces the packages for Debian 12 by those for 13.
# shellcheck source=/dev/null
read -r release codename < <(. /etc/os-release && echo "${ID/debian/deb}${VERSION_ID:-} ${VERSION_CODENAME:-unstable}")
[[ -n ${TORC_PACKAGE_VERSION:-} ]] || version+=+${release//[^a-z0-9.]/}

# Installs everything into all/, as Debian lays it out.
lay_out() {
    "$root/packaging/install.sh" "$root" "$built" all/usr
    cd all
    install -d "$lib" etc/torc var/lib/torc usr/share/doc/torc-admin
    mv usr/lib/{libtorc.*,pkgconfig,cmake} "$lib"
    sed -i -e 's|^prefix=.*|prefix=/usr|' -e "s|^libdir=.*|libdir=\${prefix}/${lib#usr/}|" "$lib/pkgconfig/torc.pc"
    sed -i 's|/\.\./include|/../../include|' "$lib/cmake/torc/torc-config.cmake"
    rm -r usr/lib/systemd # These units name the scratch folder.
    install -D -m 644 -t lib/systemd/system "$root"/packaging/*.{service,timer}
    mv usr/share/zsh/{site-functions,vendor-completions}
    install_manual usr/share/doc/torc-admin
    strip_files usr/bin "$lib"
    chmod 644 "$lib"/libtorc.so.*.*
    local link
    while read -r link; do
        ln -s "$(readlink "$link").gz" "$link.gz"
        rm "$link"
    done < <(find usr/share/man -type l)
    find usr/share/man -type f -exec gzip -9n {} +
    cd ..
}

# deal PACKAGE PATTERN... -- moves these files from all/ into the package.
deal() {
    local package=$1 pattern path
    shift
    for pattern in "$@"; do
        for path in all/$pattern; do
            install -d "$(dirname "debian/$package/${path#all/}")"
            mv "$path" "debian/$package/${path#all/}"
        done
    done
}

# deal_program PACKAGE NAME -- moves a program, its manual page and its completion.
deal_program() {
    deal "$1" "usr/bin/$2" "usr/share/man/man1/$2.1.gz" "usr/share/bash-completion/completions/$2" \
        "usr/share/zsh/vendor-completions/_$2"
}

write_documents() {
    local package=$1 doc=debian/$1/usr/share/doc/$1
    install -d "$doc"
    printf 'torc (%s) %s; urgency=medium\n\n  * Built from the source tree, whose CHANGELOG.md lists the changes.\n\n -- %s  %s\n' \
        "$version" "$codename" "$maintainer" "$(date -uR -d "@$SOURCE_DATE_EPOCH")" | gzip -9n >"$doc/changelog.gz"
    print_notices >"$doc/copyright"
}

# Prints the dependencies on the shared libraries that a package's files need.
libraries_of() {
    local files
    mapfile -t files < <(find "debian/$1" -type f \( -path '*/bin/*' -o -name 'libtorc.so.*' \))
    ((${#files[@]} > 0)) || return 0
    # The compiler may have put its own C++ library first in the search path. The packages run with Debian's.
    dpkg-shlibdeps "-l/$lib" -O --warnings=0 "${files[@]}" | sed -n 's/^shlibs:Depends=//p'
}

# Prints the packages that a program needs to link with libtorc.a.
static_needs() {
    sed -n 's/^Libs.private://p' "debian/libtorc-dev/$lib/pkgconfig/torc.pc" | tr ' ' '\n' |
        sed -n "/^-lpthread$/d; /^-lm$/d; s|^-l\(.*\)|/$lib/lib\1.so|p" | xargs dpkg-query --search |
        cut -d: -f1 | sort -u | paste -sd, | sed 's/,/, /g'
}

make_package() {
    local package=$1 tree=debian/$1 libraries size
    libraries=$(libraries_of "$package")
    write_documents "$package"
    sed -n "s/^$package: //p" "$root/packaging/debian/lintian-overrides" >"$package.overrides"
    [[ ! -s $package.overrides ]] || install -D -m 644 "$package.overrides" "$tree/usr/share/lintian/overrides/$package"
    (cd "$tree" && find . -path ./DEBIAN -prune -o -type f -printf '%P\0' | sort -z | xargs -0 md5sum) >"$tree/DEBIAN/md5sums"
    size=$(du -sk --apparent-size "$tree" | cut -f1)
    {
        printf '%s\n' "Package: $package" "Source: torc" "Version: $version" "Architecture: $architecture" \
            "Maintainer: $maintainer" "Installed-Size: $size" "Priority: optional"
        sed -n "/^Package: $package$/,/^$/p" "$root/packaging/debian/control" |
            sed -e '/^Package: /d' -e '/^$/d' -e "s/@LIBRARIES@/$libraries/" -e "s/@VERSION@/$version/" -e "s/@STATIC@/$static/"
    } >"$tree/DEBIAN/control"
    # The default, xz, is too slow for the test that CI runs.
    dpkg-deb --root-owner-group -Zgzip -z6 --build "$tree" "$package.deb" >/dev/null
}

lay_out
deal torc-admin 'lib/systemd/system/torc-backup.*' lib/systemd/system/torc-{recorder,standby}.service \
    'usr/share/torc/*.env' usr/share/torc/{helm,kubernetes}
deal_program torc-server torc-shard
deal_program torc-server torc-router
deal_program torc-server torc-setup
deal torc-server lib/systemd usr/share/torc etc/torc var/lib/torc
deal_program torc-admin torc-admin
deal torc-admin usr/share/doc/torc-admin
deal libtorc0 "$lib/libtorc.so.*"
deal libtorc-dev "$lib/*" usr/include usr/share/man/man3
left=$(find all ! -type d)
if [[ -n $left ]]; then
    echo "debs.sh: no package has these files: $left" >&2
    exit 1
fi

(cd debian && install -d "${packages[@]/%//DEBIAN}")
for package in torc-server torc-admin; do
    install -m 755 "$root/packaging/debian/$package.postinst" "debian/$package/DEBIAN/postinst"
    install -m 755 "$root/packaging/debian/postrm" "debian/$package/DEBIAN/postrm"
done
echo "libtorc 0 libtorc0 (>= $version)" >debian/libtorc0/DEBIAN/shlibs
echo "activate-noawait ldconfig" >debian/libtorc0/DEBIAN/triggers
printf 'Source: torc\n\nPackage: torc-server\nArchitecture: any\n' >debian/control # dpkg-shlibdeps wants one.
static=$(static_needs)

jobs=()
for package in "${packages[@]}"; do
    make_package "$package" &
    jobs+=($!)
done
for job in "${jobs[@]}"; do
    wait "$job"
done
for package in "${packages[@]}"; do
    mv "$package.deb" "$out/${package}_${version}_$architecture.deb"
    echo "$out/${package}_${version}_$architecture.deb"
done
