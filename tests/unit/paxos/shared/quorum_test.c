#include "paxos/shared/quorum.h"

#include <criterion/criterion.h>

#include "paxos/consensus.h"

enum { MASKS = 1 << CONSENSUS_MEMBERS_MAX };

static struct replica_quorum one_set(uint32_t voters)
{
    return (struct replica_quorum){voters, voters};
}

/* The size of a majority for every allowed number of voters. */
Test(replica_quorum, size_is_more_than_half)
{
    static const uint32_t sizes[] = {0, 1, 2, 2, 3, 3, 4, 4, 5, 5};
    for (uint32_t voters = 1; voters <= CONSENSUS_MEMBERS_MAX; voters++)
        cr_assert_eq(replica_quorum_size(voters), sizes[voters], "%u voters", voters);
}

/* Any two majorities of the same voters share a voter. Members that do not vote never count. */
Test(replica_quorum, any_two_quorums_meet)
{
    static const uint32_t voter_masks[] = {0x1, 0x3, 0x7, 0xF, 0x1F, 0x15, 0x1AA};
    for (size_t v = 0; v < sizeof(voter_masks) / sizeof(*voter_masks); v++) {
        uint32_t voters = voter_masks[v];
        for (uint32_t a = 0; a < MASKS; a++) {
            cr_assert_eq(replica_quorum_reached(a, one_set(voters)),
                         replica_quorum_reached(a & voters, one_set(voters)));
            /* The members outside a majority are not a majority. */
            if (replica_quorum_reached(a, one_set(voters)))
                cr_assert_not(replica_quorum_reached(~a, one_set(voters)));
        }
    }
}

/* Every mask of three voters. */
Test(replica_quorum, truth_table_of_three)
{
    static const bool reached[] = {false, false, false, true, false, true, true, true};
    for (uint32_t mask = 0; mask < 8; mask++)
        cr_assert_eq(replica_quorum_reached(mask, one_set(7)), reached[mask], "mask %u", mask);
}

/* Compares replica_quorum_value with a simple search, for all values of five members. */
Test(replica_quorum, value_matches_a_simple_search)
{
    for (uint32_t code = 0; code < 4 * 4 * 4 * 4 * 4; code++) {
        uint64_t values[CONSENSUS_MEMBERS_MAX] = {0};
        for (uint32_t i = 0; i < 5; i++)
            values[i] = code >> (2 * i) & 3;
        for (uint32_t voters = 1; voters < 32; voters++) {
            /* The simple search: the highest value that enough voters have reached. */
            uint64_t expected = 0;
            for (uint64_t value = 0; value < 4; value++) {
                uint32_t at = 0;
                for (uint32_t i = 0; i < 5; i++)
                    at += (voters >> i & 1) != 0 && values[i] >= value;
                if (2 * at > replica_quorum_count(voters))
                    expected = value;
            }
            cr_assert_eq(replica_quorum_value(values, one_set(voters)), expected);
        }
    }
}

Test(replica_quorum, count_is_the_number_of_bits)
{
    cr_assert_eq(replica_quorum_count(0), 0);
    cr_assert_eq(replica_quorum_count(0x15), 3);
    cr_assert_eq(replica_quorum_count(UINT32_MAX), 32);
}

/* Members 0 and 1 stay, member 2 leaves and member 3 joins. */
Test(replica_quorum, a_swap_needs_both_majorities)
{
    const struct replica_quorum swap = {.old_voters = 0x7, .new_voters = 0xB};
    for (uint32_t mask = 0; mask < 16; mask++) {
        bool is_quorum = (mask & 0x3) == 0x3 || ((mask & 0x3) != 0 && (mask & 0xC) == 0xC);
        cr_assert_eq(replica_quorum_reached(mask, swap), is_quorum, "mask %u", mask);
    }
    cr_assert_eq(replica_quorum_value((const uint64_t[]){9, 1, 8, 5}, swap), 5);
    cr_assert_eq(replica_quorum_value((const uint64_t[]){9, 1, 5, 8}, swap), 5);
    cr_assert_eq(replica_quorum_value((const uint64_t[]){9, 7, 0, 0}, swap), 7);
}
