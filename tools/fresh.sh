#!/bin/bash
# fresh.sh [12|13] [root|user] [upgrade] -- tests torc in freshly installed Debian systems.
# ./dev fresh calls it.
#
# mmdebstrap installs each system into a directory. Its only additions are git, and GCC 16 from get_gcc.sh. The commands run
# there under chroot, with their own mounts and processes, in a clone of HEAD. So uncommitted changes
# are not tested. root runs `./dev test` first, then starts a cluster, and then builds and installs the packages.
# An ordinary user with sudo starts the cluster first, to test that `./dev up` also installs everything that it
# needs. The logs and the packages are in .torc/fresh/.
#
#   TORC_PORT               the port of the cluster's router, instead of 7379
#   TORC_FRESH_TEST=help    replaces `./dev test`, to test this script sooner
set -euo pipefail

# shellcheck source=tools/lib.sh
source tools/lib.sh
# shellcheck source=tools/debian.sh
source tools/debian.sh

cluster_steps="
step ./dev up --detach${TORC_PORT:+ --port $TORC_PORT}
step ./dev ps --json
step redis-cli -e -p ${TORC_PORT:-7379} SET greeting hello
step ./dev down"
test_steps="
step ./dev ${TORC_FRESH_TEST:-test}"
package_steps="
step ./dev package /packages
step add /packages/*.deb"
add="DEBIAN_FRONTEND=noninteractive apt-get -qq -o Dpkg::Use-Pty=0 install --no-install-recommends"

# new_root RELEASE -- replaces the system in $root with a fresh one.
new_root() {
    [[ -e $work/$1.tar ]] || debian_make "$1" "$work/$1.tar" --include=git
    rm -rf --one-file-system "$root"
    mkdir -m 755 "$root"
    tar -C "$root" -xf "$work/$1.tar"
    mkdir -m 755 "$root$work" # The compiler works only at the path where it was installed.
    cp --archive --link "$work/gcc" "$root$work"
    ln -s "$work"/gcc/bin/* "$root/usr/local/bin"
}

# run_steps USER STEPS -- clones the tree in that system, runs the steps, and stops at the first one that fails.
run_steps() {
    cat >"$root/steps" <<END
set -euo pipefail
step() {
    echo "\$ \$*"
    local started=\$SECONDS
    "\$@"
    echo "(\$((SECONDS - started)) s)"
}
add() {
    $add "\$@"
}
cd
step git -c advice.detachedHead=false -c init.defaultBranch=main clone --quiet /torc.bundle torc
cd torc
$2
END
    chmod 644 "$root/steps"
    install -m 644 "$work/torc.bundle" "$root"
    debian_enter "$root" su --login "$1" --command 'bash /steps'
}

# make_packages RELEASE STEPS -- runs the steps as root, and then keeps the packages of that release.
make_packages() {
    new_root "$1"
    run_steps root "$2$package_steps"
    rm -rf "$logs"/packages-*-"$1"
    mv "$root/packages" "$packages-$1"
}

try_root() {
    make_packages "$1" "$test_steps$cluster_steps"
}

try_user() {
    new_root "$1"
    debian_enter "$root" bash -euc "apt-get -qq update
        $add sudo passwd
        useradd --create-home --shell /bin/bash newcomer
        echo 'newcomer ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/newcomer"
    run_steps newcomer "$cluster_steps$test_steps"
}

# The machines of the test reach no mirror, so their system downloads all of Debian 13 beforehand.
try_upgrade() {
    local release
    for release in 12 13; do
        [[ -d $packages-$release ]] || make_packages "$release" ""
    done
    new_root 12
    for release in 12 13; do
        install -D -m 644 -t "$root/packages/$release" "$packages-$release"/torc-{server,admin}_*.deb
    done
    debian_enter "$root" bash -euc "apt-get -qq update
        $add /packages/12/*.deb
        sed -i s/bookworm/trixie/ /etc/apt/sources.list
        apt-get -qq update
        apt-get -qq --download-only --no-install-recommends full-upgrade /packages/13/*.deb"
    install_for_a_cluster # This machine runs torc-admin, and needs its libraries.
    install_packages python3-redis iproute2
    echo '$ tests/cluster/install/packages/next_debian.py'
    TORC_TEST_SYSTEM=$root TEST_TMPDIR=$work PYTHONPATH=. PYTHONDONTWRITEBYTECODE=1 tests/cluster/install/packages/next_debian.py
}

releases=() users=() others=() runs=()
for word; do
    case $word in
    12 | 13) releases+=("$word") ;;
    root | user) users+=("$word") ;;
    upgrade) others+=("$word") ;;
    *) refuse "fresh: 12, 13, root, user or upgrade, not '$word'" ;;
    esac
done
if (($# == 0 || $# > ${#others[@]})); then
    ((${#releases[@]} > 0)) || releases=(12 13)
    ((${#users[@]} > 0)) || users=(root user)
    for release in "${releases[@]}"; do
        for who in "${users[@]}"; do
            runs+=("$who-$release")
        done
    done
fi
(($# > 0)) || others=(upgrade)
runs+=("${others[@]}")

if ((EUID != 0)); then
    command -v sudo >/dev/null || fail "fresh needs root (mmdebstrap, chroot), and there is no sudo"
    exec sudo TORC_FRESH_TEST="${TORC_FRESH_TEST:-}" TORC_PORT="${TORC_PORT:-}" tools/fresh.sh "$@"
fi
install_packages mmdebstrap git

logs=.torc/fresh
mkdir -p "$logs"
work=$(mktemp -d -p /var/tmp torc-fresh.XXXXXX)
chmod 755 "$work"
trap 'rm -rf --one-file-system "$work"' EXIT
root=$work/root
commit=$(git rev-parse --short HEAD)
packages=$logs/packages-$commit
git bundle create --quiet "$work/torc.bundle" HEAD
tools/get_gcc.sh "$work/gcc"

verdicts=()
for name in "${runs[@]}"; do
    started=$SECONDS log=$logs/$name.log
    say "$name: $log"
    echo '$ mmdebstrap' >"$log"
    # In a condition, the shell would continue after a command of the function has failed.
    set +e
    (
        set -e
        "try_${name%-*}" "${name#*-}"
    ) >>"$log" 2>&1 </dev/null
    status=$?
    set -e
    if ((status != 0)); then
        verdict="FAILED at: $(grep -a '^\$ ' "$log" | tail -1)"
    elif [[ $name == upgrade ]] && grep -aq '^SKIPPED' "$log"; then
        verdict="FAILED: this machine cannot run the test"
    elif grep -aq ': warning: .*\[-W' "$log"; then
        verdict="FAILED: it works, but the compiler warns"
    else
        verdict=works
    fi
    cat "$log"
    verdicts+=("fresh $name, $commit: $verdict, $(((SECONDS - started) / 60)) min")
done
printf '%s\n' "${verdicts[@]}"
[[ ${verdicts[*]} != *FAILED* ]]
