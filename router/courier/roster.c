#include "router/courier/roster.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/deadline.h"
#include "lib/base/hash.h"

enum {
    /* A list counts for so long after it was asked for. */
    RECENT_US = 2500 * 1000,
    ASK_PAUSE_US = 20 * 1000, /* Between two questions outside of reports. */
    /* The voters before and after a change of the placement group. */
    LISTS_MAX = 2 * CLUSTER_REPLICAS_MAX,
};

static_assert(RECENT_US < WIRE_ROSTER_SILENT_MS * 1000,
              "a router gives up its rank before the voters drop it");

struct list {      /* The last answer of one voter. */
    uint32_t node; /* 0: the place is free. */
    uint64_t asked_us, hash;
    struct router_member *members;
    size_t count, capacity;
    /* A voter that restarts gives no answer until its list here has expired. So the exchange then begins anew. */
    struct {
        bool has_begun;
        uint64_t begun_us;
        uint64_t ours, theirs; /* Each side has merged the other's table up to these versions. */
    } hosts;
};

struct router_roster {
    const struct base_allocator *allocator;
    struct router_member self; /* Its rank is 0 while it does not want to be listed. */
    bool has_left, is_unready;
    uint64_t now_us, unix_us;
    uint64_t settles_at_us;
    uint64_t ask_allowed_us, asked_us; /* The latter is of the last question. */
    bool wants_to_ask;
    struct list lists[LISTS_MAX];
    struct router_member *members;
    size_t count, capacity;
    uint64_t version;
    struct wire_host_lists *hosts;
    Torc__Wire__HostLists hosts_request;
};

static struct router_member member_of(uint32_t instance, uint64_t rank, const char *address,
                                      const char *master_address)
{
    struct router_member member = {.instance = instance, .rank = rank};
    (void)snprintf(member.address, sizeof(member.address), "%s", address);
    (void)snprintf(member.master_address, sizeof(member.master_address), "%s", master_address);
    return member;
}

struct router_roster *router_roster_new(const struct base_allocator *allocator, const char *address,
                                        const char *master_address)
{
    struct router_roster *roster = base_alloc_zero(allocator, sizeof(*roster));
    roster->allocator = allocator;
    roster->hosts = wire_host_lists_new(allocator);
    roster->self = member_of(0 /* instance */, 0 /* rank */, address, master_address);
    return roster;
}

static void list_clear(const struct router_roster *roster, struct list *list)
{
    base_array_free(roster->allocator, list->members, &list->capacity, sizeof(*list->members));
    *list = (struct list){0};
}

void router_roster_free(struct router_roster *roster)
{
    if (roster == NULL)
        return;
    for (size_t i = 0; i < LISTS_MAX; i++)
        list_clear(roster, &roster->lists[i]);
    base_array_free(roster->allocator, roster->members, &roster->capacity,
                    sizeof(*roster->members));
    wire_host_lists_free(roster->hosts);
    base_free(roster->allocator, roster, sizeof(*roster));
}

/* ---- The union ---- */

static int by_rank(const void *a, const void *b)
{
    const struct router_member *one = a, *other = b;
    if (one->rank != other->rank)
        return one->rank < other->rank ? -1 : 1;
    return strcmp(one->address, other->address);
}

static int by_address_newest_first(const void *a, const void *b)
{
    const struct router_member *one = a, *other = b;
    int order = strcmp(one->address, other->address);
    return order != 0 ? order : by_rank(other, one);
}

/* The newest entry of an address counts: the router has restarted, or has taken a new rank. */
static void unite_lists(struct router_roster *roster)
{
    size_t total = 0;
    for (const struct list *list = roster->lists; list < roster->lists + LISTS_MAX; list++) {
        if (list->count == 0)
            continue;
        roster->members = base_array_reserve(roster->allocator, roster->members, &roster->capacity,
                                             total + list->count, sizeof(*roster->members));
        memcpy(roster->members + total, list->members, list->count * sizeof(*list->members));
        total += list->count;
    }
    roster->count = 0;
    roster->version++;
    if (total == 0)
        return;
    struct router_member *members = roster->members;
    qsort(members, total, sizeof(*members), by_address_newest_first);
    for (size_t i = 0; i < total; i++) {
        if (i == 0 || strcmp(members[i].address, members[roster->count - 1].address) != 0)
            members[roster->count++] = members[i];
    }
    qsort(members, roster->count, sizeof(*members), by_rank);
    if (roster->count > WIRE_ROUTERS_MAX)
        roster->count = WIRE_ROUTERS_MAX;
}

static void unite(struct router_roster *roster)
{
    struct router_member *earlier = roster->members;
    size_t count = roster->count, capacity = roster->capacity, at = 0;
    roster->members = NULL;
    roster->capacity = 0;
    unite_lists(roster);
    for (size_t i = 0; i < roster->count; i++) {
        struct router_member *member = &roster->members[i];
        while (at < count && by_rank(&earlier[at], member) < 0)
            at++;
        if (at < count && by_rank(&earlier[at], member) == 0)
            member->listed_us = earlier[at].listed_us;
        else if (roster->version > 1 && strcmp(member->address, roster->self.address) != 0)
            member->listed_us = roster->now_us;
    }
    base_array_free(roster->allocator, earlier, &capacity, sizeof(*earlier));
}

