#include "paxos/members.h"

#include <criterion/criterion.h>
#include <string.h>

/* Each digit of `code` in base 3 says of one replica: out, learner, voter. */
static struct consensus_members members_of(unsigned code, unsigned *ret_voters)
{
    struct consensus_members members = {.order = code};
    *ret_voters = 0;
    for (uint32_t id = 1; code > 0; id++, code /= 3) {
        if (code % 3 > 0)
            members.list[members.count++] = (struct consensus_member){id, id, code % 3 == 2};
        *ret_voters |= (unsigned)(code % 3 == 2) << (id - 1);
    }
    return members;
}

static bool is_majority(unsigned set, unsigned voters)
{
    return 2 * __builtin_popcount(set & voters) > __builtin_popcount(voters);
}

/* Among five replicas, no allowed change has two majorities without a common voter. */
Test(members, majorities_before_and_after_overlap)
{
    unsigned allowed = 0, splits = 0, old, new;
    for (unsigned pair = 0; pair < 243 * 243; pair++) {
        struct consensus_members before = members_of(pair / 243, &old),
                                 after = members_of(pair % 243, &new);
        if (!consensus_members_follow(&before, &after))
            continue;
        allowed++;
        for (unsigned set = 0; set < 32; set++)
            splits += is_majority(set, old) && is_majority(~set, new);
    }
    cr_assert_eq(splits, 0);
    cr_assert_eq(allowed, 243 + 5 * 81 * 4); /* No change, or one of four steps for one replica. */
}

/* Bytes with a flipped bit are refused, or are the one encoding of valid members. */
Test(members, only_valid_bytes_decode)
{
    unsigned voters;
    struct consensus_members members = members_of(70, &voters), read;
    uint8_t bytes[CONSENSUS_MEMBERS_SIZE_MAX], again[CONSENSUS_MEMBERS_SIZE_MAX];
    size_t size = consensus_members_write(&members, bytes);
    for (size_t cut = 0; cut <= size; cut++)
        cr_assert_eq(consensus_members_read(base_bytes_of(bytes, cut), &read) == TORC_OK,
                     cut == size);
    for (size_t bit = 0; bit < 8 * size; bit++) {
        consensus_members_write(&members, bytes);
        bytes[bit / 8] ^= (uint8_t)(1 << bit % 8);
        if (consensus_members_read(base_bytes_of(bytes, size), &read) == TORC_OK)
            cr_assert(consensus_members_write(&read, again) == size &&
                      memcmp(bytes, again, size) == 0);
    }
}
