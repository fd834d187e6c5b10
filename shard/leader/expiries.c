#include "shard/leader/expiries.h"

#include "lib/base/assert.h"
#include "lib/wire/keyspace.h"
#include "lib/wire/publisher.h"
#include "shard/machine/expiry/removal.h"
#include "shard/machine/rows/changes.h"

/* A former leader that is cut off never learns what became of its entries, and its ticket holds writers up. */
enum { GIVE_UP_MS = 3000, PREDECESSOR_WAIT_MS = GIVE_UP_MS + 1000 };

static bool is_on(const struct shard_expiries *expiries)
{
    return expiries->publisher != NULL && expiries->map->feature_level >= CLUSTER_LEVEL_SAFE &&
           wire_keyspace_is_on(expiries->map->keyspace_events, WIRE_KEYSPACE_OF_EXPIRY);
}

/* Whether writes have events too, which must not pass those of expiries. */
static bool is_ordered(const struct shard_expiries *expiries)
{
    enum { OF_WRITES = WIRE_KEYSPACE_BY_KEY - 1 - WIRE_KEYSPACE_EXPIRED };
    return is_on(expiries) && wire_keyspace_is_on(expiries->map->keyspace_events, OF_WRITES);
}

/* ---- The ticket of a removal ---- */

static void ticket_give_back(struct shard_expiries *expiries)
{
    wire_publisher_give_back(expiries->publisher, expiries->ticket);
    expiries->ticket = expiries->ticket_slot = 0;
}

