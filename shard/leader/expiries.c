#include "shard/leader/expiries.h"

#include "lib/base/mutant.h"
#include "lib/wire/keyspace.h"
#include "lib/wire/publisher.h"
#include "shard/machine/expiry/removal.h"
#include "shard/machine/rows/changes.h"

/* A former leader that is cut off never learns what became of its entries, and its ticket holds writers up. */
enum { GIVE_UP_MS = 3000 };

bool shard_expiries_are_on(const struct cluster_map *map)
{
    return map->feature_level >= CLUSTER_LEVEL_SAFE &&
           wire_keyspace_is_on(map->keyspace_events, WIRE_KEYSPACE_OF_EXPIRY);
}

static bool is_on(const struct shard_expiries *expiries)
{
    return expiries->publisher != NULL && shard_expiries_are_on(expiries->map);
}

/* ---- The ticket of a removal ---- */

static void ticket_give_back(struct shard_expiries *expiries)
{
    wire_publisher_give_back(expiries->publisher, expiries->ticket);
    expiries->ticket = expiries->ticket_slot = 0;
}

bool shard_expiries_ask(struct shard_expiries *expiries, struct base_bytes request)
{
    struct base_builder keys = base_builder_empty(expiries->noted.allocator);
    struct base_bytes key;
    ticket_give_back(expiries);
    for (size_t cursor = 0; is_on(expiries) && shard_removal_next_key(request, &cursor, &key);)
        wire_ticket_add_key(&keys, key);
    if (keys.size > 0)
        expiries->ticket = wire_publisher_ask(expiries->publisher, &keys);
    return expiries->ticket != 0;
}

bool shard_expiries_may_remove(const struct shard_expiries *expiries)
{
    return wire_publisher_may_commit(expiries->publisher, expiries->ticket);
}

void shard_expiries_proposed(struct shard_expiries *expiries, uint64_t slot)
{
    expiries->ticket_slot = slot;
    if (slot == 0)
        ticket_give_back(expiries);
}

/* ---- Entries ---- */

void shard_expiries_follow(struct shard_expiries *expiries, const struct consensus_info *info,
                           uint64_t now_ms)
{
    if (info->role == CONSENSUS_LEADER) {
        expiries->generation = info->generation;
        expiries->last_slot = info->last > info->applied ? info->last : 0;
        expiries->led_ms = now_ms;
    } else if (expiries->last_slot != 0 && now_ms >= expiries->led_ms + GIVE_UP_MS) {
        shard_expiries_end(expiries);
    } else if (TORC_MUTANT(EXPIRY_LEFT_TO_SUCCESSOR)) {
        expiries->generation.incarnation = 0;
    }
}

void shard_expiries_applying(struct shard_expiries *expiries, const struct shard_apply *apply)
{
    bool is_own = apply->barrier.node == expiries->generation.node &&
                  apply->barrier.incarnation == expiries->generation.incarnation;
    expiries->is_replaced = base_generation_compare(apply->barrier, expiries->generation) > 0;
    shard_machine_note_expiries(expiries->machine,
                                is_own && is_on(expiries) ? &expiries->noted : NULL);
}

void shard_expiries_publish(struct shard_expiries *expiries)
{
    uint64_t applied = shard_machine_applied_slot(expiries->machine);
    struct base_builder messages = base_builder_empty(expiries->noted.allocator);
    struct base_bytes rest = base_builder_bytes(&expiries->noted);
    for (struct wire_change change; wire_change_next(&rest, &change);)
        wire_keyspace_append_expiry(&messages, expiries->map->keyspace_events, &change);
    rest = base_builder_bytes(&messages);
    for (struct wire_published message; wire_published_next(&rest, &message);) {
        if (wire_publisher_has_lost(expiries->publisher, expiries->ticket))
            message.kind = WIRE_LOST_MESSAGE;
        (void)wire_publisher_add(expiries->publisher, message);
    }
    base_builder_fini(&messages);
    base_builder_clear(&expiries->noted);
    if (applied >= expiries->last_slot || expiries->is_replaced)
        expiries->last_slot = 0;
    if (expiries->ticket_slot != 0 &&
        (applied >= expiries->ticket_slot || expiries->last_slot == 0))
        ticket_give_back(expiries);
}

void shard_expiries_end(struct shard_expiries *expiries)
{
    if (expiries->last_slot != 0 && is_on(expiries))
        wire_publisher_lose_events(expiries->publisher);
    ticket_give_back(expiries);
    base_builder_fini(&expiries->noted);
    expiries->generation = (struct base_generation){0};
    expiries->last_slot = 0;
}
