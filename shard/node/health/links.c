#include "shard/node/health/links.h"

#include <string.h>

#include "lib/base/mutant.h"
#include "shard/node/health/health_int.h"

/* A node misses a peer after this time. Even nodes that share no group send a pulse every second, and the sightings of
 * other nodes should arrive before the peer counts as silent. */
enum { MISSED_MS = NODE_SILENT_MS / 2 };

struct missed {
    uint32_t node;
    uint64_t ms;
};

struct peer_links {
    uint32_t id;
    struct wire_id storage;
    /* The newest message of the peer that any node has heard, and when it did. */
    uint32_t incarnation;
    uint64_t number, seen_ms;
    bool is_full;             /* As this node last heard it, or a sighting since. */
    uint64_t returned_ms;     /* The last silence of the peer ended then. */
    uint64_t wanted_until_ms; /* Another node misses the peer, and so wants sightings. */
    /* The nodes that the peer misses, by its pulse that arrived at `told_ms`. */
    struct missed *missed;
    size_t missed_count, missed_capacity;
    uint64_t told_ms;
};

struct node_links {
    struct peer_links *peers; /* In the order of the core's peers. */
    size_t peer_count;
    Torc__Wire__Sighting *sightings, **pointers;
    size_t sighting_count, sightings_capacity, pointers_capacity;
};

/* ---- The table ---- */

/* NULL: the node is no peer. */
static struct peer_links *find(const struct node_links *links, uint32_t id)
{
    size_t at = BASE_LOWER_BOUND(i, links->peer_count, links->peers[i].id < id);
    return at < links->peer_count && links->peers[at].id == id ? &links->peers[at] : NULL;
}

static struct peer_links *links_of(const struct node_health *health, const struct node_peer *peer)
{
    size_t at = (size_t)(peer - health->node->peers);
    TORC_ASSERT(at < health->links->peer_count && health->links->peers[at].id == peer->id);
    return &health->links->peers[at];
}

struct node_links *node_links_new(const struct node_core *node)
{
    return base_alloc_zero(node->allocator, sizeof(struct node_links));
}

static void free_peers(struct node_links *links, const struct base_allocator *allocator)
{
    for (size_t i = 0; i < links->peer_count; i++)
        base_array_free(allocator, links->peers[i].missed, &links->peers[i].missed_capacity,
                        sizeof(struct missed));
    base_free(allocator, links->peers, links->peer_count * sizeof(*links->peers));
}

void node_links_free(struct node_health *health)
{
    const struct base_allocator *allocator = health->node->allocator;
    struct node_links *links = health->links;
    free_peers(links, allocator);
    base_array_free(allocator, links->sightings, &links->sightings_capacity,
                    sizeof(*links->sightings));
    base_array_free(allocator, links->pointers, &links->pointers_capacity,
                    sizeof(Torc__Wire__Sighting *));
    base_free(allocator, links, sizeof(*links));
}

void node_links_map_changed(struct node_health *health)
{
    const struct node_core *node = health->node;
    struct node_links *links = health->links;
    size_t count = node->peer_count;
    struct peer_links *peers =
        count == 0 ? NULL : base_alloc(node->allocator, count * sizeof(*peers));
    for (size_t i = 0; i < count; i++) {
        const struct node_peer *peer = &node->peers[i];
        struct peer_links *known = find(links, peer->id);
        peers[i] = (struct peer_links){.id = peer->id, .storage = peer->storage};
        if (known == NULL || memcmp(&known->storage, &peer->storage, sizeof(peer->storage)) != 0)
            continue;
        peers[i] = *known;
        known->missed = NULL;
        known->missed_capacity = 0;
    }
    free_peers(links, node->allocator);
    links->peers = peers;
    links->peer_count = count;
}

/* ---- What arrives ---- */

/* Returns false if a later message of the peer is known already. */
static bool take_message(struct peer_links *known, uint32_t incarnation, uint64_t number)
{
    if (incarnation < known->incarnation ||
        (incarnation == known->incarnation && number <= known->number))
        return false;
    known->incarnation = incarnation;
    known->number = number;
    return true;
}

static void note_seen(struct peer_links *known, uint64_t seen_ms)
{
    if (seen_ms >= known->seen_ms + NODE_SILENT_MS)
        known->returned_ms = seen_ms;
    if (seen_ms > known->seen_ms)
        known->seen_ms = seen_ms;
}

void node_links_heard(struct node_health *health, const struct node_peer *peer,
                      const struct wire_envelope *envelope)
{
    struct peer_links *known = links_of(health, peer);
    (void)take_message(known, envelope->incarnation, envelope->number);
    note_seen(known, health->node->now_ms);
}

static void take_sighting(struct node_health *health, const Torc__Wire__Sighting *sighting)
{
    uint64_t now_ms = health->node->now_ms;
    struct peer_links *known = find(health->links, sighting->node);
    if (known == NULL)
        return;
    if (sighting->missed_ms != 0)
        known->wanted_until_ms = now_ms + NODE_SILENT_MS;
    if (take_message(known, sighting->incarnation, sighting->number))
        note_seen(known, now_ms - base_earlier(sighting->age_ms, now_ms));
    /* A proxy may have brought a later message, but no forwarded message tells about the disk. */
    if (sighting->missed_ms == 0 || sighting->number == known->number)
        known->is_full = sighting->is_full;
}

