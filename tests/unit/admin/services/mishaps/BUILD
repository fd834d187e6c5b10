load("@rules_cc//cc:defs.bzl", "cc_test")

# The functions that planted.c wraps. Wrapping needs a static link.
WRAPPED = [
    "admin_history_lineage",
    "admin_history_object_matches",
    "admin_history_retention_settle",
    "admin_loader_promotion",
    "admin_parts_make",
    "admin_scrubber_run",
    "recorder_damage_harms",
    "recorder_damage_take",
    "recorder_times_unix_ms",
]

# A planted bug is searched for over several days. Without --long, one of the history and one of the standby are.
FIRST_CASES = "the_claims_of_the_status_hold|numbers_of_a_lost_archive_mislead_nobody|NO_NEW_IMAGES|ALWAYS_PROMOTABLE"

cc_test(
    name = "day_test",
    size = "medium",
    srcs = glob([
        "*.c",
        "*.h",
    ]),
    args = [
        "-j1",
        "--filter='*/@(%s)'" % FIRST_CASES,
    ],
    linkopts = ["-Wl,--wrap=" + name for name in WRAPPED],
    linkstatic = True,
    tags = ["harness"],
    deps = [
        "//admin/client/recovery:run",
        "//admin/cli",
        "//admin/data/backup",
        "//admin/data/backup:archive",
        "//admin/data/history/check",
        "//admin/data/history/commands",
        "//admin/data/history/prune",
        "//admin/data/points",
        "//admin/inspect/status",
        "//admin/services/record:core",
        "//lib/base",
        "//lib/collection",
        "//tests/lib:no_git",
        "//tests/lib:scratch",
        "//tests/sim/planted:wrap",
        "//tests/unit/admin:blank",
        "//tests/unit/admin/services/record:rig",
        "//tests/unit/admin/services/standby:world",
        "//tests/unit/lib/collection:on_machine",
    ],
)

sh_test(
    name = "planted_long_test",
    size = "medium",
    srcs = [":day_test"],
    args = [
        "-j1",
        "--filter='*/!(%s)'" % FIRST_CASES,
    ],
    tags = [
        "harness",
        "long",
    ],
)

sh_test(
    name = "many_days_test",
    size = "large",
    srcs = [":day_test"],
    args = ["--filter='mishaps/*'"],
    env = {"TORC_SEEDS": "1 500"},
    tags = [
        "harness",
        "long",
    ],
)
