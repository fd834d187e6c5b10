"""The kinds of test that the tree has; tests/README.md says what each is for."""

load("@rules_cc//cc:defs.bzl", "cc_binary", "cc_test")
load(":repetitions.bzl", "LONG_REPETITIONS", "REPETITIONS")

# Each of these needs seconds of a processor, and up to minutes with the sanitizers. They get the tag `slow`.
SLOW = [
    "tests/sim/lockstep:costs_test",
    "tests/sim/lockstep:faults_test",
    "tests/cost/traffic:traffic_test",
    "tests/unit/tests/lib/history:check_test",
    "tests/unit/shard/move:mover_speed_test",
    "tests/unit/router:connection/throttle_test",
    "tests/unit/router:transaction/run/pages_ahead_test",
    "tests/unit/router:transaction/run/slices_test",
    "tests/unit/shard:leader/journal_test",
    "tests/unit/shard:leader/remover_test",
    "tests/unit/shard:leader/service_test",
    "tests/unit/shard:machine/machine_random_test",
    "tests/unit/shard:machine/requests/collections_test",
    "tests/unit/shard:machine/requests/work_test",
    "tests/unit/shard:machine/rows/split_rows_test",
    "tests/unit/shard:node/backup/verify_test",
    "tests/unit/shard:node/core/greeting_test",
    "tests/unit/shard:node/groups/move_test",
    "tests/unit/shard:node/groups/three_phase_test",
    "tests/unit/shard:node/health/balance_test",
    "tests/unit/shard:node/lifecycle/births_test",
    "tests/unit/shard:node/lifecycle/removals_test",
    "tests/unit/shard:node/lifecycle/renewal_random_test",
    "tests/unit/shard:node/repair/backlogs_test",
    "tests/unit/shard:node/repair/log_test",
    "tests/unit/shard:node/repair/repair_test",
    "tests/unit/shard:node/walks_test",
    "tests/unit/shard:renewal_planted_test",
    "tests/unit/shard/node/pace:pace_test",
    "tests/unit/shard/store/driver:dead_rows_test",
    "tests/unit/shard/store/driver:rot_test",
    "tests/unit/shard/txn:protocol_test",
    "tests/unit/shard/values:values_test",
]

# The tests of tools get that tag too. Their readers of files have fuzz targets, which run with the sanitizers.
TOOLS = ["admin", "benchmarks"]

# The sanitizer's search for leaks takes longer than most tests. The cores take all memory from an allocator, and that
# of their tests finds leaks itself (tests/lib/counting.h). So only suites with these words in their names get the search.
USERS_OF_MALLOC = ["admin", "base", "driver", "http", "libtorc", "net", "tls"]

def torc_unit_test(name, srcs = None, deps = [], size = "small", tags = [], data = [], args = []):
    """A Criterion suite: tests/unit/MODULE/X_test.c tests MODULE/X.c.

    The cases that repetitions.bzl lists run in a second target, NAME_repetitions, from the same program.
    """
    words = (native.package_name() + "/" + name).split("/")
    uses_malloc = any([word in USERS_OF_MALLOC for word in words])
    label = native.package_name() + ":" + name
    is_slow = label in SLOW or words[2] in TOOLS
    repetitions = "|".join(REPETITIONS.get(label, []))
    args = ["-j1", "--short-filename"] + args
    env = {} if uses_malloc else {"ASAN_OPTIONS": "detect_leaks=0"}
    tags = ["unit"] + tags + (["slow"] if is_slow else []) + ([] if uses_malloc else ["cores"])

    # Without --long, most suites get the sanitizers only after a change. The drivers in lib/ read most bytes from
    # outside, and the suite of a host runs all drivers of its program together.
    if not uses_malloc or (words[2] != "lib" and words[-1] != "host_test"):
        tags.append("if_changed")
    cc_test(
        name = name,
        srcs = srcs or [name + ".c"],
        args = args + (["--filter='*/!(%s)'" % repetitions] if repetitions else []),
        data = data,
        env = env,
        size = size,
        tags = tags,
        visibility = ["//tests/sim/planted:__pkg__"],
        deps = deps + ["//lib/base", "//lib/base:criterion", "//tests/lib:no_git", "//tests/lib:test_body"],
    )
    if repetitions:
        native.sh_test(
            name = name + "_repetitions",
            srcs = [name],
            args = args + ["--filter='*/@(%s)'" % repetitions],
            data = data,
            env = env,
            size = size,
            tags = tags + ["repetitions"] + (["long"] if label in LONG_REPETITIONS else []),
        )

