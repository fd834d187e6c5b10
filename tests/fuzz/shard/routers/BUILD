load("//tests:defs.bzl", "torc_fuzz_test")

# A report passes through lib/wire/, shard/node/routers/ and admin/client/.
torc_fuzz_test(
    name = "report_fuzz",
    corpus = glob(["corpus/*"]),
    deps = [
        "//admin/inspect/status",
        "//shard/node/routers",
        "//tests/lib:counting",
    ],
)
