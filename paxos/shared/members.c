#include "paxos/members.h"

#include <string.h>

#include "lib/base/assert.h"

enum { VERSION = 1, HEAD_SIZE = 10, MEMBER_SIZE = 13 };
enum role { LEARNER = 0, VOTER, JOINING, LEAVING, ROLE_COUNT }; /* The numbers are stored. */

bool consensus_members_valid(const struct consensus_member *list, uint32_t count)
{
    bool has_voter = false;
    for (uint32_t i = 0; i < count && count <= CONSENSUS_MEMBERS_MAX; i++) {
        if (list[i].replica == 0 || list[i].node == 0)
            return false;
        for (uint32_t j = 0; j < i; j++) {
            if (list[j].replica >= list[i].replica || list[j].node == list[i].node)
                return false;
        }
        has_voter |= list[i].voter;
    }
    return has_voter;
}

const struct consensus_member *consensus_members_find(const struct consensus_members *members,
                                                      uint64_t replica)
{
    for (uint32_t i = 0; i < members->count; i++) {
        if (members->list[i].replica == replica)
            return &members->list[i];
    }
    return NULL;
}

/* ---- Steps ---- */

static uint32_t position(const struct consensus_members *members, uint64_t replica)
{
    const struct consensus_member *member = consensus_members_find(members, replica);
    TORC_ASSERT(member != NULL);
    return (uint32_t)(member - members->list);
}

static enum role role_of(const struct consensus_members *members, uint32_t at)
{
    const struct consensus_member *member = &members->list[at];
    if (member->replica == members->swap.joining)
        return JOINING;
    if (member->replica == members->swap.leaving)
        return LEAVING;
    return member->voter ? VOTER : LEARNER;
}

void consensus_members_remove(struct consensus_members *members, uint64_t replica)
{
    uint32_t at = position(members, replica);
    TORC_ASSERT(role_of(members, at) <= VOTER);
    members->count--;
    memmove(&members->list[at], &members->list[at + 1],
            (members->count - at) * sizeof(members->list[0]));
}

void consensus_members_swap_begin(struct consensus_members *members, struct consensus_swap swap)
{
    TORC_ASSERT(!consensus_members_are_joint(members));
    TORC_ASSERT(role_of(members, position(members, swap.joining)) == LEARNER);
    TORC_ASSERT(role_of(members, position(members, swap.leaving)) == VOTER);
    members->list[position(members, swap.joining)].voter = true;
    members->swap = swap;
}

void consensus_members_swap_finish(struct consensus_members *members)
{
    uint64_t leaving = members->swap.leaving;
    members->swap = (struct consensus_swap){0, 0};
    consensus_members_remove(members, leaving);
}

void consensus_members_swap_undo(struct consensus_members *members)
{
    members->list[position(members, members->swap.joining)].voter = false;
    members->swap = (struct consensus_swap){0, 0};
}

static bool are_equal(const struct consensus_members *a, const struct consensus_members *b)
{
    bool equal = a->count == b->count;
    for (uint32_t i = 0; equal && i < a->count; i++)
        equal = a->list[i].replica == b->list[i].replica && a->list[i].node == b->list[i].node &&
                role_of(a, i) == role_of(b, i);
    return equal;
}

static bool is_after(const struct consensus_members *members, struct consensus_members joint,
                     void (*end_swap)(struct consensus_members *))
{
    end_swap(&joint);
    return are_equal(members, &joint);
}

static bool differ_by_one(const struct consensus_members *before,
                          const struct consensus_members *after)
{
    uint32_t changes = 0, kept = 0;
    for (uint32_t i = 0; i < after->count; i++) {
        const struct consensus_member *is = &after->list[i];
        const struct consensus_member *was = consensus_members_find(before, is->replica);
        if (was == NULL ? is->voter : was->node != is->node || (was->voter && !is->voter))
            return false;
        kept += was != NULL;
        changes += was == NULL || was->voter != is->voter;
    }
    return changes + (before->count - kept) <= 1;
}

bool consensus_members_follow(const struct consensus_members *before,
                              const struct consensus_members *after)
{
    if (consensus_members_are_joint(before))
        return are_equal(before, after) ||
               is_after(after, *before, consensus_members_swap_finish) ||
               is_after(after, *before, consensus_members_swap_undo);
    if (consensus_members_are_joint(after)) /* A swap begins where undoing it would end. */
        return is_after(before, *after, consensus_members_swap_undo);
    return differ_by_one(before, after);
}

/* ---- Bytes ---- */

size_t consensus_members_write(const struct consensus_members *members, uint8_t *at)
{
    size_t size = HEAD_SIZE;
    at[0] = VERSION;
    at[1] = (uint8_t)members->count;
    base_put_le64(at + 2, members->order);
    for (uint32_t i = 0; i < members->count; i++, size += MEMBER_SIZE) {
        base_put_le64(at + size, members->list[i].replica);
        base_put_le32(at + size + 8, members->list[i].node);
        at[size + 12] = (uint8_t)role_of(members, i);
    }
    return size;
}

enum torc_status consensus_members_read(struct base_bytes bytes,
                                        struct consensus_members *ret_members)
{
    if (bytes.size < HEAD_SIZE || bytes.data[0] != VERSION ||
        bytes.data[1] > CONSENSUS_MEMBERS_MAX ||
        bytes.size != HEAD_SIZE + (size_t)bytes.data[1] * MEMBER_SIZE)
        return TORC_MALFORMED;
    struct consensus_members members = {.order = base_get_le64(bytes.data + 2),
                                        .count = bytes.data[1]};
    uint32_t counts[ROLE_COUNT] = {0};
    for (size_t i = 0; i < members.count; i++) {
        const uint8_t *at = bytes.data + HEAD_SIZE + i * MEMBER_SIZE;
        uint8_t role = at[12];
        if (role >= ROLE_COUNT)
            return TORC_MALFORMED;
        counts[role]++;
        members.list[i] =
            (struct consensus_member){base_get_le64(at), base_get_le32(at + 8), role != LEARNER};
        if (role == JOINING)
            members.swap.joining = members.list[i].replica;
        if (role == LEAVING)
            members.swap.leaving = members.list[i].replica;
    }
    if (counts[JOINING] > 1 || counts[LEAVING] != counts[JOINING] ||
        !consensus_members_valid(members.list, members.count))
        return TORC_MALFORMED;
    *ret_members = members;
    return TORC_OK;
}
