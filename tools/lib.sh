# shellcheck shell=bash
# Functions that ./dev and the scripts in tools/ share. Source it in the root of the tree.

fail() {
    echo "dev: $*" >&2
    exit 1
}

# Ends with status 2: the command line is wrong, and nothing was done.
refuse() {
    echo "dev: $*" >&2
    exit 2
}

# nearest WORD NAME... -- prints the name that is most similar to a mistyped word, or nothing if none is.
nearest() {
    awk 'function least(a, b) { return a < b ? a : b }
        function distance(a, b,    i, j, row, corner, above) {
            for (j = 0; j <= length(b); j++) row[j] = j
            for (i = 1; i <= length(a); i++) {
                corner = row[0]
                row[0] = i
                for (j = 1; j <= length(b); j++) {
                    above = row[j]
                    row[j] = least(corner + (substr(a, i, 1) != substr(b, j, 1)), least(above, row[j - 1]) + 1)
                    corner = above
                }
            }
            return row[length(b)]
        }
        BEGIN {
            best = int(length(ARGV[1]) / 3) + 2
            for (n = 2; n < ARGC; n++) {
                d = distance(ARGV[1], ARGV[n])
                if (d < best) { best = d; name = ARGV[n] }
            }
            print name
        }' "$@"
}

say() {
    echo "dev: $*"
}

# Prints the kind and the major version of the compiler that Bazel will use, such as "gcc 16". Prints nothing if there is none.
compiler_version() {
    { "${CC:-gcc}" -E -P -x c - 2>/dev/null <<<"clang __clang_major__ gcc __GNUC__" || true; } |
        sed -nE 's/^(clang [0-9]+) .*/\1/p; s/.* (gcc [0-9]+)$/\1/p'
}

# An older compiler would fail with hundreds of errors about C23, after minutes of installing and building.
need_compiler() {
    local kind="" version=0 found="does not run"
    read -r kind version < <(compiler_version) && found="is $kind $version"
    case $kind in
    gcc) ((version < 16)) || return 0 ;;
    clang) ((version < 22)) || return 0 ;;
    esac
    fail "torc needs GCC 16 or later, but '${CC:-gcc}' $found. With micromamba, this gets it from conda-forge:
    tools/get_gcc.sh ~/gcc16 && export PATH=~/gcc16/bin:\$PATH
Or name another compiler in CC: GCC 16 or later, or clang 22 or later."
}

# Prints the package names in the lines of a list that it reads.
package_names() {
    sed 's/#.*//' | tr -s ' ' '\n' | sed '/^$/d'
}

# Installs the packages that building and testing need.
install_needed() {
    local names
    need_compiler
    mapfile -t names < <(package_names <tools/build/packages.txt)
    install_packages "${names[@]}"
}

# install_above HEADING -- installs the packages that stand above this heading in the list.
install_above() {
    local names
    need_compiler
    mapfile -t names < <(sed "/^# $1/,\$d" tools/build/packages.txt | package_names)
    install_packages "${names[@]}"
}

install_for_a_cluster() {
    install_above "The quick tests"
}

install_for_quick_tests() {
    install_above "All other tests"
}

install_for_all_tests() {
    install_needed
    unpack_prometheus
    unpack_nginx
    get_later_servers
    get_s3_server
    get_helm
}

# Installs what the long tests in tests/cluster/install and tests/compat/clients would be skipped without.
install_for_long_tests() {
    install_packages haproxy lintian zsh php-{cli,laravel-framework,predis,redis} ruby-{sidekiq,gitlab-sidekiq-fetcher} \
        python3-{cachelib,celery,django-redis,dogpile.cache,flask-caching,limits,rq} golang-{go,github-gomodule-redigo-dev} \
        mmdebstrap buildah bubblewrap patchelf systemd-container qemu-user
    [[ $HOSTTYPE != x86_64 ]] || install_packages clang-22 binutils-aarch64-linux-gnu
    install_kubernetes
}

install_kubernetes() {
    install_packages runc containernetworking-plugins iptables conntrack xfsprogs
    unpack_from_debian containerd tools/build/unpacked-containerd "the tests on real kubelets will be skipped without containerd"
    get_from_conda tools/build/unpacked-kubernetes/bin/kubelet kubernetes 1.34 "No test runs on"
    get_from_conda tools/build/unpacked-helm3/bin/helm kubernetes-helm 3.19 "Rollbacks are not tested with"
    get_from_conda tools/build/unpacked-etcd/bin/etcd etcd 3.4 "The tests on real kubelets need"
    get_from_conda tools/build/unpacked-coredns/bin/coredns coredns 1.8 "The tests on real kubelets need"
}

