/*
 * tests/cost/meters -- counts what a router and a node do. No meter reads a clock.
 *
 * Work is the number of basic blocks that the product has run (counted.bzl), plus one for every 16 bytes of
 * memcpy and its like. So it includes loops that the product itself does not count.
 */
#ifndef TORC_TESTS_COST_METERS_H
#define TORC_TESTS_COST_METERS_H

#include <stdint.h>

#include "shard/store/state/kv.h"

enum cost_meter {
    COST_ROUNDS,      /* How often the router has sent requests, and waited for the node. */
    COST_DISK_ROUNDS, /* How often the node has waited for rows. */
    COST_ROWS,        /* Pages and other rows that the node has asked for or written. */
    COST_BYTES,       /* Bytes of messages and of those rows. */
    COST_ROUTER_WORK,
    COST_NODE_WORK,
    COST_METER_COUNT
};

struct cost_counts {
    uint64_t of[COST_METER_COUNT];
    uint64_t message_bytes; /* The bytes between router and node. */
    uint64_t disk_ms;       /* How long the node has waited for rows. */
    uint64_t client_bytes;  /* The bytes of commands and replies. */
};

extern struct cost_counts cost_counts;
extern const char *const cost_meter_names[COST_METER_COUNT];

/* Work counts on this meter from now on. COST_METER_COUNT: on none. */
void cost_work_goes_to(enum cost_meter meter);

/* Names the store whose rows count. The stores below it would count them again. */
void cost_rows_come_from(const struct store_kv *kv);

#endif /* TORC_TESTS_COST_METERS_H */
