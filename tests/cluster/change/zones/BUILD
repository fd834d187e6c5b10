load("//tests/cluster:defs.bzl", "torc_cluster_test", "torc_python_test")

torc_cluster_test(
    name = "cut_test",
    alone = True,  # Bounds the time without a leader.
    tags = ["long"],
    deps = [
        "//tests/cluster/change/repair:support",
        "//tests/cluster/lib:probe",
        "//tests/cluster/lib:workload",
    ],
)

torc_cluster_test(
    name = "dev_test",
    tags = ["long"],
    deps = ["//tests/cluster/change/repair:support"],
)

torc_python_test(
    name = "rehearse_test",
    script = "rehearse.py",
    tags = ["long"],
)
