/* Rows of an arriving vnode are known to be new only while all its chunks were seen in order. */
#include <criterion/criterion.h>

#include "shard/machine/memory/arrivals.h"

static const struct move_copy first_copy = {.order = 7, .epoch = 1};
static const struct move_copy later_copy = {.order = 8, .epoch = 1};

Test(arrivals, rows_in_the_order_of_tokens_are_new)
{
    struct shard_arrivals arrivals = {0};
    struct shard_arrival *arrival = shard_arrivals_chunk(&arrivals, 3, &first_copy, 0);
    cr_assert(shard_arrival_is_new(arrival, 10));
    cr_assert(shard_arrival_is_new(arrival, 11));
    arrival = shard_arrivals_chunk(&arrivals, 3, &first_copy, 1);
    cr_assert_not(shard_arrival_is_new(arrival, 11)); /* Perhaps another key with this token. */
    cr_assert_not(shard_arrival_is_new(arrival, 4));  /* A client has written it meanwhile. */
    cr_assert(shard_arrival_is_new(arrival, 12));
}

Test(arrivals, a_peek_changes_nothing)
{
    struct shard_arrivals arrivals = {0};
    cr_assert(shard_arrival_is_new(shard_arrivals_chunk(&arrivals, 3, &first_copy, 0), 10));
    struct shard_arrival peek = shard_arrivals_peek(&arrivals, 3, &first_copy);
    cr_assert_not(shard_arrival_is_new(&peek, 10));
    cr_assert(shard_arrival_is_new(&peek, 11));
    cr_assert(shard_arrival_is_new(shard_arrivals_chunk(&arrivals, 3, &first_copy, 1), 11));
    peek = shard_arrivals_peek(&arrivals, 3, &later_copy);
    cr_assert_not(shard_arrival_is_new(&peek, 12));
    peek = shard_arrivals_peek(&arrivals, 4, &first_copy);
    cr_assert_not(shard_arrival_is_new(&peek, 12));
}

Test(arrivals, nothing_is_known_after_a_gap)
{
    struct shard_arrivals arrivals = {0};
    cr_assert_null(shard_arrivals_chunk(&arrivals, 3, &first_copy, 5)); /* After a restart. */
    cr_assert_not_null(shard_arrivals_chunk(&arrivals, 3, &first_copy, 0));
    cr_assert_null(shard_arrivals_chunk(&arrivals, 3, &first_copy, 2));
    cr_assert_null(shard_arrivals_chunk(&arrivals, 3, &first_copy, 3));
}

Test(arrivals, each_copy_begins_anew)
{
    struct shard_arrivals arrivals = {0};
    cr_assert(shard_arrival_is_new(shard_arrivals_chunk(&arrivals, 3, &first_copy, 0), 10));
    cr_assert_null(shard_arrivals_chunk(&arrivals, 3, &later_copy, 1));
    struct shard_arrival *arrival = shard_arrivals_chunk(&arrivals, 3, &later_copy, 0);
    cr_assert(shard_arrival_is_new(arrival, 10));
}

/* Otherwise the rows of a large vnode would all be looked up, only because small ones overtake it. */
Test(arrivals, copies_that_have_ended_displace_no_other)
{
    struct shard_arrivals arrivals = {0};
    cr_assert_not_null(shard_arrivals_chunk(&arrivals, 0, &first_copy, 0));
    for (uint32_t vnode = 1; vnode <= 2 * SHARD_ARRIVALS_MAX; vnode++) {
        cr_assert_not_null(shard_arrivals_chunk(&arrivals, vnode, &first_copy, 0));
        shard_arrivals_end(&arrivals, vnode);
    }
    cr_assert_not_null(shard_arrivals_chunk(&arrivals, 0, &first_copy, 1));
}

Test(arrivals, a_bounded_number_of_vnodes_is_remembered)
{
    struct shard_arrivals arrivals = {0};
    for (uint32_t vnode = 0; vnode <= SHARD_ARRIVALS_MAX; vnode++)
        cr_assert_not_null(shard_arrivals_chunk(&arrivals, vnode, &first_copy, 0));
    cr_assert_null(shard_arrivals_chunk(&arrivals, 0, &first_copy, 1));
    cr_assert_not_null(shard_arrivals_chunk(&arrivals, 1, &first_copy, 1));
}
