/*
 * tests/released/replay/contents -- prints what kinds of things a replay meets, so that ../make.py can tell whether an
 * archive has what it should. Each line is `WHERE: WHAT`, and lines repeat.
 */
#ifndef TORC_TESTS_RELEASED_REPLAY_CONTENTS_H
#define TORC_TESTS_RELEASED_REPLAY_CONTENTS_H

#include "ring/cluster/map.h"
#include "shard/store/state/kv.h"

/* `log:` the operations of an entry that a shard has applied. */
void contents_print_entry(struct base_bytes bytes);
/* `stored:` the rows that a shard keeps about itself. */
void contents_print_rows(struct store_kv *kv, uint32_t group);
void contents_print_map(const char *where, const struct cluster_map *map);

#endif /* TORC_TESTS_RELEASED_REPLAY_CONTENTS_H */
