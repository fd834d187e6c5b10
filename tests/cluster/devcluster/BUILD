load("//tests/cluster:defs.bzl", "torc_cluster_test", "torc_python_test")

torc_cluster_test(
    name = "dev_test",
    deps = [
        "//lib/base:jansson",
        "//tests/lib:scratch",
    ],
)

torc_python_test(
    name = "growing_test",
    size = "large",
    script = "growing.py",
    tags = ["long"],
)

torc_python_test(
    name = "largest_test",
    script = "largest.py",
    tags = ["long"],
)

PAGES = [
    "//:README.md",
    "//docs:packaged",
]

LIBTORC = [
    "//router:torc.h",
    "//router/libtorc:libtorc.so.0",
]

NODE_CLIENT = [
    "//tests/compat/clients:node.sh",
    "//tests/compat/clients:node_packages",
]

[
    torc_python_test(
        name = name,
        size = "large",
        script = script,
        args = [case],
        data = PAGES + data,
        tags = tags,
    )
    for name, script, case, data, tags in [
        ("first_hour_test", "first_hour.py", "readme_then_tour", LIBTORC, []),
        ("tour_first_test", "first_hour.py", "tour_then_readme", [], ["long"]),
        ("advice_test", "first_hour.py", "advice", [], ["long"]),
        ("lost_majority_test", "first_hour.py", "lost_majority", [], ["long"]),
        ("python_program_test", "first_program.py", "python", [], []),
        ("node_program_test", "first_program.py", "node", NODE_CLIENT, ["long"]),
        ("go_program_test", "first_program.py", "go", [], ["long"]),
        ("java_trust_store_test", "first_program.py", "java_trust_store", [], ["long"]),
        ("examples_test", "first_program.py", "examples", [], ["long"]),
    ]
]
