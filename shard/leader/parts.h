/*
 * shard/leader/parts -- splits a request over several groups into one part for each group, and
 * merges the groups' answers into one. Stateless.
 *
 * In all functions, `groups` has the group of each operation of the request.
 */
#ifndef TORC_SHARD_LEADER_PARTS_H
#define TORC_SHARD_LEADER_PARTS_H

#include <stddef.h>
#include <stdint.h>

#include "shard/txn/coordinator.h"
#include "lib/wire/op.h"

enum { SHARD_PARTS_MAX = WIRE_GROUPS_MAX };

/* Returns the most bytes that the parts of a request have together. */
size_t shard_parts_size_max(const struct wire_request *request);
/* Writes the parts to `at`, which has room for shard_parts_size_max, and lists them in ascending
 * order of groups. Returns their number. 0: there would be more than SHARD_PARTS_MAX. */
uint32_t shard_parts_write(const struct wire_request *request, const uint32_t *groups, uint8_t *at,
                           struct txn_part ret_parts[SHARD_PARTS_MAX]);
/* Returns the index in the request of operation `index` of a group's part. */
uint64_t shard_parts_op_index(const struct wire_request *request, const uint32_t *groups,
                              uint32_t group, uint64_t index);

struct shard_part_answer {
    uint32_t group;
    struct wire_answer answer;
    size_t cursor; /* Position of the next result that is not merged. 0 at first. */
    bool is_open;  /* The group has not answered, so SHARD_TXN_OWN_RESULT stands for its results. */
};

size_t shard_parts_merged_size_max(const struct shard_part_answer *answers, uint32_t count);
/* Writes one answer with the results of all parts, in the order of the request's operations. `at` has
 * room for shard_parts_merged_size_max. Returns the size. 0: a group has sent too few results. */
size_t shard_parts_merge(const struct wire_request *request, const uint32_t *groups,
                         struct shard_part_answer *answers, uint32_t count, uint8_t *at);

#endif /* TORC_SHARD_LEADER_PARTS_H */
