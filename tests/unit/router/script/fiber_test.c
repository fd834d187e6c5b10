#include "router/script/fiber.h"

#include <criterion/criterion.h>

static struct router_fiber *fiber;

static void count_up(void *context)
{
    for (int count = 1;; count++) {
        *(int *)context = count;
        router_fiber_note_depth(fiber);
        router_fiber_leave(fiber);
    }
}

/* A shallow body keeps its variables over stops, until it is rewound. */
Test(fiber, body_goes_on_where_it_stopped)
{
    int count = 0;
    fiber = router_fiber_new(base_allocator_system(), count_up, &count);
    router_fiber_enter(fiber);
    router_fiber_shrink(fiber);
    router_fiber_enter(fiber);
    cr_assert_eq(count, 2);
    router_fiber_rewind(fiber);
    router_fiber_enter(fiber);
    cr_assert_eq(count, 1);
    router_fiber_free(fiber);
}
