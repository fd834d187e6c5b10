/*
 * admin/cli/limit_options -- the options of `init` and `limits` that set the largest key, value and
 * request.
 */
#ifndef TORC_ADMIN_CLI_LIMIT_OPTIONS_H
#define TORC_ADMIN_CLI_LIMIT_OPTIONS_H

#include "admin/cli/options.h"
#include "ring/cluster/settings.h"

struct admin_limit_options { /* In bytes. 0: the option was not given. */
    uint64_t key, value, request;
};

/* clang-format off */
#define ADMIN_LIMIT_OPTIONS(given)                                                                 \
    {"--key-size-max", ADMIN_OPTION_SIZE, "SIZE", "the longest key, up to 32KiB (at first 4KiB)",  \
     &(given).key, CLUSTER_KEY_LIMIT_MIN, CLUSTER_KEY_LIMIT_MAX},                                  \
    {"--value-size-max", ADMIN_OPTION_SIZE, "SIZE",                                                \
     "the largest value, up to 14MiB (at first 8MiB)",                                             \
     &(given).value, CLUSTER_VALUE_LIMIT_MIN, CLUSTER_VALUE_LIMIT_MAX},                            \
    {"--request-size-max", ADMIN_OPTION_SIZE, "SIZE",                                              \
     "the largest request, up to 15MiB (at first 9MiB); rises to 1MiB above the largest value",    \
     &(given).request, CLUSTER_VALUE_LIMIT_MIN + CLUSTER_REQUEST_ROOM, CLUSTER_REQUEST_LIMIT_MAX}
/* clang-format on */

/* The limits that `init` sets without options. */
extern const struct wire_limits admin_limits_preset;

/* Changes the limits as the options say. Returns 0, or 2 after it has printed what is wrong. */
int admin_limit_options_apply(const struct admin_limit_options *given, struct wire_limits *limits);

#endif /* TORC_ADMIN_CLI_LIMIT_OPTIONS_H */
