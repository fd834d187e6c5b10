load("//tests/cluster:defs.bzl", "torc_python_test")

filegroup(
    name = "applications",
    srcs = glob(["*_jobs.*"]) + [
        ".npmrc",
        "journal.py",
        "package.json",
        "package-lock.json",
        "queues.py",
        "//tests/compat/clients:node.sh",
    ],
    visibility = ["//tests/cluster/data/moving_in:__pkg__"],
)

# Job queues of whole applications, while nodes are killed; tests/compat/clients/README.md has the results.
[
    torc_python_test(
        name = name + "_test",
        size = "enormous",
        script = "queues.py",
        args = args,
        data = [":applications"],
        tags = [
            "exclusive",
            "long",
        ],
    )
    for name, args in {
        "bullmq": ["bullmq"],
        "bullmq_bulk": ["bullmq --bulk"],
        "celery": ["celery"],
        "laravel": ["laravel"],
        "laravel_bulk": ["laravel --bulk"],
        "rq": ["rq"],
        "sidekiq": ["sidekiq"],
    }.items()
]
