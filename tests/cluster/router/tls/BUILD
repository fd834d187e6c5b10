load("//tests/cluster:defs.bzl", "torc_python_test")

torc_python_test(
    name = "tls_test",
    script = "tls.py",
)

[
    torc_python_test(
        name = name,
        script = "dev_secure.py",
        args = args,
        tags = tags,
    )
    for name, args, tags in [
        ("dev_secure_test", [], []),
        ("dev_secure_nodes_test", ["nodes"], ["long"]),
    ]
]
