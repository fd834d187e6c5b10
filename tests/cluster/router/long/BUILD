load("//tests/cluster:defs.bzl", "torc_python_test")

# Transactions that commit in parts.
[
    torc_python_test(
        name = name,
        size = "large" if tags else "medium",
        script = script,
        args = cases,
        tags = tags,
    )
    for name, script, cases, tags in [
        ("commands_test", "commands.py", ["basics"], []),
        ("commands_long_test", "commands.py", ["large", "contended"], ["long"]),
        ("interruptions_test", "interruptions.py", [], ["long"]),
    ]
]
