/*
 * admin/client/clients -- adds up the latency and the errors that clients get
 * (docs/run/monitoring.md#what-clients-get).
 */
#ifndef TORC_ADMIN_CLIENT_CLIENTS_H
#define TORC_ADMIN_CLIENT_CLIENTS_H

#include <jansson.h>

#include "admin/cli/text.h"
#include "admin/client/routers.h"
#include "lib/monitor/clients.h"

enum admin_client_kind { ADMIN_CLIENTS_OF_ROUTERS, ADMIN_CLIENTS_OF_LIBTORC, ADMIN_CLIENT_KINDS };

/* A router that serves, or a node to which libtorc programs have reported. */
struct admin_client_source {
    enum admin_client_kind kind;
    uint64_t run; /* Tells sources of one kind apart, and the starts of a process. */
    struct monitor_client_counts total, recent;
};

/* The caller frees the result. */
struct admin_client_source *admin_client_sources(const struct admin_status *status,
                                                 const struct admin_routers *routers,
                                                 size_t *ret_count);

/* Counts of several sources, each of which has a span of its own. All zero: empty. */
struct admin_client_sum {
    struct monitor_client_counts counts; /* With the longest span. */
    double commands_per_s, failures_per_s, other_errors_per_s;
};

void admin_client_sum_add(struct admin_client_sum *sum, const struct monitor_client_counts *more);
/* Returns the errors for which the cluster is to blame. */
uint64_t admin_client_failures(const struct monitor_client_counts *counts);
/* Sets mean_us and p99_us. Both are null if the histogram is empty. */
void admin_client_times_json_add(json_t *object, const struct monitor_histogram *times);

/* Returns the object that ADMIN_CLIENTS_JSON_HELP describes. */
json_t *admin_clients_json(const struct admin_status *status, const struct admin_routers *routers);

/* Returns such as "mean 1.2 ms, p99 9.4 ms; 3 TIMEOUT in the last 15 s". Empty: no client of this
 * kind has sent a command lately. */
struct admin_text admin_clients_text(const struct admin_status *status,
                                     const struct admin_routers *routers,
                                     enum admin_client_kind kind);

#define ADMIN_CLIENTS_JSON_HELP                                                                    \
    "  clients     what clients have got in the last 10 to 20 s: routers and libtorc (each null\n" \
    "              if none reports), and by_router[] (with instance). Each has span_ms,\n"         \
    "              commands_per_s, mean_us, p99_us, and the errors timeout, unknown, disk_full\n"  \
    "              and other\n"

#endif /* TORC_ADMIN_CLIENT_CLIENTS_H */