void node_links_take_pulse(struct node_health *health, const struct node_peer *peer,
                           const Torc__Wire__Pulse *pulse)
{
    struct peer_links *sender = links_of(health, peer);
    sender->told_ms = health->node->now_ms;
    sender->missed_count = 0;
    for (size_t i = 0; i < pulse->n_sightings && i < CLUSTER_MAP_NODES_MAX; i++) {
        const Torc__Wire__Sighting *sighting = pulse->sightings[i];
        take_sighting(health, sighting);
        if (sighting->missed_ms == 0)
            continue;
        sender->missed =
            base_array_reserve(health->node->allocator, sender->missed, &sender->missed_capacity,
                               sender->missed_count + 1, sizeof(*sender->missed));
        sender->missed[sender->missed_count++] =
            (struct missed){.node = sighting->node, .ms = sighting->missed_ms};
    }
}

/* ---- Questions ---- */

static uint64_t own_missed_ms(const struct node_core *node, const struct node_peer *peer)
{
    uint64_t ms = node->now_ms - peer->reached_ms;
    return ms < MISSED_MS ? 0 : ms;
}

struct node_life node_life_of(const struct node_health *health, const struct node_peer *peer)
{
    const struct node_core *node = health->node;
    const struct peer_links *known = links_of(health, peer);
    bool is_seen_later = known->seen_ms > peer->heard_ms && !TORC_MUTANT(PARTIAL_ONE_JUDGE);
    uint64_t silent_ms = node->now_ms - (is_seen_later ? known->seen_ms : peer->heard_ms);
    return (struct node_life){.silent_ms = silent_ms,
                              .incarnation = known->incarnation,
                              .is_full = own_missed_ms(node, peer) == 0
                                             ? node_peer_is_full(health, peer)
                                             : known->is_full,
                              .is_steady = silent_ms < NODE_SILENT_MS &&
                                           node->now_ms - known->returned_ms >= NODE_SILENT_MS};
}

static uint64_t missed_ms(const struct node_health *health, uint32_t listener, uint32_t speaker)
{
    const struct node_core *node = health->node;
    const struct node_links *links = health->links;
    if (listener == node->config.id) {
        const struct peer_links *known = find(links, speaker);
        return known == NULL ? 0 : own_missed_ms(node, &node->peers[known - links->peers]);
    }
    const struct peer_links *teller = find(links, listener);
    if (teller == NULL || node->now_ms - teller->told_ms >= NODE_SILENT_MS)
        return 0;
    for (size_t i = 0; i < teller->missed_count; i++) {
        if (teller->missed[i].node == speaker)
            return teller->missed[i].ms;
    }
    return 0;
}

uint64_t node_link_down_ms(const struct node_health *health, uint32_t one, uint32_t other)
{
    uint64_t there_ms = missed_ms(health, other, one), back_ms = missed_ms(health, one, other);
    return there_ms > back_ms ? there_ms : back_ms;
}

bool node_has_path_to(const struct node_health *health, uint32_t id)
{
    const struct node_core *node = health->node;
    bool has_path = node_link_down_ms(health, node->config.id, id) < NODE_SILENT_MS;
    for (size_t i = 0; i < node->peer_count && !has_path; i++)
        has_path = node_link_down_ms(health, node->config.id, node->peers[i].id) < NODE_SILENT_MS &&
                   node_link_down_ms(health, node->peers[i].id, id) < NODE_SILENT_MS;
    return has_path;
}

/* ---- What leaves ---- */

void node_links_tick(struct node_health *health)
{
    const struct node_core *node = health->node;
    struct node_links *links = health->links;
    links->sighting_count = 0;
    for (size_t i = 0; i < node->peer_count; i++) {
        const struct node_peer *peer = &node->peers[i];
        struct peer_links *known = links_of(health, peer);
        known->is_full = node_life_of(health, peer).is_full;
        if (own_missed_ms(node, peer) == 0 && node->now_ms >= known->wanted_until_ms)
            continue;
        links->sightings =
            base_array_reserve(node->allocator, links->sightings, &links->sightings_capacity,
                               links->sighting_count + 1, sizeof(*links->sightings));
        Torc__Wire__Sighting *sighting = &links->sightings[links->sighting_count++];
        torc__wire__sighting__init(sighting);
        sighting->node = peer->id;
        sighting->missed_ms = own_missed_ms(node, peer);
        sighting->incarnation = known->incarnation;
        sighting->number = known->number;
        sighting->age_ms = node->now_ms - known->seen_ms;
        sighting->is_full = known->is_full;
    }
    links->pointers =
        base_array_reserve(node->allocator, links->pointers, &links->pointers_capacity,
                           links->sighting_count, sizeof(Torc__Wire__Sighting *));
    for (size_t i = 0; i < links->sighting_count; i++)
        links->pointers[i] = &links->sightings[i];
}

void node_links_tell(const struct node_health *health, Torc__Wire__Pulse *pulse)
{
    pulse->sightings = health->links->pointers;
    pulse->n_sightings = health->links->sighting_count;
}
