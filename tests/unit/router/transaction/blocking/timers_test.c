#include "router/transaction/blocking/timers.h"

#include <criterion/criterion.h>

#include "lib/base/deadline.h"
#include "lib/base/prng.h"
#include "tests/lib/counting.h"

Test(timers, the_first_is_the_earliest_after_any_changes)
{
    enum { COUNT = 50 };
    struct counting counting;
    struct router_timers timers = {.allocator = counting_init(&counting)};
    struct router_timer all[COUNT] = {{0}};
    struct base_prng prng = base_prng_seeded(1);
    for (int step = 0; step < 10000; step++) {
        struct router_timer *first = router_timers_first(&timers);
        uint64_t at_us = base_prng_range(&prng, 0, 1000), earliest_us = BASE_NEVER;
        if (step % 3 == 0 && first != NULL)
            router_timers_set(&timers, first, BASE_NEVER);
        else
            router_timers_set(&timers, &all[base_prng_range(&prng, 0, COUNT - 1)],
                              at_us > 900 ? BASE_NEVER : at_us);
        for (size_t i = 0; i < COUNT; i++)
            earliest_us = all[i].place != 0 ? base_earlier(earliest_us, all[i].at_us) : earliest_us;
        first = router_timers_first(&timers);
        cr_assert_eq(first != NULL ? first->at_us : BASE_NEVER, earliest_us);
    }
    router_timers_fini(&timers);
    counting_fini(&counting);
}
