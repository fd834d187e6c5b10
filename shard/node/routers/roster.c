#include "shard/node/routers/roster.h"

#include <stdio.h>

#include "lib/base/hash.h"

void node_roster_fini(struct node_roster *roster)
{
    base_array_free(roster->allocator, roster->members, &roster->capacity,
                    sizeof(*roster->members));
    roster->members = NULL;
    roster->count = 0;
    wire_host_lists_free(roster->hosts);
    roster->hosts = NULL;
}

static void drop_silent(struct node_roster *roster, uint64_t now_ms)
{
    for (size_t i = roster->count; i-- > 0;) {
        if (now_ms - roster->members[i].heard_ms >= WIRE_ROSTER_SILENT_MS)
            roster->members[i] = roster->members[--roster->count];
    }
}

bool node_roster_hear(struct node_roster *roster, uint32_t instance, uint64_t route,
                      const Torc__Wire__RosterEntry *entry, uint64_t now_ms)
{
    drop_silent(roster, now_ms);
    size_t at = 0;
    while (at < roster->count && roster->members[at].instance != instance)
        at++;
    bool is_listed = at < roster->count;
    if (entry->rank == 0) {
        if (is_listed)
            roster->members[at] = roster->members[--roster->count];
        return is_listed;
    }
    if (at == WIRE_ROUTERS_MAX)
        return false;
    if (!is_listed)
        roster->members = base_array_reserve(roster->allocator, roster->members, &roster->capacity,
                                             ++roster->count, sizeof(*roster->members));
    struct node_roster_member *member = &roster->members[at];
    *member = (struct node_roster_member){
        .instance = instance, .route = route, .rank = entry->rank, .heard_ms = now_ms};
    (void)snprintf(member->address, sizeof(member->address), "%s", entry->address);
    (void)snprintf(member->master_address, sizeof(member->master_address), "%s",
                   entry->master_address);
    /* The addresses of an instance never change. */
    member->hash =
        base_hash_seeded(base_bytes_text(member->address), entry->rank ^ (uint64_t)instance << 32);
    return false;
}

static Torc__Wire__HostLists *exchange_hosts(struct node_roster *roster,
                                             const Torc__Wire__HostLists *theirs)
{
    Torc__Wire__HostLists *ours = &roster->hosts_answer;
    torc__wire__host_lists__init(ours);
    if (theirs == NULL)
        return ours;
    if (roster->hosts == NULL)
        roster->hosts = wire_host_lists_new(roster->allocator);
    wire_host_lists_merge(roster->hosts, theirs);
    wire_host_lists_write(roster->hosts, theirs->known_version, ours);
    ours->known_version = theirs->version;
    return ours;
}

/* The message, its entries and the pointers to them share one allocation. */
static size_t answer_size(size_t count)
{
    return sizeof(Torc__Wire__Roster) +
           count * (sizeof(Torc__Wire__RosterEntry) + sizeof(Torc__Wire__RosterEntry *));
}

Torc__Wire__Roster *node_roster_answer_new(struct node_roster *roster,
                                           const Torc__Wire__RosterRequest *request)
{
    uint64_t hash = 0;
    for (size_t i = 0; i < roster->count; i++)
        hash += roster->members[i].hash;
    hash |= 1; /* A router that knows no roster sends 0. */
    bool differs = hash != request->known_hash;
    size_t count = differs ? roster->count : 0;
    Torc__Wire__Roster *answer = base_alloc(roster->allocator, answer_size(count));
    Torc__Wire__RosterEntry *entries = (Torc__Wire__RosterEntry *)(answer + 1);
    torc__wire__roster__init(answer);
    answer->asked_us = request->asked_us;
    answer->hash = hash;
    answer->hosts = exchange_hosts(roster, request->hosts);
    answer->has_entries = differs;
    answer->entries = (Torc__Wire__RosterEntry **)(entries + count);
    answer->n_entries = count;
    for (size_t i = 0; i < count; i++) {
        struct node_roster_member *member = &roster->members[i];
        torc__wire__roster_entry__init(&entries[i]);
        entries[i].instance = member->instance;
        entries[i].rank = member->rank;
        entries[i].address = member->address;
        entries[i].master_address = member->master_address;
        answer->entries[i] = &entries[i];
    }
    return answer;
}

void node_roster_answer_free(const struct node_roster *roster, Torc__Wire__Roster *answer)
{
    base_free(roster->allocator, answer, answer_size(answer->n_entries));
}
