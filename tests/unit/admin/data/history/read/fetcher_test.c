#include "admin/data/history/read/fetcher.h"

#include <criterion/criterion.h>

#include "tests/lib/memory_objects.h"

/* Also with threads, and also if a lane is dropped while they work. */
Test(admin_history_fetcher, objects_come_in_their_order)
{
    struct admin_objects *objects = admin_objects_memory();
    for (uint64_t i = 1; i <= 200; i++)
        cr_assert(i % 7 == 0 ||
                  admin_objects_put(objects, admin_history_point_name(i).text,
                                    base_bytes_of(&i, sizeof(i))) == ADMIN_OBJECTS_OK);
    for (unsigned threads = 0; threads <= 8; threads += 4) {
        struct admin_lane lane = {.fetcher = admin_fetcher_new(objects, threads)};
        for (uint64_t i = 1; i <= 200; i++) {
            while (admin_lane_has_room(&lane, 1))
                admin_lane_add(&lane, admin_history_point_name(i + lane.count), 1,
                               true /* is_front */);
            const struct admin_fetched *fetched = admin_lane_wait(&lane, 0);
            cr_assert(i % 7 == 0 ? fetched->status == ADMIN_OBJECTS_NOT_FOUND
                                 : fetched->bytes.size == 1 && fetched->bytes.data[0] == i);
            if (i % 25 == 0)
                admin_lane_clear(&lane);
            else
                admin_lane_pop(&lane);
        }
        admin_fetcher_free(lane.fetcher);
    }
    admin_objects_close(objects);
}

Test(admin_history_fetcher, a_lane_bounds_the_memory)
{
    const struct admin_lane empty = {.count = 0}, full = {.count = 4, .size = ADMIN_LANE_SIZE_MAX};
    cr_assert(admin_lane_has_room(&empty, ADMIN_LANE_SIZE_MAX + 1) &&
              !admin_lane_has_room(&full, 1));
}
