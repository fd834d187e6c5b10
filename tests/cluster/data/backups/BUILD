load("//tests/cluster:defs.bzl", "torc_python_test")

# `backup --keep` with its metric and alerts.
torc_python_test(
    name = "keep_test",
    script = "keep.py",
)

# Collections through moves, a rebuild, a backup and restores.
torc_python_test(
    name = "collections_test",
    size = "large",
    script = "kept_collections.py",
    data = ["//tests/released:backups"],
    tags = ["long"],
)

# `restore --missing` beside a running application.
torc_python_test(
    name = "missing_test",
    script = "missing.py",
    data = ["//tests/released:backups"],
    tags = ["long"],
)

# Cuts in a series, over the same connections.
torc_python_test(
    name = "series_test",
    script = "series.py",
    data = ["//benchmarks/cuts:series"],
    tags = ["long"],
)

# The source's limits and stored settings in restores, a switch and a promotion.
torc_python_test(
    name = "settings_test",
    script = "settings.py",
    tags = ["long"],
)
