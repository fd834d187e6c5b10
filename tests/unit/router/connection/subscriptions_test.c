#include "router/connection/subscriptions.h"

#include <criterion/criterion.h>

#include "lib/base/prng.h"
#include "tests/lib/counting.h"

enum { SUBSCRIBERS = 5, NAMES = 40 };

/* Random changes leave the same subscriptions as in a plain array, and no memory at the end. */
Test(subscriptions, agree_with_an_array)
{
    static const char letters[NAMES];
    static bool has[SUBSCRIBERS][ROUTER_TOPIC_KINDS][NAMES];
    struct counting counting;
    struct router_subscriptions all =
        router_subscriptions_empty(counting_init(&counting), 0 /* seed */);
    struct router_subscriber subscribers[SUBSCRIBERS];
    struct base_prng prng = base_prng_seeded(1);
    for (size_t i = 0; i < SUBSCRIBERS; i++)
        subscribers[i] = (struct router_subscriber){.id = i + 1};
    for (size_t step = 0; step < 5000; step++) {
        size_t client = base_prng_next(&prng) % SUBSCRIBERS, count = 0;
        enum router_topic_kind kind = base_prng_next(&prng) % ROUTER_TOPIC_KINDS;
        struct base_bytes name = base_bytes_of(letters, base_prng_next(&prng) % NAMES);
        has[client][kind][name.size] = step % 3 == 0;
        if (step % 3 == 0)
            router_subscriptions_add(&all, &subscribers[client], kind, name);
        else
            router_subscriptions_remove(&all, &subscribers[client], kind, name);
        for (size_t i = 0; i < SUBSCRIBERS; i++)
            count += has[i][kind][name.size];
        const struct router_topic *topic = router_subscriptions_find(&all, kind, name);
        cr_assert(count == 0 ? topic == NULL : topic->subscribers.count == count);
    }
    for (size_t i = 0; i < SUBSCRIBERS; i++)
        router_subscriptions_end(&all, &subscribers[i]);
    counting_fini(&counting);
}
