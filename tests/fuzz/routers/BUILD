load("//tests:defs.bzl", "torc_fuzz_test")

# A report passes through wire/, shard/node/routers/ and admin/client/.
torc_fuzz_test(
    name = "report_fuzz",
    corpus = glob(["corpus/*"]),
    deps = [
        "//admin/status",
        "//shard/node/routers",
        "//tests/lib:counting",
    ],
)
