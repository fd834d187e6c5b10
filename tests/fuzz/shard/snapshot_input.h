/*
 * tests/fuzz/shard/snapshot_input -- makes members and offers from a fuzz input. Most are valid, or
 * nearly so.
 */
#ifndef TORC_TESTS_FUZZ_SHARD_SNAPSHOT_INPUT_H
#define TORC_TESTS_FUZZ_SHARD_SNAPSHOT_INPUT_H

#include "shard/snapshot/start.h"
#include "tests/fuzz/input.h"

enum { OFFER_SIZE_MAX = SHARD_STATE_SIZE + CONSENSUS_MEMBERS_SIZE_MAX };

/* Now and then overwrites one of the bytes, or cuts off their end. Returns the new size. */
static inline size_t take_damage(struct input *input, uint8_t *bytes, size_t size)
{
    uint8_t how = take(input) % 16;
    if (how > 1 || size == 0)
        return size;
    size_t at = take(input) % size;
    bytes[at] = take(input);
    return how == 0 ? size : at;
}

/* Writes the members with up to three changes, and returns their size. */
static inline size_t take_members(struct input *input, struct consensus_members members,
                                  uint8_t at[CONSENSUS_MEMBERS_SIZE_MAX])
{
    for (uint8_t changes = take(input) % 4; changes > 0; changes--) {
        uint8_t how = take(input);
        struct consensus_member *member = &members.list[take(input) % 3];
        if (how % 4 == 0) {
            member->voter = !member->voter;
        } else if (how % 4 == 1) {
            member->replica = take_near(input, member->replica + how / 4);
            member->node = (uint32_t)take_near(input, member->node);
        } else {
            uint32_t count = how / 4u % (CONSENSUS_MEMBERS_MAX + 1);
            for (uint32_t i = members.count; i < count; i++)
                members.list[i] = (struct consensus_member){100u + how + i, i + 1, how % 4 == 2};
            members.count = count;
        }
    }
    members.order = take_near(input, members.order);
    return take_damage(input, at, consensus_members_write(&members, at));
}

/* Writes the bytes of an OFFER near `start`, for the same slot, and returns their size. */
static inline size_t take_offer(struct input *input, struct snapshot_start start,
                                uint8_t at[OFFER_SIZE_MAX])
{
    start.state.barrier.round = take_near(input, start.state.barrier.round);
    start.state.barrier.node = (uint32_t)take_near(input, start.state.barrier.node);
    start.state.clock = take_near(input, start.state.clock);
    shard_state_write(at, &start.state);
    size_t size = SHARD_STATE_SIZE + take_members(input, start.members, at + SHARD_STATE_SIZE);
    return take_damage(input, at, size);
}

#endif /* TORC_TESTS_FUZZ_SHARD_SNAPSHOT_INPUT_H */
