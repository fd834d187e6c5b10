/* Reports that say nothing yet, for tests that fill in what they need. */
#ifndef TORC_TESTS_UNIT_ADMIN_BLANK_H
#define TORC_TESTS_UNIT_ADMIN_BLANK_H

#include <stdlib.h>

#include "admin/client/reports.h"
#include "lib/wire/torc.pb-c.h"

#define BLANK_NODE                                                                                 \
    {                                                                                              \
        .version = "0.1.0", .level_min = 1, .level_max = 1, .level = 1, .host = "", .zone = "",    \
        .advertise = "", .trouble = "", .no_time = "", .slow_cause = ""                            \
    }
#define BLANK_ROUTER                                                                               \
    {                                                                                              \
        .id = "", .zone = "", .advertise = "", .listen = "", .tls_listen = "",                     \
        .cluster_address = "", .host = "", .version = ""                                           \
    }
#define BLANK_TABLE                                                                                \
    {                                                                                              \
        .refused_peer = ""                                                                         \
    }

/* Returns `report`. */
static inline struct admin_node_report *blank_node(struct admin_node_report *report)
{
    *report = (struct admin_node_report)BLANK_NODE;
    return report;
}

/* Returns the report that a tool makes of this message. */
static inline struct admin_node_report *decoded(const Torc__Wire__StatusReply *reply)
{
    uint8_t *bytes = malloc(torc__wire__status_reply__get_packed_size(reply) + 1);
    const size_t size = torc__wire__status_reply__pack(reply, bytes);
    struct admin_node_report *report =
        admin_report_decode(base_allocator_system(), base_bytes_of(bytes, size), NULL);
    free(bytes);
    return report;
}

#endif /* TORC_TESTS_UNIT_ADMIN_BLANK_H */
