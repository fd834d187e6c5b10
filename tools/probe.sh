#!/bin/bash
# probe.sh PACKAGE... -- checks that this machine has what torc needs of these Debian packages, however it was installed.
# Otherwise it names all that is missing, and fails. ./dev calls it where apt cannot install the packages.
set -euo pipefail

compiler=${CC:-gcc}
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
# Bazel hides these from the compiler, so a file that only they lead to would be missing in the build.
unset CPATH C_INCLUDE_PATH CPLUS_INCLUDE_PATH LIBRARY_PATH

# compiles LANGUAGE TEXT OPTION...
compiles() {
    "$compiler" -x "$1" - -o "$work/out" "${@:3}" <<<"$2"
}

has() {
    case $1 in
    compiler:*) compiles "${1#*:}" "int x;" -c ;;
    \<*) compiles c "#include $1" -E ;;
    -l*) compiles c "int main(void) { return 0; }" "$1" ;;
    *\(\)) compiles c "int $1; int main(void) { return $1; }" ;;
    /*) [[ -e $1 ]] ;;
    python:*) /usr/bin/python3 -c "import ${1#*:}" ;;
    *) PATH=$PATH:/usr/sbin:/sbin command -v "$1" ;;
    esac
} >/dev/null 2>&1

describe() {
    case $1 in
    compiler:*) echo "a compiler for ${1#*:} ($compiler, or set CC)" ;;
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

has_compiler=1
has compiler:c || has_compiler=0
missing=()
unchecked=()
for package; do
    [[ -n ${needs_of[$package]+listed} ]] || unchecked+=("$package")
    read -ra needs <<<"${needs_of[$package]:-}"
    for need in "${needs[@]}"; do
        ((has_compiler)) || [[ $need != [-\<]* && $need != *\) ]] || continue
        has "$need" || missing+=("$(describe "$need"), from Debian's $package")
    done
done
((${#unchecked[@]} == 0)) || echo "dev: continuing without a check for Debian's ${unchecked[*]}"
((${#missing[@]} > 0)) || exit 0

{
    echo "dev: this machine lacks:"
    printf '    %s\n' "${missing[@]}"
    ((has_compiler)) || echo "Without a compiler, headers and libraries were not checked."
    cat <<'END'
Install them, and run the same command again. Or run torc without building it here (docs/run/first-cluster.md):
    the container image:  podman build -f packaging/Containerfile -t torc .   (or docker build)
    the archive:          run ./dev package DIR on Debian 12, and unpack its archive here
END
} >&2
exit 1