def torc_program_test(name, srcs = None, deps = [], size = "medium", tags = [], data = [], args = [], env = {}, visibility = None):
    """A test with a main() of its own: exit 0 passes. For threads, simulation and harnesses."""
    cc_test(
        name = name,
        visibility = visibility,
        srcs = srcs or [name + ".c"],
        args = args,
        data = data,
        env = env,
        size = size,
        tags = tags,
        deps = deps + ["//lib/base"],
    )

def torc_fuzz_test(name, srcs = None, corpus = [], deps = []):
    """LLVMFuzzerTestOneInput in X_fuzz.c. The ordinary build replays the corpus and seeded mutations
    of it; `bazel build --config=fuzz :NAME_fuzzer` makes the coverage-guided fuzzer."""
    cc_test(
        name = name,
        srcs = srcs or [name + ".c"],
        args = ["$(locations %s)" % f for f in corpus],
        data = corpus,
        size = "small",
        tags = ["fuzz_replay"],
        deps = deps + ["//lib/base", "//tests/fuzz:replay_main"],
    )
    cc_binary(
        name = name + "er",
        srcs = srcs or [name + ".c"],
        tags = ["manual"],
        testonly = True,
        deps = deps + ["//lib/base"],
    )

def torc_purity_test(name, core, parts = [], allowed = "//tests/rules/purity:allowed.txt"):
    """The archives of a pure core and its `parts` refer only to the symbols listed in `allowed` and have no variables."""
    native.filegroup(
        name = name + "_archive",
        testonly = True,
        srcs = [core] + parts,
        output_group = "archive",
    )
    native.sh_test(
        name = name,
        srcs = ["//tests/rules/purity:check.sh"],
        args = ["$(location %s)" % allowed, "$(locations :%s_archive)" % name],
        data = [":%s_archive" % name, allowed],
        size = "small",
        tags = ["purity"],
    )

def torc_planted_bugs_test(name, fuzz, core, bugs, corpus, deps):
    """The replay of X_fuzz.c (`fuzz`: a torc_fuzz_test) finds each bug that is planted in the file
    `core`. `bugs` are sed scripts by name; one that changes nothing fails the build. The changed
    file is linked before the sound one, which is in the archives of `deps`. Each bug costs a program of its own, so
    the test is `long`."""
    binaries = []
    for bug, edit in bugs.items():
        binary = "%s_%s" % (name, bug)
        native.genrule(
            name = binary + "_core",
            testonly = True,
            srcs = [core],
            outs = [binary + "_core.c"],
            cmd = "sed '%s' $< >$@ && ! cmp -s $< $@" % edit,
        )
        cc_binary(
            name = binary,
            testonly = True,
            srcs = [fuzz + ".c", binary + "_core.c"],
            tags = ["manual"],  # Built only for the test, and so only in its configuration.
            deps = deps + ["//lib/base", "//tests/fuzz:replay_main"],
        )
        binaries.append(binary)
    native.sh_test(
        name = name,
        size = "small",
        srcs = ["//tests/fuzz:canary_test.sh"],
        args = ["'$(locations %s)'" % corpus, "$(location :%s)" % fuzz] +
               ["$(location :%s)" % binary for binary in binaries],
        data = [corpus, fuzz] + binaries,
        tags = ["fuzz_replay", "long"],
    )
