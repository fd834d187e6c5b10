load("//tests/cluster:defs.bzl", "torc_python_test")

# Renders the chart with good and wrong values, and checks that the plain manifests are current.
torc_python_test(
    name = "rendering_test",
    script = "rendering.py",
    data = ["//packaging:files"],
)

# Applies the manifests and the chart to a real API server, and rolls back.
torc_python_test(
    name = "applying_test",
    size = "large",
    script = "applying.py",
    data = [
        "//docs:packaged",
        "//packaging:files",
    ],
    tags = ["long"],
)

# `torc-admin kubernetes` with real nodes, against a mock of the API server.
torc_python_test(
    name = "controller_test",
    size = "large",
    script = "controller.py",
)

# The command and the health check of packaging/compose.yaml, without a container.
torc_python_test(
    name = "compose_test",
    script = "compose.py",
    data = ["//packaging:files"],
    tags = ["long"],
)
