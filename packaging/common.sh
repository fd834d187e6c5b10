# shellcheck shell=bash disable=SC2034
# debs.sh and archive.sh source this file. It reads their arguments into `root`, `built` and `out`, sets `version`,
# and enters a scratch folder that is removed at the exit.

if (($# != 3)); then
    echo "usage: ${0##*/} ROOT BUILT DIR" >&2
    exit 2
fi
umask 022
mkdir -p "$3"
root=$(cd "$1" && pwd) built=$(cd "$2" && pwd) out=$(cd "$3" && pwd)

# Many commits have the same TORC_VERSION. The commit's time makes apt see the later one as an upgrade.
version=$(sed -n 's/^#define TORC_VERSION "\(.*\)"$/\1/p' "$root/lib/base/version.h")
if [[ -e $root/.git ]]; then
    : "${SOURCE_DATE_EPOCH:=$(git -C "$root" log -1 --format=%ct)}"
    version+=+git$(TZ=UTC git -C "$root" log -1 --abbrev=8 --date=format-local:%Y%m%d%H%M%S --format=%cd.%h)
    [[ -z $(git -C "$root" status --porcelain --untracked-files=no) ]] || version+=+changes
fi
export SOURCE_DATE_EPOCH=${SOURCE_DATE_EPOCH:-$(date +%s)}
version=${TORC_PACKAGE_VERSION:-$version}
dpkg --validate-version -- "$version" || exit 2

work=$(mktemp -d)
trap 'wait; rm -rf "$work"' EXIT
cd "$work" || exit

# The programs contain code of these packages, whose licences want their notices passed on.
contained=(librocksdb-dev liblzf-dev liblua5.1-0-dev lua-bitop-dev uthash-dev libxxhash-dev)

print_notices() {
    local other
    echo "torc has no licence yet. This package grants none."
    echo "torc contains code of other projects. Their notices follow; not each applies to each package."
    printf '\n==== uPlot ====\n\n'
    cat "$root/admin/services/console/page/uplot/LICENSE"
    for other in "${contained[@]}"; do
        printf '\n==== %s ====\n\n' "$other"
        cat "/usr/share/doc/$other/copyright" 2>/dev/null || echo "See the Debian package $other."
    done
}

# install_manual FOLDER -- installs the parts of the manual that users and operators need.
install_manual() {
    local part
    for part in run use reference; do
        install -D -m 644 -t "$1/$part" "$root/docs/$part"/*.md
    done
}

# strip_files BIN LIB -- the programs keep their symbols, so that perf and core dumps name functions.
strip_files() {
    strip --strip-debug "$1"/* "$2/libtorc.a"
    strip --strip-unneeded "$2"/libtorc.so.*.*
}
