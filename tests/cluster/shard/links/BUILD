load("//tests/cluster:defs.bzl", "torc_python_test")

# A network of 100 Mbit/s. Any election fails these tests, and a stall of a second causes one.
[
    torc_python_test(
        name = name,
        size = "large" if tags else "medium",
        script = "slow.py",
        alone = True,
        args = cases,
        env = env,
        tags = tags,
    )
    for name, cases, env, tags in [
        ("paxos_test", ["paxos_writes"], {}, []),
        ("raft_test", ["raft_writes"], {}, ["long"]),
        ("defaults_test", [], {"TORC_TEST_DEFAULTS": "1"}, ["long"]),
    ]
]

torc_python_test(
    name = "broken_test",
    size = "medium",
    script = "broken.py",
    args = ["broken_links"],
)

# A stall of a second makes a command miss its proxy.
torc_python_test(
    name = "broken_tool_test",
    size = "medium",
    script = "broken.py",
    alone = True,
    args = ["the_tool_uses_a_proxy"],
    tags = ["long"],
)
