/*
 * benchmarks/layout/layout -- two ways to store one collection: torc's trees, and a row for each element.
 */
#ifndef TORC_BENCHMARKS_LAYOUT_LAYOUT_H
#define TORC_BENCHMARKS_LAYOUT_LAYOUT_H

#include "benchmarks/layout/state.h"
#include "benchmarks/load/data.h"
#include "lib/collection/commands/command.h"

enum { LAYOUT_VALUE_SIZE = 64 };

/* A command uses the parts that it needs. */
struct layout_element {
    uint8_t name[DATA_KEY_SIZE], value[LAYOUT_VALUE_SIZE];
    uint32_t score;
};

/* Both run HSET, ZADD, ZRANK, LPUSH or RPOP. They return the reply, or the size of a popped value. A member
 * of a sorted set must keep its score. */
uint64_t layout_rows_run(struct state *state, enum collection_command_id command,
                         const struct layout_element *element);
uint64_t layout_trees_run(struct collection *collection, enum collection_command_id command,
                          const struct layout_element *element);

/* A node does these two around each command. Closing puts the changes into the state's batch. */
void layout_trees_open(struct state *state, uint32_t page_size, struct collection *collection);
void layout_trees_close(struct state *state, struct collection *collection);

#endif /* TORC_BENCHMARKS_LAYOUT_LAYOUT_H */
