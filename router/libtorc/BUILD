load("@rules_cc//cc:defs.bzl", "cc_binary", "cc_import", "cc_library")
load("//:torc.bzl", "TORC_CORE_COPTS")
load("//router/libtorc:defs.bzl", "torc_archives", "torc_for_workspaces")

package(default_visibility = ["//visibility:private"])

package_group(
    name = "users",
    packages = [
        "//router/libtorc/...",
        "//tests/...",
    ],
)

# That router/torc.h repeats base/status without a difference.
cc_library(
    name = "status",
    srcs = ["status.c"],
    copts = TORC_CORE_COPTS,
    deps = [
        "//base",
        "//router:torc_h",
    ],
)

# Requests, replies and what happens to a call. Pure.
cc_library(
    name = "client",
    srcs = [
        "call.c",
        "client.c",
        "queue.c",
        "reply.c",
        "request.c",
    ],
    hdrs = [
        "call.h",
        "client.h",
        "queue.h",
        "reply.h",
        "request.h",
    ],
    copts = TORC_CORE_COPTS,
    visibility = [":users"],
    deps = [
        ":status",
        "//base",
        "//router/courier",
        "//router:torc_h",
        "//wire:op",
    ],
)

exports_files(
    [
        "install.sh",
        "libtorc.map",
        "torc.pc.in",
    ],
    visibility = ["//tests:__subpackages__"],
)

# Programs link with a static library, or with a shared one of the same objects.
torc_archives(
    name = "archives",
    dep = "//router/libtorc/driver:torc",
)

genrule(
    name = "static",
    srcs = [
        "libtorc.map",
        ":archives",
    ],
    outs = ["libtorc.a"],
    cmd = "$(location localize.sh) $(location libtorc.map) $@ $(locations :archives)",
    tools = ["localize.sh"],
    visibility = ["//tests:__subpackages__"],
)

cc_import(
    name = "whole",
    alwayslink = True,
    static_library = "libtorc.a",
)

# Stays loaded after dlclose: a thread that looks up a host name may outlast torc_close.
cc_binary(
    name = "libtorc.so.0",
    additional_linker_inputs = ["libtorc.map"],
    linkopts = [
        "-Wl,--version-script=$(location libtorc.map)",
        "-Wl,-soname,libtorc.so.0",
        "-Wl,-z,nodelete",
        "-lzmq",
        "-luv",
        "-lprotobuf-c",
        "-lxxhash",
        "-lpthread",
    ],
    linkshared = True,
    visibility = ["//tests:__subpackages__"],
    deps = [":whole"],
)

# "manual", since it compiles everything a second time.
torc_for_workspaces(
    name = "for_workspaces",
    archive = ":static",
    header = "//router:installed_h",
    libraries_of = "//router/libtorc/driver:torc",
    tags = ["manual"],
    visibility = ["//:__pkg__"],
)