bool shard_expiries_ask(struct shard_expiries *expiries, struct base_bytes request)
{
    struct base_builder keys = base_builder_empty(expiries->allocator);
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

/* ---- The ticket of the shard ---- */

static void shard_ticket_give_back(struct shard_expiries *expiries)
{
    wire_publisher_give_back(expiries->publisher, expiries->shard_ticket);
    expiries->shard_ticket = 0;
}

/* A leader also serves without a sequencer, and beside a predecessor that never ends. Events are lost then. */
static void shard_ticket_follow(struct shard_expiries *expiries, uint64_t now_ms)
{
    struct wire_publisher *publisher = expiries->publisher;
    if (!is_ordered(expiries) || (!expiries->leads && expiries->last_slot == 0)) {
        shard_ticket_give_back(expiries);
        expiries->waits_until_ms = expiries->lost_slot = 0;
        expiries->lacks_ticket = false;
        return;
    }
    if (wire_publisher_has_lost(publisher, expiries->shard_ticket)) {
        expiries->lacks_ticket = true;
        if (!wire_publisher_session(publisher)->is_down)
            shard_ticket_give_back(expiries);
    }
    if (expiries->lacks_ticket)
        expiries->lost_slot = expiries->last_slot;
    if (expiries->leads && expiries->shard_ticket == 0)
        expiries->shard_ticket = wire_publisher_ask_to_lead(publisher, expiries->group);
    if (expiries->shard_ticket != 0 &&
        wire_publisher_may_commit(publisher, expiries->shard_ticket)) {
        expiries->lacks_ticket = wire_publisher_has_lost(publisher, expiries->shard_ticket);
        expiries->waits_until_ms = 0;
    } else if (expiries->waits_until_ms != 0 && now_ms >= expiries->waits_until_ms) {
        wire_publisher_lose_events(publisher);
        expiries->lacks_ticket = true;
        expiries->waits_until_ms = 0;
    }
}

bool shard_expiries_await_predecessor(const struct shard_expiries *expiries,
                                      const struct consensus_info *info)
{
    return (expiries->waits_until_ms != 0 ||
            !base_generation_equal(info->generation, expiries->generation)) &&
           is_ordered(expiries);
}

/* ---- Entries ---- */

void shard_expiries_follow(struct shard_expiries *expiries, const struct consensus_info *info,
                           uint64_t now_ms)
{
    expiries->leads = info->role == CONSENSUS_LEADER;
    if (expiries->leads) {
        if (!base_generation_equal(info->generation, expiries->generation))
            expiries->waits_until_ms = now_ms + PREDECESSOR_WAIT_MS;
        expiries->generation = info->generation;
        expiries->last_slot = info->last > info->applied ? info->last : 0;
        expiries->led_ms = now_ms;
    } else if (expiries->last_slot != 0 && now_ms >= expiries->led_ms + GIVE_UP_MS) {
        shard_expiries_end(expiries);
    }
    shard_ticket_follow(expiries, now_ms);
    /* A successor waits only for a leader that has asked for the ticket. */
    TORC_ASSERT(!expiries->leads || !is_ordered(expiries) || expiries->shard_ticket != 0);
}

/* The predecessor may have served without a sequencer, and may never come back. Only the sequencer can tell. */
static void predecessor_name(const struct shard_expiries *expiries)
{
    struct shard_machine_info info;
    uint8_t name[sizeof(uint64_t)];
    shard_machine_info(expiries->machine, &info);
    if (expiries->publisher == NULL || expiries->map->feature_level < CLUSTER_LEVEL_SAFE ||
        !wire_keyspace_exceeds(expiries->map->keyspace_events, 0) ||
        info.barrier.node == expiries->generation.node)
        return;
    base_put_le64(name, info.barrier.node);
    (void)wire_publisher_add(expiries->publisher,
                             (struct wire_published){.kind = WIRE_LEADER_REPLACED,
                                                     .channel = base_bytes_of(name, sizeof(name))});
}

void shard_expiries_applying(struct shard_expiries *expiries, const struct shard_apply *apply)
{
    bool is_own = apply->barrier.node == expiries->generation.node &&
                  apply->barrier.incarnation == expiries->generation.incarnation;
    if (is_own && !apply->effective)
        predecessor_name(expiries);
    expiries->is_replaced = base_generation_compare(apply->barrier, expiries->generation) > 0;
    struct base_builder *list =
        apply->slot == expiries->ticket_slot ? &expiries->removed : &expiries->met;
    list->allocator = expiries->allocator;
    shard_machine_note_expiries(expiries->machine, is_own && is_on(expiries) ? list : NULL);
}

/* Empties the list. Returns the mark of its last message, or 0. */
static uint64_t list_publish(struct shard_expiries *expiries, struct base_builder *list,
                             bool is_lost)
{
    struct base_builder messages = base_builder_empty(expiries->allocator);
    struct base_bytes rest = base_builder_bytes(list);
    uint64_t mark = 0;
    if (list->size == 0)
        return 0;
    for (struct wire_change change; wire_change_next(&rest, &change);)
        wire_keyspace_append_expiry(&messages, expiries->map->keyspace_events, &change);
    rest = base_builder_bytes(&messages);
    for (struct wire_published message; wire_published_next(&rest, &message);) {
        message.kind = is_lost ? WIRE_LOST_MESSAGE : WIRE_MESSAGE;
        mark = wire_publisher_add(expiries->publisher, message);
    }
    base_builder_fini(&messages);
    base_builder_fini(list);
    return mark;
}

static uint64_t mark_awaited(const struct shard_expiries *expiries, uint64_t mark)
{
    return mark != 0 && !wire_publisher_has_ended(expiries->publisher, mark) ? mark : 0;
}

uint64_t shard_expiries_publish(struct shard_expiries *expiries)
{
    uint64_t applied = shard_machine_applied_slot(expiries->machine);
    (void)list_publish(expiries, &expiries->removed,
                       wire_publisher_has_lost(expiries->publisher, expiries->ticket));
    uint64_t mark = list_publish(expiries, &expiries->met, expiries->lost_slot != 0);
    if (applied >= expiries->lost_slot)
        expiries->lost_slot = 0;
    if (applied >= expiries->last_slot || expiries->is_replaced)
        expiries->last_slot = 0;
    if (expiries->ticket_slot != 0 &&
        (applied >= expiries->ticket_slot || expiries->last_slot == 0))
        ticket_give_back(expiries);
    if (!expiries->leads && expiries->last_slot == 0)
        shard_ticket_give_back(expiries);
    if (mark != 0 && is_ordered(expiries))
        expiries->met_mark = mark;
    return mark_awaited(expiries, expiries->met_mark);
}

bool shard_expiries_hold_steps(const struct shard_expiries *expiries)
{
    return mark_awaited(expiries, expiries->steps_mark) != 0;
}

/* ---- Answers ---- */

struct held { /* The answer follows. */
    uint64_t mark;
    struct wire_client_id client;
    uint64_t number, size;
};

void shard_expiries_hold(struct shard_expiries *expiries, uint64_t mark,
                         const struct shard_outcome *answered)
{
    const struct held held = {mark, answered->client, answered->number, answered->answer.size};
    TORC_ASSERT(mark != 0 && answered->kind == SHARD_ANSWERED);
    expiries->held.allocator = expiries->allocator;
    base_builder_append(&expiries->held, base_bytes_of(&held, sizeof(held)));
    base_builder_append(&expiries->held, answered->answer);
}

static bool is_due(const struct shard_expiries *expiries, size_t at, struct held *ret_held)
{
    if (at == expiries->held.size)
        return false;
    memcpy(ret_held, expiries->held.data + at, sizeof(*ret_held));
    return wire_publisher_has_ended(expiries->publisher, ret_held->mark);
}

bool shard_expiries_have_answer(const struct shard_expiries *expiries)
{
    return is_due(expiries, 0, &(struct held){0});
}

void shard_expiries_release(struct shard_expiries *expiries,
                            void (*answer)(void *context, struct wire_client_id client,
                                           uint64_t number, struct base_bytes bytes),
                            void *context)
{
    size_t at = 0;
    for (struct held held; is_due(expiries, at, &held); at += sizeof(held) + held.size)
        answer(context, held.client, held.number,
               base_bytes_of(expiries->held.data + at + sizeof(held), held.size));
    if (at > 0)
        base_builder_consume(&expiries->held, at);
}

/* The leader of a removed shard may have an entry under way when its node drops it. But that shard has no keys. */
static bool may_lose_events(const struct shard_expiries *expiries)
{
    struct shard_machine_info info;
    if (expiries->last_slot == 0 || !is_on(expiries))
        return false;
    shard_machine_info(expiries->machine, &info);
    return !info.closed;
}

void shard_expiries_end(struct shard_expiries *expiries)
{
    if (may_lose_events(expiries))
        wire_publisher_lose_events(expiries->publisher);
    ticket_give_back(expiries);
    shard_ticket_give_back(expiries);
    base_builder_fini(&expiries->removed);
    base_builder_fini(&expiries->met);
    base_builder_fini(&expiries->held);
    expiries->generation = (struct base_generation){0};
    expiries->last_slot = 0;
}
