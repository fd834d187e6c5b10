load("@rules_cc//cc:defs.bzl", "cc_library")
load("//:torc.bzl", "TORC_CORE_COPTS")

# The table of commands, and what carries them out. Pure.
#
# Connections do not know it: they have a pointer to its dispatcher.
cc_library(
    name = "command",
    srcs = glob([
        "*.c",
        "all_keys/*.c",
        "computed/*.c",
        "key/*.c",
        "local/*.c",
        "transaction/*.c",
    ]),
    hdrs = [
        "all_keys/cursor.h",
        "all_keys/key_count.h",
        "all_keys/walk.h",
        "command.h",
        "command_int.h",
        "computed/bitfield.h",
        "computed/bitop.h",
        "computed/computation.h",
        "computed/lcs.h",
        "dispatch.h",
        "glob.h",
        "handlers.h",
        "key/crc64.h",
        "key/dump.h",
        "key/empty_key.h",
        "key/lzf.h",
        "key/plan.h",
        "key/reply.h",
        "local/latency.h",
        "local/local.h",
        "local/pubsub.h",
        "local/slowlog.h",
        "transaction/statements.h",
        "transaction/transaction_int.h",
        "transaction/workspace.h",
    ],
    copts = TORC_CORE_COPTS,
    textual_hdrs = ["commands.def"],
    visibility = [
        "//router:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//base",
        "//ring",
        "//router/connection",
        "//router/courier",
        "//router/resp",
        "//router/script",
        "//value",
        "//wire:op",
    ],
)

# Searched for counters.
filegroup(
    name = "sources",
    srcs = glob(["**/*.c"]),
    visibility = ["//router/connection:__pkg__"],
)
