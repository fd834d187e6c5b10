load("@rules_cc//cc:defs.bzl", "cc_library")
load("//tests/cluster:defs.bzl", "torc_cluster_test", "torc_python_test")

# A cluster that is made by hand, with `format` and `init`, as on several machines.
cc_library(
    name = "operator",
    testonly = True,
    srcs = ["operator.c"],
    hdrs = ["operator.h"],
    deps = [
        "//lib/base",
        "//tests/cluster/lib:cluster",
        "//tests/lib:scratch",
    ],
)

torc_cluster_test(
    name = "init_test",
    deps = [":operator"],
)

torc_cluster_test(
    name = "limits_test",
    deps = [":operator"],
)

torc_cluster_test(
    name = "lost_node_test",
    deps = [":operator"],
)

torc_cluster_test(
    name = "protocols_test",
    tags = ["long"],  # renew_test makes a cluster anew with other shards.
    deps = [":operator"],
)

torc_cluster_test(
    name = "renew_test",
    tags = ["long"],
    deps = [
        ":operator",
        "//admin/client",
        "//admin/install/init",
        "//lib/wire:proto",
        "//tests/lib:long",
    ],
)

torc_cluster_test(
    name = "two_clusters_test",
    tags = ["long"],  # lost_node_test also makes a second cluster.
    deps = [":operator"],
)

# Nodes that are formatted without numbers.
[
    torc_python_test(
        name = name,
        script = "no_numbers.py",
        args = cases,
        tags = tags,
    )
    for name, cases, tags in [
        ("no_numbers_test", ["a_new_node_waits", "machines_join"], []),
        ("busy_disk_test", ["init_outlasts_busy_disks"], ["long"]),
        ("profile_test", ["init_is_killed_at_each_step"], ["long"]),
        ("no_numbers_wiped_test", ["a_wiped_node_founds_no_cluster", "clones_are_refused"], ["long"]),
        ("no_numbers_renew_test", ["an_empty_cluster_is_made_anew", "an_unsent_map_is_given_up"], ["long"]),
        ("long_addresses_test", ["long_names_work_everywhere"], ["long"]),
    ]
]
