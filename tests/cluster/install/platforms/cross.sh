#!/bin/bash
# cross.sh FOLDER -- builds the three programs for arm64 into FOLDER/bin. Run it as root, in the root of the tree.
# It uses clang, since Debian has no GCC 16 for this.
# FOLDER/root gets Debian's libraries for arm64, so `qemu-aarch64 -L FOLDER/root` runs the programs.
# A second run with the same folder builds only what has changed.
set -euo pipefail

# shellcheck source=tools/debian.sh
source tools/debian.sh

mkdir -p "$1"/{bin,compiler}
folder=$(realpath "$1")
if [[ ! -d $folder/root ]]; then
    # protoc-c is this machine's, so the libraries must be of the same release.
    release=$(cut -d. -f1 /etc/debian_version)
    libraries=$(sed '/^# The quick tests/,$d' tools/build/packages.txt | grep -oE '^\S+-dev\b' | paste -sd,)
    # g++ brings the start-up files and the C++ library, whose packages have the release's version in their names.
    debian_make "$release" "$folder/root" --variant=extract --architectures=arm64 --include="$libraries,g++"
    [[ -e $folder/root/lib ]] || ln -s usr/lib "$folder/root/lib"
    # An absolute link would lead to this machine's own libraries.
    find "$folder/root" -type l -lname '/*' | while read -r link; do
        ln -sfn "$folder/root$(readlink "$link")" "$link"
    done
fi

cat >"$folder/compiler/clang" <<END
#!/bin/sh
exec "$(command -v clang-22)" --target=aarch64-linux-gnu --sysroot="$folder/root" "\$@"
END
chmod +x "$folder/compiler/clang"

export CC=$folder/compiler/clang HOME=$folder
tools/bazel --batch --nohome_rc --output_user_root="$folder/bazel" build --jobs="$(nproc)" --disk_cache= \
    --repo_env=CC="$CC" --symlink_prefix=/ \
    //shard/driver:torc-shard //router/driver:torc-router //admin:torc-admin
install -t "$folder/bin" \
    "$folder"/bazel/*/execroot/*/bazel-out/*-opt/bin/{shard/driver/torc-shard,router/driver/torc-router,admin/torc-admin}
