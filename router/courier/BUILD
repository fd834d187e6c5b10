load("@rules_cc//cc:defs.bzl", "cc_library")
load("//:torc.bzl", "TORC_CORE_COPTS")
load("//lib/base:counters.bzl", "torc_counters_from_files")

torc_counters_from_files(
    srcs = glob(["*.c"]),
    tag = "router_courier_counters",
)

# Requests to the leaders of groups, and their answers: knows nothing of Redis. Pure.
cc_library(
    name = "courier",
    srcs = glob(["*.c"]) + [
        "claims.h",
        "courier_int.h",
        "outbox.h",
        "overdue.h",
        "relay_int.h",
        "state.h",
        "voters.h",
        "waits.h",
        "withdraw.h",
    ],
    hdrs = [
        "courier.h",
        "covered.h",
        "health.h",
        "lane.h",
        "map.h",
        "cluster_choice.h",
        "notifications.h",
        "quotas.h",
        "relay.h",
        "roster.h",
        "seed_answers.h",
        "settled.h",
        "sweep.h",
        "users.h",
        "window.h",
    ],
    copts = TORC_CORE_COPTS,
    textual_hdrs = ["router_courier_counters.inc"],
    visibility = [
        "//benchmarks:__subpackages__",
        "//router:__subpackages__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//lib/access",
        "//lib/base",
        "//lib/value",
        "//lib/wire:body",
        "//lib/wire:envelope",
        "//lib/wire:op",
        "//lib/wire:proto",
        "//lib/wire:publisher",
        "//lib/wire:relay",
        "//lib/wire:routers",
        "//lib/wire:topics",
        "//ring",
        "//ring/cluster:map",
        "//router/settings",
    ],
)