static bool is_recent(const struct router_roster *roster, uint64_t asked_us)
{
    return asked_us <= roster->now_us && roster->now_us - asked_us < RECENT_US;
}

/* A router that no voter answers may be missing from the lists that clients get meanwhile. So it must not come
 * back with its old rank: a new rank makes the other routers tell their clients of it (docs/understand/clients.md#the-cluster-port). */
void router_roster_turn(struct router_roster *roster, uint64_t now_us, uint64_t unix_us)
{
    roster->now_us = now_us;
    roster->unix_us = unix_us;
    bool has_dropped = false;
    for (struct list *list = roster->lists; list < roster->lists + LISTS_MAX; list++) {
        if (list->node != 0 && !is_recent(roster, list->asked_us)) {
            list_clear(roster, list);
            has_dropped = true;
        }
    }
    if (has_dropped && router_roster_is_current(roster))
        unite(roster);
    else if (has_dropped)
        roster->self.rank = 0;
}

void router_roster_leave(struct router_roster *roster)
{
    roster->has_left = true;
    roster->self.rank = 0;
}

void router_roster_set_ready(struct router_roster *roster, bool is_ready)
{
    roster->is_unready = !is_ready;
    if (!is_ready && roster->self.rank != 0) {
        roster->self.rank = 0;
        roster->wants_to_ask = true;
    }
}

/* Rounds a rank up to certain low bits. Beside a rank without them, routers of 0.23 leave all keys to the oldest one. */
static uint64_t rank_previous_release(uint64_t rank)
{
    return rank + ((0x5107 - rank) & 0xffff);
}

static void join(struct router_roster *roster)
{
    uint64_t rank = roster->count > 0 ? roster->members[roster->count - 1].rank + 1 : 1;
    rank = rank > roster->unix_us ? rank : roster->unix_us;
    roster->self.rank = rank_previous_release(rank);
    roster->wants_to_ask = true;
    for (size_t i = 0; i < roster->count; i++) {
        if (strcmp(roster->members[i].address, roster->self.address) == 0)
            roster->settles_at_us = roster->now_us + RECENT_US;
    }
}

/* ---- The lists that client hosts have fetched ---- */

/* A restart changes a router's place in the list, but not its slots. So the order does not count. */
static struct wire_router_list listed_by(const struct router_roster *roster, uint64_t listed_us)
{
    struct wire_router_list list = {0};
    for (size_t i = 0; i < roster->count; i++) {
        if (roster->members[i].listed_us > listed_us)
            continue;
        list.hash ^= base_hash(base_bytes_text(roster->members[i].address));
        list.count++;
        list.highest_rank = roster->members[i].rank;
    }
    return list;
}

void router_roster_note_fetch(struct router_roster *roster, uint64_t host)
{
    roster->wants_to_ask |= wire_host_lists_note_fetch(
        roster->hosts, host, listed_by(roster, BASE_NEVER), roster->unix_us);
}

/* If routers have only left, the fetched list has all that remain. */
static bool may_lack(struct wire_router_list fetched, struct wire_router_list wanted)
{
    return fetched.hash != wanted.hash &&
           (fetched.count <= wanted.count || fetched.highest_rank < wanted.highest_rank);
}

bool router_roster_host_lacks(const struct router_roster *roster, uint64_t host, uint64_t listed_us)
{
    const struct wire_host_list *record = wire_host_lists_find(roster->hosts, host);
    return record != NULL && may_lack(record->list, listed_by(roster, BASE_NEVER)) &&
           may_lack(record->list, listed_by(roster, listed_us));
}

bool router_roster_host_is_warned(const struct router_roster *roster, uint64_t host)
{
    return wire_host_lists_find(roster->hosts, host)->warned_rank >=
           listed_by(roster, BASE_NEVER).highest_rank;
}

void router_roster_note_warning(struct router_roster *roster, uint64_t host)
{
    wire_host_lists_note_warning(roster->hosts, host, listed_by(roster, BASE_NEVER).highest_rank);
    roster->wants_to_ask = true;
}

/* ---- Messages ---- */

/* NULL: there is none. */
static struct list *list_of(struct router_roster *roster, uint32_t node)
{
    for (struct list *list = roster->lists; list < roster->lists + LISTS_MAX; list++) {
        if (list->node == node)
            return list;
    }
    return NULL;
}