# install_packages NAME... -- installs the packages that are missing, and prints their names. Where apt cannot do
# that, it is enough that the machine has their programs, headers and libraries.
install_packages() {
    local missing installed
    if ! command -v dpkg-query >/dev/null || ! command -v apt-get >/dev/null; then
        tools/probe.sh "$@" || exit 1
        return
    fi
    # dpkg-query fails if it does not know a name, but still prints the other packages.
    installed=$(dpkg-query -W -f '${db:Status-Status} ${Package}\n' "$@" 2>/dev/null |
        sed -n 's/^installed //p' || true)
    mapfile -t missing < <(comm -23 <(printf '%s\n' "$@" | sort -u) <(sort -u <<<"$installed"))
    ((${#missing[@]} > 0)) || return 0
    if is_tested_system; then
        apt_install all "${missing[@]}" || exit 1
    else
        say "torc is tested on Debian 12 and 13; trying the same packages here"
        apt_install known "${missing[@]}" || tools/probe.sh "${missing[@]}" || exit 1
    fi
}

is_tested_system() {
    # shellcheck source=/dev/null
    [[ $(. "${TORC_OS_RELEASE:-/etc/os-release}" 2>/dev/null && echo "${ID:-} ${VERSION_ID:-}") == "debian 1"[23] ]]
}

# apt_install all|known NAME... -- fails, and says why, unless it has installed all packages. apt installs nothing if it
# lacks one of the names. With `known`, the other packages are then still installed.
apt_install() {
    local which=$1 sudo=() offered=() name log
    shift
    if ((EUID != 0)); then
        if ! command -v sudo >/dev/null; then
            echo "dev: packages are missing, and there is no sudo; as root, run: apt-get install $*" >&2
            return 1
        fi
        sudo=(sudo)
    fi
    say "installing $*"
    local apt=("${sudo[@]}" env DEBIAN_FRONTEND=noninteractive apt-get -qq
        -o Dpkg::Use-Pty=0 -o DPkg::Lock::Timeout=300 -o Acquire::Retries=3)
    local install=("${apt[@]}" install --yes --no-install-recommends)
    log=$({ "${apt[@]}" update && "${install[@]}" "$@"; } 2>&1 </dev/null) && return 0
    echo "$log" >&2
    if [[ $which == all ]]; then
        echo "dev: apt-get failed; its output is above. Once it works, run the same command again" >&2
        return 1
    fi
    for name; do
        ! apt-get --simulate install "$name" >/dev/null 2>&1 </dev/null || offered+=("$name")
    done
    if ((${#offered[@]} > 0)); then
        say "installing only ${offered[*]}"
        log=$("${install[@]}" "${offered[@]}" 2>&1 </dev/null) || echo "$log" >&2
    fi
    return 1
}

# bazel_build "PATTERN..." -- builds the targets. Prints Bazel's output only if the build fails.
bazel_build() {
    local started=$SECONDS patterns
    read -ra patterns <<<"$1"
    say "building"
    tools/bazel build --noshow_progress --ui_event_filters=-info --jobs="$(nproc)" -- "${patterns[@]}" ||
        fail "the build failed; fix the first error above"
    say "built in $((SECONDS - started)) s"
}

# unpack_from_debian "PACKAGE..." FOLDER LOSS -- unpacks packages whose installation would start a server, now and at every
# boot. The first one has a program of its name. If that does not work, says what is lost, and does not fail.
unpack_from_debian() {
    local names name
    read -ra names <<<"$1"
    [[ ! -x $2/usr/bin/${names[0]} && ! -x $2/usr/sbin/${names[0]} ]] || return 0
    say "unpacking $1 into $2"
    local folder
    folder=$(mktemp -d tools/build/unpacked.XXXXXX)
    if (cd "$folder" && apt-get -qq -o Acquire::Retries=3 download "${names[@]}" &&
        for name in "${names[@]}"; do dpkg-deb -x "$name"_*.deb files || exit; done) >"$folder/log" 2>&1 </dev/null; then
        rm -rf "$2"
        mv "$folder/files" "$2"
    else
        cat "$folder/log" >&2
        say "$3"
    fi
    rm -rf "$folder"
}

unpack_prometheus() {
    [[ ! -x tools/build/unpacked/usr/bin/promtool ]] || return 0
    [[ $(dpkg-query -W -f '${db:Status-Status}' prometheus 2>/dev/null) != installed* ]] || return 0
    unpack_from_debian prometheus tools/build/unpacked \
        "the tests in tests/cluster/inspect/monitor will fail without Prometheus; run apt-get update, then ./dev deps"
}

# Its libraries are those of git and openssl.
unpack_nginx() {
    unpack_from_debian "nginx libnginx-mod-nchan libnginx-mod-stream" tools/build/unpacked-nginx \
        "tests/compat/clients/nchan will be skipped without nginx; run apt-get update, then ./dev deps"
}

# later_server NAME -- prints the path that redis8 or valkey9 has once it is there. Debian has neither version.
later_server() {
    echo "tools/build/unpacked-$1/bin/${1%[0-9]}-server"
}

# get_from_conda PROGRAM PACKAGE VERSION LOSS -- gets a package from conda-forge, if PROGRAM (tools/build/unpacked-NAME/bin/...)
# is missing and micromamba is installed. Otherwise says what is lost, and does not fail.
get_from_conda() {
    local folder=${1%/bin/*} log
    [[ ! -x $1 ]] || return 0
    local create=(micromamba create --yes --prefix "$PWD/$folder" --override-channels --channel conda-forge "$2=$3")
    if command -v micromamba >/dev/null; then
        say "getting $2 $3 from conda-forge into $folder"
        log=$(timeout 300 "${create[@]}" 2>&1 </dev/null) && return 0
        tail -5 <<<"$log" >&2
        rm -rf "$folder"
    fi
    say "$4 $2 $3, which Debian lacks. To get it, install micromamba, and run:"
    echo "    ${create[*]}"
}

get_later_servers() {
    get_from_conda "$(later_server redis8)" redis-server 8.8 "torc is not compared with"
    get_from_conda "$(later_server valkey9)" valkey-server 9.1 "torc is not compared with"
}

get_s3_server() {
    get_from_conda tools/build/unpacked-seaweedfs/bin/weed seaweedfs 4.18 "S3 is not tested with"
}

get_helm() {
    get_from_conda tools/build/unpacked-helm/bin/helm kubernetes-helm 4.2 "The chart is not tested with"
}
