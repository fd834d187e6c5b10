/*
 * lib/monitor/clients -- counts the latency and the errors that clients get, for `torc-admin status` and the console
 * (docs/understand/health.md#what-clients-get).
 */
#ifndef TORC_LIB_MONITOR_CLIENTS_H
#define TORC_LIB_MONITOR_CLIENTS_H

#include <stdint.h>

#include "lib/monitor/histogram.h"
#include "lib/wire/routers.pb-c.h"

enum {
    MONITOR_CLIENTS_RECENT_MS = 10000,     /* Recent counts span one to two such periods. */
    MONITOR_CLIENTS_REPORT_SIZE_MAX = 448, /* A ClientReport, packed. */
};

/* The values are indexes of ClientCounts.errors. */
enum monitor_error {
    MONITOR_ERROR_TIMEOUT = 0, /* Nothing was done. */
    MONITOR_ERROR_UNKNOWN = 1, /* A write may have been done. */
    MONITOR_ERROR_DISK_FULL = 2,
    MONITOR_ERROR_OTHER = 3, /* Mostly the client's own mistakes, such as WRONGTYPE. */
    MONITOR_ERROR_COUNT
};

/* All zero: empty. */
struct monitor_client_counts {
    uint64_t span_ms;
    uint64_t commands;
    struct monitor_histogram times; /* Only of the commands that have waited for shards. */
    uint64_t errors[MONITOR_ERROR_COUNT];
};

/* Adds all but the span. */
void monitor_client_counts_add(struct monitor_client_counts *sum,
                               const struct monitor_client_counts *more);
/* A counter that has fallen was reset, so all of it counts as new. */
struct monitor_client_counts
monitor_client_counts_since(const struct monitor_client_counts *now,
                            const struct monitor_client_counts *before);
/* The message points into `counts`. */
Torc__Wire__ClientCounts monitor_client_counts_message(struct monitor_client_counts *counts);
/* Takes any message, and NULL. */
struct monitor_client_counts monitor_client_counts_read(const Torc__Wire__ClientCounts *message);

/* The sum of counts that arrive about once per second. All zero: none has arrived. */
struct monitor_clients {
    uint64_t until_ms; /* The time up to which `total` has counted. */
    /* `total` as it was one to two periods ago, and at most one period ago. */
    struct monitor_client_counts total, older, newer;
};

/* `now_ms` must never go back. */
void monitor_clients_add(struct monitor_clients *clients, const struct monitor_client_counts *more,
                         uint64_t now_ms);

struct monitor_clients_message {
    Torc__Wire__ClientReport report;
    Torc__Wire__ClientCounts parts[2];
    struct monitor_client_counts counts[2];
};

/* The result points into `room`. NULL: no counts have arrived. */
Torc__Wire__ClientReport *monitor_clients_report(struct monitor_clients *clients, uint64_t now_ms,
                                                 struct monitor_clients_message *room);

#endif /* TORC_LIB_MONITOR_CLIENTS_H */
