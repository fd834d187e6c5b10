# shellcheck shell=bash
# Functions that install a Debian system into a folder and run commands in it, for ./dev fresh and for tests.
# They need root and mmdebstrap.

# debian_apart COMMAND... -- runs the command with its own mounts and processes. None of them outlives the command,
# so removing a system's folder can never reach into /dev or /proc.
debian_apart() {
    unshare --mount --propagation private --pid --mount-proc --fork --kill-child "$@"
}

# debian_make 12|13 TARGET [OPTION...] -- installs a minimal system from the mirror and through the proxy that this
# machine uses. TARGET is a new folder or NAME.tar. The options go to mmdebstrap, such as --include=git.
debian_make() {
    local -A codenames=([12]=bookworm [13]=trixie)
    local codename=${codenames[$1]:?is no release of Debian that torc is tested on} target=$2 options=() mirror line
    shift 2
    # If apt knows no Debian mirror, mmdebstrap takes its default. apt expands the format.
    # shellcheck disable=SC2016
    mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Origin: Debian' 'Label: Debian' | sed -n 1p)
    while read -r line; do
        options+=("--aptopt=$line")
    done < <(apt-config dump | grep -E '^Acquire::https?::Proxy ' || true)
    debian_apart mmdebstrap --quiet --variant=apt --dpkgopt=force-unsafe-io "${options[@]}" "$@" \
        "$codename" "$target" ${mirror:+"$mirror"} </dev/null
}

# debian_enter ROOT [NAME=VALUE...] COMMAND... -- runs the command as root in that system, with this machine's network.
debian_enter() {
    # The inner shell expands these.
    # shellcheck disable=SC2016
    debian_apart bash -euc '
        root=$1
        shift
        mount --bind "$root" "$root" # Programs that look for the mount of a folder must find one.
        mount -t proc proc "$root/proc"
        mount --rbind /dev "$root/dev"
        mount -t tmpfs tmpfs "$root/dev/shm"
        mount -t tmpfs tmpfs "$root/run"
        cp --remove-destination /etc/resolv.conf /etc/hosts "$root/etc/"
        export PATH=/usr/sbin:/usr/bin:/sbin:/bin
        chroot "$root" env -i PATH="$PATH" HOME=/root LANG=C.UTF-8 "$@"
        exit # This shell stays process 1, which collects orphans.
    ' enter "$@"
}
