load("//tests:defs.bzl", "torc_unit_test")

# tests/cluster/data/objects has the contract of all stores, and the tests that need a server.
[
    torc_unit_test(
        name = name,
        deps = [
            "//admin/data/objects",
            "//admin/data/objects:open",
            "//admin/data/objects:s3",
            "//tests/lib:memory_objects",
            "//tests/lib:scratch",
        ],
    )
    for name in [
        "directory_test",
        "objects_test",
        "open_test",
        "s3_address_test",
        "s3_answer_test",
        "s3_http_test",
        "s3_issuer_test",
        "s3_profile_test",
        "s3_session_test",
        "s3_test",
        "s3_verdict_test",
    ]
]
