#include "shard/node/core/lineage.h"

#include <criterion/criterion.h>

static struct base_builder lineage;

static void set_up(void)
{
    lineage = base_builder_empty(base_allocator_system());
}

static void tear_down(void)
{
    base_builder_fini(&lineage);
}

TestSuite(lineage, .init = set_up, .fini = tear_down);

static uint64_t writer(uint64_t batch)
{
    return shard_lineage_writer(base_builder_bytes(&lineage), batch);
}

Test(lineage, a_start_wrote_the_batches_up_to_the_next_start)
{
    cr_assert_eq(writer(1), 0);
    shard_lineage_extend(&lineage, 10, 'a');
    shard_lineage_extend(&lineage, 20, 'b');
    cr_assert(writer(0) == 0 && writer(10) == 0);
    cr_assert(writer(11) == 'a' && writer(20) == 'a');
    cr_assert(writer(21) == 'b' && writer(UINT64_MAX) == 'b');
}

/* A start may have written nothing, or the disk may have lost its batches. */
Test(lineage, starts_without_a_batch_in_the_log_are_removed)
{
    shard_lineage_extend(&lineage, 10, 'a');
    shard_lineage_extend(&lineage, 20, 'b');
    size_t size = lineage.size;
    shard_lineage_extend(&lineage, 20, 'c');
    cr_assert(lineage.size == size && writer(21) == 'c');
    shard_lineage_extend(&lineage, 15, 'd');
    cr_assert(lineage.size == size && writer(15) == 'a' && writer(16) == 'd' && writer(21) == 'd');
}

Test(lineage, a_full_lineage_forgets_its_oldest_start)
{
    for (uint64_t id = 1; id <= SHARD_LINEAGE_STARTS_MAX; id++)
        shard_lineage_extend(&lineage, id - 1, id);
    size_t size = lineage.size;
    cr_assert_eq(writer(1), 1);
    shard_lineage_extend(&lineage, SHARD_LINEAGE_STARTS_MAX, 'z');
    cr_assert(lineage.size == size && writer(1) == 0 && writer(2) == 2);
}
