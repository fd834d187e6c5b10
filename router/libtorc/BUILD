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

# That router/torc.h repeats lib/base/status without a difference.
cc_library(
    name = "status",
    srcs = ["status.c"],
    copts = TORC_CORE_COPTS,
    deps = [
        "//lib/base",
        "//router:torc_h",
    ],
)

# Requests, replies and what happens to a call. Pure.
cc_library(
    name = "client",
    srcs = [
        "call.c",
        "client.c",
        "events.c",
        "queue.c",
        "reply.c",
        "reports.c",
        "request.c",
    ],
    hdrs = [
        "call.h",
        "client.h",
        "engine.h",
        "events.h",
        "queue.h",
        "reply.h",
        "reports.h",
        "request.h",
    ],
    copts = TORC_CORE_COPTS,
    visibility = [":users"],
    deps = [
        ":status",
        "//lib/base",
        "//lib/monitor:clients",
        "//router/courier",
        "//router:torc_h",
        "//lib/wire:op",
    ],
)

# Commands, by an embedded router. Pure.
cc_library(
    name = "commands",
    srcs = [
        "commands.c",
        "engine.c",
        "value.c",
    ],
    hdrs = [
        "commands.h",
        "value.h",
    ],
    copts = TORC_CORE_COPTS,
    visibility = [":users"],
    deps = [
        ":client",
        "//lib/base",
        "//lib/wire:replies",
        "//router/courier",
        "//router/dispatch",
        "//router/resp",
        "//router:torc_h",
    ],
)

# All that libtorc links with. torc.pc.in has the same list.
LIBRARIES = [
    "-lzmq",
    "-luv",
    "-lprotobuf-c",
    "-lxxhash",
    "-lm",
    "-lpthread",
]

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
    dep = "//router/libtorc/driver:commands",
    without = "//router/script",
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
    name = "imported",
    alwayslink = True,
    static_library = "libtorc.a",
)

cc_library(
    name = "whole",
    linkopts = LIBRARIES,
    visibility = [":users"],
    deps = [":imported"],
)

# Stays loaded after dlclose: a thread that looks up a host name may outlast torc_close.
cc_binary(
    name = "libtorc.so.0",
    additional_linker_inputs = ["libtorc.map"],
    linkopts = [
        "-Wl,--version-script=$(location libtorc.map)",
        "-Wl,-soname,libtorc.so.0",
        "-Wl,-z,nodelete",
        "-Wl,-z,defs",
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
    libraries = LIBRARIES,
    tags = ["manual"],
    visibility = ["//:__pkg__"],
)
