#!/bin/bash
# probe.sh PACKAGE... -- checks that this machine has what torc needs of these Debian packages, however it was installed.
# Otherwise it names all that is missing, and fails. ./dev calls it where apt cannot install the packages.
set -euo pipefail

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
# Bazel hides these from the compiler, so a file that only they lead to would be missing in the build.
unset CPATH C_INCLUDE_PATH CPLUS_INCLUDE_PATH LIBRARY_PATH

# compiles TEXT OPTION...
compiles() {
    "${CC:-gcc}" -x c - -o "$work/out" "${@:2}" <<<"$1"
}

has() {
    case $1 in
    \<*) compiles "#include $1" -E ;;
    -l*) compiles "int main(void) { return 0; }" "$1" ;;
    *\(\)) compiles "int $1; int main(void) { return $1; }" ;;
    /*) [[ -e $1 ]] ;;
    python:*) /usr/bin/python3 -c "import ${1#*:}" ;;
    *) PATH=$PATH:/usr/sbin:/sbin command -v "$1" ;;
    esac
} >/dev/null 2>&1

describe() {
    case $1 in
    \<*) echo "the header $1" ;;
    -l:*) echo "the static library ${1#-l:}" ;;
    -l*) echo "the library lib${1#-l}" ;;
    *\(\)) echo "a C library with $1" ;;
    /*) echo "the file $1" ;;
    python:*) echo "the Python module ${1#*:}" ;;
    *) echo "the program $1" ;;
    esac
}

declare -A needs_of
while read -r package line; do
    needs_of[$package]=$line
done <tools/build/probes.txt

missing=()
unchecked=()
for package; do
    [[ -n ${needs_of[$package]+listed} ]] || unchecked+=("$package")
    read -ra needs <<<"${needs_of[$package]:-}"
    for need in "${needs[@]}"; do
        has "$need" || missing+=("$(describe "$need"), from Debian's $package")
    done
done
((${#unchecked[@]} == 0)) || echo "dev: continuing without a check for Debian's ${unchecked[*]}"
((${#missing[@]} > 0)) || exit 0

{
    echo "dev: this machine lacks:"
    printf '    %s\n' "${missing[@]}"
    echo "Install them, and run the same command again. Or run ./dev package DIR on Debian 12, and bring"
    echo "the archive or the container image here (docs/use/install.md)."
} >&2
exit 1
