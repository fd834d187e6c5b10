/*
 * tests/lib/history/cycles -- decides whether transactions are strictly serializable, if the order of each
 * key's versions is known. The idea is that of Elle (Kingsbury and Alvaro, 2020).
 *
 * The writer of a version precedes its readers, and both precede all users of later versions. A
 * transaction also precedes those that begin after its end. One serial order explains everything exactly
 * if these dependencies have no cycle.
 */
#ifndef TORC_TESTS_LIB_HISTORY_CYCLES_H
#define TORC_TESTS_LIB_HISTORY_CYCLES_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/alloc.h"

enum { HISTORY_CYCLE_MAX = 16 };

struct history_graph;

struct history_access {
    uint32_t transaction, key;
    uint32_t version; /* The one that it read or made. A version may lack its writer. */
    bool writes;
};

/* Each transaction must precede the next, and the last the first. A longer cycle is cut off. */
struct history_cycle {
    uint32_t transactions[HISTORY_CYCLE_MAX];
    size_t count;
};

struct history_graph *history_graph_new(const struct base_allocator *allocator);
void history_graph_free(struct history_graph *graph);

/* Call these two in the order of real time. Transactions are numbered from 0. A transaction with an
 * unknown outcome never ends. */
uint32_t history_graph_begin(struct history_graph *graph);
void history_graph_end(struct history_graph *graph, uint32_t transaction);

void history_graph_access(struct history_graph *graph, struct history_access access);
/* Adds a dependency of another kind, such as the order of a pipeline. */
void history_graph_order(struct history_graph *graph, uint32_t earlier, uint32_t later);

/* Returns false if there is no cycle. */
bool history_graph_find_cycle(struct history_graph *graph, struct history_cycle *ret_cycle);

#endif /* TORC_TESTS_LIB_HISTORY_CYCLES_H */