void router_roster_request(struct router_roster *roster, uint32_t node,
                           Torc__Wire__RosterEntry *self, Torc__Wire__RosterRequest *request)
{
    const struct list *list = list_of(roster, node);
    torc__wire__roster_entry__init(self);
    self->rank = roster->self.rank;
    self->address = roster->self.address;
    self->master_address = roster->self.master_address;
    torc__wire__roster_request__init(request);
    request->self = self;
    request->known_hash = list != NULL ? list->hash : 0;
    if (list != NULL && list->hosts.has_begun) {
        request->hosts = &roster->hosts_request;
        wire_host_lists_write(roster->hosts, list->hosts.ours, request->hosts);
        request->hosts->known_version = list->hosts.theirs;
    }
    request->asked_us = roster->asked_us = roster->now_us;
    roster->ask_allowed_us = roster->now_us + ASK_PAUSE_US;
    roster->wants_to_ask = false;
}

/* A list that has changed here no longer has the voter's hash, so the next answer brings it anew. */
static void take_departure(struct router_roster *roster, uint32_t instance)
{
    bool was_listed = false;
    for (struct list *list = roster->lists; list < roster->lists + LISTS_MAX; list++) {
        for (size_t i = list->count; i-- > 0;) {
            if (list->members[i].instance != instance)
                continue;
            list->members[i] = list->members[--list->count];
            list->hash = 0;
            was_listed = true;
        }
    }
    if (was_listed)
        unite(roster);
}

static bool entries_fit(const Torc__Wire__Roster *answer)
{
    for (size_t i = 0; i < answer->n_entries; i++) {
        if (!wire_roster_entry_fits(answer->entries[i]))
            return false;
    }
    return answer->n_entries <= WIRE_ROUTERS_MAX;
}

static void list_fill(const struct router_roster *roster, struct list *list,
                      const Torc__Wire__Roster *answer)
{
    list->hash = answer->hash;
    list->count = answer->n_entries;
    list->members = base_array_reserve(roster->allocator, list->members, &list->capacity,
                                       list->count, sizeof(*list->members));
    for (size_t i = 0; i < list->count; i++) {
        const Torc__Wire__RosterEntry *entry = answer->entries[i];
        list->members[i] =
            member_of(entry->instance, entry->rank, entry->address, entry->master_address);
    }
}

/* An earlier request may have named versions of the voter's previous process, so its answer may skip records. */
static void take_hosts(struct router_roster *roster, struct list *list,
                       const Torc__Wire__Roster *answer)
{
    wire_host_lists_merge(roster->hosts, answer->hosts);
    if (!list->hosts.has_begun) {
        list->hosts.has_begun = roster->wants_to_ask = true;
        list->hosts.begun_us = roster->now_us;
    } else if (answer->asked_us >= list->hosts.begun_us) {
        list->hosts.ours = answer->hosts->known_version;
        list->hosts.theirs = answer->hosts->version;
    }
}

bool router_roster_take(struct router_roster *roster, uint32_t node,
                        const Torc__Wire__Roster *answer)
{
    if (!entries_fit(answer) || !wire_host_lists_fit(answer->hosts))
        return false;
    if (answer->left != 0) {
        take_departure(roster, answer->left);
        return true;
    }
    struct list *list = list_of(roster, node);
    if (list == NULL)
        list = list_of(roster, 0 /* a free place */);
    if (list == NULL || !is_recent(roster, answer->asked_us) || answer->asked_us < list->asked_us ||
        (!answer->has_entries && (list->node == 0 || answer->hash != list->hash)))
        return true;
    list->node = node;
    list->asked_us = answer->asked_us;
    if (answer->hosts != NULL)
        take_hosts(roster, list, answer);
    if (answer->has_entries) {
        list_fill(roster, list, answer);
        unite(roster);
    }
    if (roster->self.rank == 0 && !roster->has_left && !roster->is_unready)
        join(roster);
    return true;
}

void router_roster_want(struct router_roster *roster, uint64_t since_us)
{
    roster->wants_to_ask |= roster->asked_us < since_us;
}

uint64_t router_roster_ask_at_us(const struct router_roster *roster)
{
    return roster->wants_to_ask ? roster->ask_allowed_us : BASE_NEVER;
}

/* ---- Looking ---- */

struct router_members router_roster_members(const struct router_roster *roster)
{
    return (struct router_members){roster->members, roster->count, roster->version};
}

const struct router_member *router_roster_self(const struct router_roster *roster)
{
    return &roster->self;
}

bool router_roster_is_current(const struct router_roster *roster)
{
    for (size_t i = 0; i < LISTS_MAX; i++) {
        if (roster->lists[i].node != 0)
            return true;
    }
    return false;
}

bool router_roster_is_confirmed(const struct router_roster *roster, uint64_t since_us)
{
    for (size_t i = 0; i < LISTS_MAX; i++) {
        if (roster->lists[i].node != 0 && roster->lists[i].asked_us < since_us)
            return false;
    }
    return router_roster_is_current(roster);
}

bool router_roster_is_settled(const struct router_roster *roster)
{
    for (size_t i = 0; i < roster->count; i++) {
        if (by_rank(&roster->members[i], &roster->self) == 0)
            return roster->now_us >= roster->settles_at_us;
    }
    return false;
}
