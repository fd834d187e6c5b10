/*
 * router/connection/counters -- the counters of a router's connections and commands (lib/base/counters.h),
 * in the order of INFO. CONFIG RESETSTAT sets them to 0.
 *
 * A new counter needs no row here: BASE_COUNTER(router_stats, ...) in the file that counts adds it at
 * the end, where the section Torc of INFO shows it.
 */
#ifndef TORC_ROUTER_CONNECTION_COUNTERS_H
#define TORC_ROUTER_CONNECTION_COUNTERS_H

#include "lib/base/counters.h"
#include "router/connection/router_stats.inc"

/* clang-format off */
#define ROUTER_STATS(X)                                                                            \
    X(connections, "total_connections_received", TOTAL, "connections",                             \
      "Connections of clients that were accepted.")                                                \
    X(commands, "total_commands_processed", TOTAL, "commands", "Commands of clients.")             \
    X(bytes_in, "total_net_input_bytes", TOTAL, "bytes", "Read from clients.")                     \
    X(bytes_out, "total_net_output_bytes", TOTAL, "bytes", "Written to clients.")                  \
    X(connections_refused, "rejected_connections", TOTAL, "connections",                           \
      "Refused because of clients_max, the memory for TLS, or the limit on open files.")           \
    X(connections_killed, "clients_closed_for_output", TOTAL, "connections",                       \
      "Closed because the client left too many replies unread.")                                   \
    X(connections_evicted, "evicted_clients", TOTAL, "connections",                                \
      "Closed because of clients_size_max.")                                                       \
    X(connections_http, "clients_closed_for_http", TOTAL, "connections",                           \
      "Closed because the client spoke HTTP.")                                                     \
    X(hits, "keyspace_hits", TOTAL, "keys", "Keys that reads through this router have found.")     \
    X(misses, "keyspace_misses", TOTAL, "keys", "Keys that they have not found.")                  \
    X(expired, "expired_keys", TOTAL, "keys",                                                      \
      "Keys that have expired in the whole cluster, as of the last INFO that counted keys.")       \
    X(expired_fields, "expired_subkeys", TOTAL, "fields", "The same for the fields of hashes.")    \
    X(errors, "total_error_replies", TOTAL, "replies", "Replies that were errors.")                \
    X(calls, "key_commands", TOTAL, "commands",                                                    \
      "Commands that waited for shards, and have ended.")                                          \
    X(call_us_max, "key_command_us_max", GAUGE, "microseconds",                                              \
      "The longest time that one of the key_commands took.")                                       \
    X(transactions, "transactions", TOTAL, "transactions",                                         \
      "Commands that ran as transactions, such as EXEC and EVAL.")                                 \
    X(batches, "transaction_batches", TOTAL, "batches",                                            \
      "Batches of transactions that ran together.")                                                \
    X(conflicts, "transaction_conflicts", TOTAL, "times",                                          \
      "How often a batch ran again because a key that it had read was changed.")                   \
    X(reservations, "transaction_reservations", TOTAL, "requests",                                    \
      "Requests that reserve the keys of a batch, so that it meets no further conflict.")                \
    ROUTER_STATS_FROM_FILES(X)
/* clang-format on */

struct router_stats {
    ROUTER_STATS(BASE_COUNTER_FIELD)
};

#endif /* TORC_ROUTER_CONNECTION_COUNTERS_H */
