"""External repositories, all of them local folders (tools/build/README.md says why)."""

# Debian's shared liblzf leaves its hash table uninitialised, so its output may depend on what was on
# the stack before. A core must be deterministic. So torc compiles the sources from Debian's package.
# Each string then clears the table, whose 256 KiB cost more than a short string. So the compressor is compiled
# a second time with a table of 16 KiB, for bytes that need not equal those of Redis.
_LIBLZF_BUILD = """
DEFINES = ["INIT_HTAB=1", "AVOID_ERRNO=1", "STRICT_ALIGN=1"]

cc_library(
    name = "small_table",
    srcs = ["lzf_c.c", "lzfP.h"],
    copts = ["-w"],
    local_defines = DEFINES + ["HLOG=12", "lzf_compress=lzf_compress_with_small_table"],
)

cc_library(
    name = "lzf",
    srcs = ["lzf_c.c", "lzf_d.c", "lzfP.h"],
    copts = ["-w"],
    local_defines = DEFINES,
    visibility = ["//visibility:public"],  # In another workspace, torc is not the main repository.
    deps = [":small_table"],
)
"""

def _liblzf():
    native.new_local_repository(name = "liblzf", path = "/usr/src/liblzf", build_file_content = _LIBLZF_BUILD)

_FOLDERS = ["rules_cc", "rules_java", "remote_coverage_tools"]

def torc_deps():
    for name in _FOLDERS + ["bazel_skylib", "rules_python"]:  # Only Bazel 7 asks for the last two.
        native.local_repository(name = name, path = "tools/build/" + name)
    _liblzf()

def _folder_impl(ctx):
    folder = ctx.path(Label("//:deps.bzl")).dirname.get_child("tools").get_child("build").get_child(ctx.name)
    for entry in folder.readdir():
        if entry.basename != "WORKSPACE":
            ctx.symlink(entry, entry.basename)

# A folder of tools/build/. local_repository would look for it in the workspace that uses torc.
_folder = repository_rule(implementation = _folder_impl, local = True)

def libtorc_deps():
    """For the WORKSPACE of a program that uses @torc//:libtorc. Declares only what that has not declared."""
    for name in _FOLDERS:
        if not native.existing_rule(name):
            _folder(name = name)
    if not native.existing_rule("liblzf"):
        _liblzf()
