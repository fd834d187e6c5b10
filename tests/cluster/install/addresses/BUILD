load("//tests/cluster:defs.bzl", "torc_python_test")

# Which families of IP the ports serve, on new machines and on old ones.
torc_python_test(
    name = "families_test",
    script = "families.py",
    data = [
        "//admin:torc-setup",
        "//tests/cluster/lib/preload",
    ],
)

# Every command and setting with every spelling of an address, on a cluster that has only IPv6.
torc_python_test(
    name = "spellings_test",
    script = "spellings.py",
    data = [
        "//admin:torc-setup",
        "//router/libtorc/examples:put_get",
    ],
    tags = ["long"],
)
