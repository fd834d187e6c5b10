load("//tests/cluster:defs.bzl", "torc_python_test")

# The messages and round trips of a GET. tests/cost/traffic counts both on a virtual clock.
[
    torc_python_test(
        name = name,
        script = "round_trips.py",
        args = cases,
        tags = tags,
    )
    for name, cases, tags in [
        ("voters_test", ["reads_outlive_a_voter"], []),
        ("figures_test", ["many_shards", "far_paxos", "far_raft"], ["exclusive", "long"]),
    ]
]
