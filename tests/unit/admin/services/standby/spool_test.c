#include "admin/services/standby/spool.h"

#include <criterion/criterion.h>

#include "tests/lib/memory_objects.h"

static struct admin_objects *objects;

static void spool_write(uint64_t id, uint32_t count, bool finishes)
{
    struct admin_standby_spool spool;
    admin_standby_spool_init(&spool, base_allocator_system(), objects, id);
    spool.part_size = 100;
    for (uint32_t i = 0; i < count; i++)
        cr_assert(admin_standby_spool_add(
            &spool, &(struct shard_load_item){.kind = SHARD_LOAD_EMPTY, .vnode = i}));
    if (finishes)
        cr_assert(
            admin_standby_spool_finish(&spool, &(struct admin_position){.target.number = id}));
    admin_standby_spool_fini(&spool);
}

/* Returns the number of items, or -1. */
static int spool_read(uint64_t id)
{
    struct admin_standby_spool spool;
    struct admin_position position;
    struct base_bytes items;
    struct shard_load_item item;
    uint32_t count = 0;
    admin_standby_spool_init(&spool, base_allocator_system(), objects, 0 /* id */);
    bool is_whole = admin_standby_spool_open(&spool, &position) && position.target.number == id;
    for (uint64_t part = 0; is_whole && part <= spool.part_count; part++) {
        is_whole = admin_standby_spool_read(&spool, part, &items);
        for (size_t cursor = 0; is_whole && shard_load_item_next(items, &cursor, &item);)
            cr_assert_eq(item.vnode, count++);
    }
    admin_standby_spool_fini(&spool);
    return is_whole ? (int)count : -1;
}

/* The parts of the unfinished spool have the same names and the same items as those of the one before. */
Test(standby_spool, only_a_finished_spool_with_its_own_parts_is_read)
{
    objects = admin_objects_memory();
    cr_assert_eq(spool_read(1), -1);
    spool_write(1, 95, true /* finishes */);
    cr_assert_eq(spool_read(1), 95);
    spool_write(2, 30, false /* finishes */);
    cr_assert(spool_read(1) == -1 && spool_read(2) == -1);
    spool_write(3, 40, true /* finishes */);
    cr_assert_eq(spool_read(3), 40);
    admin_standby_spool_delete(objects);
    cr_assert_eq(spool_read(3), -1);
    admin_objects_close(objects);
}
