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

/* Lists all members among five replicas, with and without a swap. Returns their number. */
static size_t list_all(struct consensus_members *all)
{
    size_t count = 0;
    for (unsigned code = 0, voters; code < 243; code++) {
        all[count++] = members_of(code, &voters);
        for (unsigned pair = 0; pair < 25; pair++) {
            unsigned joining = pair / 5, leaving = pair % 5;
            if (joining == leaving || (voters >> joining & voters >> leaving & 1) == 0)
                continue;
            all[count] = members_of(code, &voters);
            all[count++].swap = (struct consensus_swap){joining + 1, leaving + 1};
        }
    }
    return count;
}

/* Bit i of `set` stands for replica i + 1. */
static bool is_quorum(const struct consensus_members *members, unsigned set)
{
    uint32_t present = 0;
    for (uint32_t i = 0; i < members->count; i++)
        present |= (set >> (members->list[i].replica - 1) & 1) << i;
    return consensus_members_have_quorum(members, present);
}

static unsigned voters_of(const struct consensus_members *members)
{
    unsigned voters = 0;
    for (uint32_t i = 0; i < members->count; i++)
        voters |= (unsigned)members->list[i].voter << (members->list[i].replica - 1);
    return voters;
}

enum { ALL_MAX = 1024 };

/* A swap has one way in and two ways out, and no step has two quorums without a common voter. The same holds for a
 * majority of all voters together, which is what a router counts for a claim. */
Test(members, quorums_around_a_swap_overlap)
{
    static struct consensus_members all[ALL_MAX];
    size_t count = list_all(all), joint = 0, steps = 0, splits = 0;
    for (const struct consensus_members *a = all; a < all + count; a++) {
        joint += consensus_members_are_joint(a);
        for (const struct consensus_members *b = all; b < all + count; b++) {
            if ((!consensus_members_are_joint(a) && !consensus_members_are_joint(b)) ||
                !consensus_members_follow(a, b))
                continue;
            steps++;
            for (unsigned set = 0; set < 32; set++) {
                splits +=
                    (is_quorum(a, set) || is_majority(set, voters_of(a))) && is_quorum(b, ~set);
                splits += is_majority(set, voters_of(b)) && is_quorum(a, ~set);
            }
        }
    }
    cr_assert_eq(splits, 0);
    cr_assert_eq(joint, 20 * 27);
    cr_assert_eq(steps, 4 * joint); /* Begin, no change, finish and undo. */
}

/* The survivors are a quorum during a swap exactly if they are one before it and after it. */
Test(members, a_swap_survives_what_both_sets_survive)
{
    static struct consensus_members all[ALL_MAX];
    size_t count = list_all(all), wrong = 0;
    for (const struct consensus_members *joint = all; joint < all + count; joint++) {
        if (!consensus_members_are_joint(joint))
            continue;
        struct consensus_members before = *joint, after = *joint;
        consensus_members_swap_undo(&before);
        consensus_members_swap_finish(&after);
        for (unsigned set = 0; set < 32; set++)
            wrong += is_quorum(joint, set) !=
                     (is_majority(set, voters_of(&before)) && is_majority(set, voters_of(&after)));
    }
    cr_assert_eq(wrong, 0);
}

static void assert_one_encoding(const struct consensus_members members)
{
    struct consensus_members read;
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

/* Bytes with a flipped bit are refused, or are the one encoding of valid members. */
Test(members, only_valid_bytes_decode)
{
    unsigned voters;
    struct consensus_members members = members_of(70, &voters);
    assert_one_encoding(members);
    members.swap = (struct consensus_swap){.joining = 2, .leaving = 4};
    assert_one_encoding(members);
}
