#include "shard/node/pubsub/tickets.h"

#include <criterion/criterion.h>

#include "lib/base/prng.h"
#include "lib/wire/publisher.h"
#include "tests/lib/counting.h"

enum { KEYS = 6, SESSIONS = 3, STEPS = 5000 };

static void count_grant(void *count, uint64_t session)
{
    (void)session;
    ++*(size_t *)count;
}

/* A bit for each key, and higher ones for the shards of leaders. */
static unsigned keys_of(const struct shard_ticket *ticket)
{
    unsigned keys = ticket->keys.size == 0 ? (1U << KEYS) - 1 : 0;
    for (size_t at = 0; at < ticket->keys.size; at += WIRE_TICKET_KEY_SIZE)
        keys |=
            1U << (ticket->keys.data[at] + ((ticket->id & WIRE_TICKET_OF_LEADER) != 0 ? KEYS : 0));
    return keys;
}

/* Tickets come and go at random. Granted ones share no key, and none waits without a cause. */
Test(shard_tickets, a_ticket_waits_for_the_earlier_ones_on_its_keys)
{
    struct counting counting;
    struct shard_tickets tickets = shard_tickets_empty(counting_init(&counting));
    struct base_prng prng = base_prng_seeded(1);
    size_t grants = 0;
    for (uint64_t id = 1; id <= STEPS; id++) {
        uint8_t keys[3 * WIRE_TICKET_KEY_SIZE] = {0};
        for (size_t at = 0; at < sizeof(keys); at += WIRE_TICKET_KEY_SIZE)
            keys[at] = (uint8_t)base_prng_range(&prng, 0, KEYS - 1);
        size_t size = (id & WIRE_TICKET_OF_LEADER) == 0 && base_prng_chance(&prng, 1, 15)
                          ? 0
                          : WIRE_TICKET_KEY_SIZE * base_prng_range(&prng, 1, 3);
        cr_assert(shard_tickets_add(&tickets, id % SESSIONS, id, base_bytes_of(keys, size)));
        while (tickets.count > base_prng_range(&prng, 1, 12)) {
            struct shard_ticket ended = tickets.list[base_prng_range(&prng, 0, tickets.count - 1)];
            cr_assert_eq(shard_tickets_remove(&tickets, ended.session, ended.id),
                         ended.is_granted && (ended.id & WIRE_TICKET_OF_LEADER) == 0);
        }
        if (id % 100 == 0)
            (void)shard_tickets_remove(&tickets, 1 /* session */, 0 /* all */);
        shard_tickets_grant(&tickets, count_grant, &grants);
        unsigned held = 0;
        for (const struct shard_ticket *at = tickets.list; at < tickets.list + tickets.count;
             at++) {
            cr_assert(!at->is_granted || (keys_of(at) & held) == 0);
            held |= at->is_granted ? keys_of(at) : 0;
        }
        for (unsigned i = 0, earlier = 0; i < tickets.count; i++) {
            const struct shard_ticket *at = &tickets.list[i];
            bool passes =
                (at->id & (WIRE_TICKET_PASSES | WIRE_TICKET_OF_LEADER)) != 0 && at->keys.size > 0;
            cr_assert(at->is_granted ? passes || (keys_of(at) & earlier) == 0
                                     : (keys_of(at) & (passes ? held : held | earlier)) != 0);
            earlier |= keys_of(at);
        }
    }
    cr_assert_gt(grants, STEPS / 4);
    shard_tickets_fini(&tickets);
    counting_fini(&counting);
}

Test(shard_tickets, the_list_is_bounded)
{
    struct shard_tickets tickets = shard_tickets_empty(base_allocator_system());
    uint64_t id = 1;
    while (shard_tickets_add(&tickets, 1 /* session */, id, base_bytes_text("keys")))
        id++;
    cr_assert_eq(tickets.count, SHARD_TICKETS_MAX);
    shard_tickets_fini(&tickets);
}
