load("//tests/cluster:defs.bzl", "torc_python_test")

torc_python_test(
    name = "tenants_test",
    args = ["with_users"],
    script = "tenants.py",
    with_cluster = True,
)
