#include "paxos/members.h"

enum { VERSION = 1, HEAD_SIZE = 10, MEMBER_SIZE = 13 };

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

bool consensus_members_follow(const struct consensus_members *before,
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

size_t consensus_members_write(const struct consensus_members *members, uint8_t *at)
{
    size_t size = HEAD_SIZE;
    at[0] = VERSION;
    at[1] = (uint8_t)members->count;
    base_put_le64(at + 2, members->order);
    for (uint32_t i = 0; i < members->count; i++, size += MEMBER_SIZE) {
        base_put_le64(at + size, members->list[i].replica);
        base_put_le32(at + size + 8, members->list[i].node);
        at[size + 12] = members->list[i].voter;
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
    for (size_t i = 0; i < members.count; i++) {
        const uint8_t *at = bytes.data + HEAD_SIZE + i * MEMBER_SIZE;
        if (at[12] > 1)
            return TORC_MALFORMED;
        members.list[i] =
            (struct consensus_member){base_get_le64(at), base_get_le32(at + 8), at[12] == 1};
    }
    if (!consensus_members_valid(members.list, members.count))
        return TORC_MALFORMED;
    *ret_members = members;
    return TORC_OK;
}
