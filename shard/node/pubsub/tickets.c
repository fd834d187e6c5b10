#include "shard/node/pubsub/tickets.h"

#include "lib/wire/publisher.h"

static bool is_of_leader(const struct shard_ticket *ticket)
{
    return (ticket->id & WIRE_TICKET_OF_LEADER) != 0;
}

/* A leader keeps its ticket for good, so no key may have the hash of its shard. */
static uint64_t hash_at(const struct shard_ticket *ticket, size_t at)
{
    return base_get_le32(ticket->keys.data + at) | (uint64_t)is_of_leader(ticket) << 32;
}

static bool has(const struct base_hash_table *table, uint64_t hash)
{
    struct base_hash_search search = base_hash_table_search(table, hash);
    return base_hash_search_next(&search);
}

static bool meets(const struct base_hash_table *table, const struct shard_ticket *ticket)
{
    for (size_t at = 0; at < ticket->keys.size; at += WIRE_TICKET_KEY_SIZE) {
        if (has(table, hash_at(ticket, at)))
            return true;
    }
    return false;
}

static void keys_add(struct base_hash_table *table, const struct shard_ticket *ticket)
{
    for (size_t at = 0; at < ticket->keys.size; at += WIRE_TICKET_KEY_SIZE) {
        if (!has(table, hash_at(ticket, at)))
            base_hash_table_add(table, hash_at(ticket, at), base_hash_number(0));
    }
}

void shard_tickets_fini(struct shard_tickets *tickets)
{
    const struct base_allocator *allocator = tickets->granted.allocator;
    for (size_t i = 0; i < tickets->count; i++)
        base_builder_fini(&tickets->list[i].keys);
    base_array_free(allocator, tickets->list, &tickets->capacity, sizeof(*tickets->list));
    base_hash_table_fini(&tickets->granted);
    *tickets = shard_tickets_empty(allocator);
}

bool shard_tickets_add(struct shard_tickets *tickets, uint64_t session, uint64_t id,
                       struct base_bytes keys)
{
    const struct base_allocator *allocator = tickets->granted.allocator;
    keys.size -= keys.size % WIRE_TICKET_KEY_SIZE;
    if (tickets->count == SHARD_TICKETS_MAX || tickets->size + keys.size > SHARD_TICKETS_SIZE_MAX)
        return false;
    tickets->list = base_array_reserve(allocator, tickets->list, &tickets->capacity,
                                       tickets->count + 1, sizeof(*tickets->list));
    struct shard_ticket *ticket = &tickets->list[tickets->count++];
    *ticket =
        (struct shard_ticket){.session = session, .id = id, .keys = base_builder_empty(allocator)};
    base_builder_append(&ticket->keys, keys);
    tickets->size += keys.size;
    tickets->has_changed = true;
    return true;
}

bool shard_tickets_remove(struct shard_tickets *tickets, uint64_t session, uint64_t id)
{
    bool was_granted = false;
    size_t kept = 0;
    for (struct shard_ticket *at = tickets->list; at < tickets->list + tickets->count; at++) {
        if (at->session != session || (id != 0 && at->id != id)) {
            tickets->list[kept++] = *at;
            continue;
        }
        for (size_t i = 0; at->is_granted && i < at->keys.size; i += WIRE_TICKET_KEY_SIZE)
            (void)base_hash_table_remove(&tickets->granted, hash_at(at, i), base_hash_number(0));
        was_granted |= at->is_granted && !is_of_leader(at);
        tickets->size -= at->keys.size;
        tickets->has_changed = true;
        base_builder_fini(&at->keys);
    }
    tickets->count = kept;
    return was_granted;
}

void shard_tickets_restore(struct shard_tickets *tickets)
{
    struct shard_ticket *ticket = &tickets->list[tickets->count - 1];
    ticket->is_granted = true;
    ticket->grant = tickets->grant_count++;
    keys_add(&tickets->granted, ticket);
}

bool shard_tickets_have_older(const struct shard_tickets *tickets, uint64_t grant_count)
{
    for (const struct shard_ticket *at = tickets->list; at < tickets->list + tickets->count; at++) {
        if (at->is_granted && at->grant < grant_count && !is_of_leader(at))
            return true;
    }
    return false;
}

static bool is_for_all(const struct shard_ticket *ticket)
{
    return ticket->keys.size == 0;
}

static bool is_first_for_keys(const struct shard_tickets *tickets,
                              const struct shard_ticket *ticket)
{
    for (const struct shard_ticket *at = tickets->list; at < tickets->list + tickets->count; at++) {
        if (!is_of_leader(at) && (at < ticket || at->is_granted))
            return false;
    }
    return true;
}

void shard_tickets_grant(struct shard_tickets *tickets,
                         void (*granted)(void *context, uint64_t session), void *context)
{
    struct base_hash_table awaited = base_hash_table_empty(tickets->granted.allocator);
    bool all_are_awaited = false, all_are_granted = false;
    for (size_t i = 0; tickets->has_changed && i < tickets->count; i++) {
        struct shard_ticket *ticket = &tickets->list[i];
        if (!ticket->is_granted && (!all_are_granted || is_of_leader(ticket))) {
            bool is_next = (ticket->id & (WIRE_TICKET_PASSES | WIRE_TICKET_OF_LEADER)) != 0 ||
                           (!all_are_awaited && !meets(&awaited, ticket));
            ticket->is_granted = is_for_all(ticket) ? is_first_for_keys(tickets, ticket)
                                                    : is_next && !meets(&tickets->granted, ticket);
            keys_add(ticket->is_granted ? &tickets->granted : &awaited, ticket);
            if (ticket->is_granted) {
                ticket->grant = tickets->grant_count++;
                granted(context, ticket->session);
            }
        }
        all_are_awaited |= is_for_all(ticket);
        all_are_granted |= is_for_all(ticket) && ticket->is_granted;
    }
    tickets->has_changed = false;
    base_hash_table_fini(&awaited);
}
