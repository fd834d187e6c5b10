load("//tests/cluster:defs.bzl", "torc_python_test")

torc_python_test(
    name = "old_cluster_test",
    script = "old_cluster.py",
    data = [
        "//tests/cluster/shard/holes:lose_keys",
        "//tests/released:5a2d8db.tar.xz",
        "//tests/released:7624546.tar.xz",
        "//tests/released:c16b9f9.tar.xz",
    ],
    tags = ["long"],
)
