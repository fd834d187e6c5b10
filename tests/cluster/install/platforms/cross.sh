#!/bin/bash
# cross.sh FOLDER -- builds the three programs for arm64 into FOLDER/bin. Run it as root, in the root of the tree.
# FOLDER/root gets Debian's libraries for arm64, so `qemu-aarch64 -L FOLDER/root` runs the programs.
# A second run with the same folder builds only what has changed.
set -euo pipefail

# shellcheck source=tools/debian.sh
source tools/debian.sh

mkdir -p "$1"/{bin,compiler}
folder=$(realpath "$1")
if [[ ! -d $folder/root ]]; then
    # The cross-compiler and protoc-c are this machine's, so the libraries must be of the same release.
    release=$(cut -d. -f1 /etc/debian_version)
    libraries=$(sed '/^# The quick tests/,$d' tools/build/packages.txt | grep -oE '^\S+-dev\b' | paste -sd,)
    debian_make "$release" "$folder/root" --variant=extract --architectures=arm64 --include="$libraries"
    [[ -e $folder/root/lib ]] || ln -s usr/lib "$folder/root/lib"
    # An absolute link would lead to this machine's own libraries.
    find "$folder/root" -type l -lname '/*' | while read -r link; do
        ln -sfn "$folder/root$(readlink "$link")" "$link"
    done
    # The compiler brings its own C library to link with.
    rm -f "$folder/root/usr/lib/aarch64-linux-gnu"/lib{c,m}.{so,a}
fi

# Bazel tells gcc to look for the linker beside the compiler. In /usr/bin, gcc would find this machine's.
cat >"$folder/compiler/gcc" <<END
#!/bin/sh
exec aarch64-linux-gnu-gcc --sysroot="$folder/root" "\$@"
END
chmod +x "$folder/compiler/gcc"

export CC=$folder/compiler/gcc HOME=$folder
tools/bazel --batch --nohome_rc --output_user_root="$folder/bazel" build --jobs="$(nproc)" --disk_cache= \
    --repo_env=CC="$CC" --symlink_prefix=/ \
    //shard/driver:torc-shard //router/driver:torc-router //admin:torc-admin
install -t "$folder/bin" \
    "$folder"/bazel/*/execroot/*/bazel-out/*-opt/bin/{shard/driver/torc-shard,router/driver/torc-router,admin/torc-admin}
