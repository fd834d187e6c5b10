load("@rules_cc//cc:defs.bzl", "cc_binary", "cc_library")
load(":counted.bzl", "counted_binary")

# The functions that meters.c and planted.c wrap (tests/sim/planted/wrap.h).
WRAPPED = [
    "base_glob_prefix",
    "collection_element_find",
    "collection_tree_remove",
    "collection_tree_want",
    "memcmp",
    "memcpy",
    "memmove",
    "memset",
    "router_ready",
    "router_statement_append",
    "router_workspace_want_head",
    "store_iterator_next",
    "store_kv_get",
    "store_kv_try_get",
    "store_kv_write",
]

# Fails if a command has no row.
genrule(
    name = "complete",
    testonly = True,
    srcs = [
        "rows.def",
        "//router/command:commands.def",
    ],
    outs = ["complete.h"],
    cmd = "$(location complete.sh) $(location //router/command:commands.def) $(location rows.def) >$@",
    tools = ["complete.sh"],
)

# Built as it is, this program counts no basic blocks, and refuses to run. Use :cost.
cc_binary(
    name = "uncounted",
    testonly = True,
    srcs = glob([
        "*.c",
        "*.h",
    ]) + [":complete"],
    copts = ["-fno-sanitize-coverage=trace-pc"],
    linkopts = ["-Wl,--wrap=" + name for name in WRAPPED],
    deps = [
        ":tables",
        "//lib/base",
        "//lib/collection",
        "//router",
        "//router/command",
        "//router/connection",
        "//router/dispatch",
        "//router/resp",
        "//router/transaction",
        "//shard/node",
        "//shard/store/state:cache",
        "//shard/store/state:kv",
        "//shard/store/state:kv_int",
        "//tests/lib:long",
        "//tests/sim/planted:wrap",
        "//tests/lib/presets:measured",
        "//tests/sim/store:sim_kv",
    ],
)

cc_library(
    name = "tables",
    testonly = True,
    textual_hdrs = glob(["*.def"]),
)

counted_binary(
    name = "cost",
    testonly = True,
    binary = ":uncounted",
    tags = ["manual"],
)

# These are long because their program needs a second build of the cores.
[
    sh_test(
        name = name,
        size = "large",
        srcs = [":cost"],
        args = args,
        tags = [
            "harness",
            "long",
        ],
    )
    for name, args in [
        ("cost_test", ["--no-data"]),
        ("data_test", ["--data"]),
        ("fairness_test", ["--fairness"]),
        ("planted_test", ["--planted"]),
    ]
]
