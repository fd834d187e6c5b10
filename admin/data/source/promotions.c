#include "admin/data/source/promotions.h"

#include <string.h>

#include "admin/data/source/visit.h"
#include "lib/base/slice.h"

enum {
    VISIT_INTERVAL_MS = 1000,
    UNREACHABLE_INTERVAL_MS = 10000,
    /* A visit sends the password, and another server may get the address of a replica that is gone. */
    FORGET_MS = 600000,
};

/* If all places are taken, replaces the replica that has been gone longest. */
static void listed_note(struct admin_source_promotions *promotions,
                        const struct admin_source_peer *peer, uint64_t now_ms)
{
    struct admin_source_watched *place = promotions->replicas;
    for (size_t i = 0; i < ADMIN_SOURCE_WATCHED_MAX; i++) {
        struct admin_source_watched *replica = &promotions->replicas[i];
        bool is_same = admin_source_peer_equal(&replica->peer, peer);
        if (is_same || replica->listed_ms < place->listed_ms)
            place = replica;
        if (is_same)
            break;
    }
    *place = (struct admin_source_watched){*peer, now_ms, now_ms + 1, false};
}

static void replica_visit(struct admin_source_watched *replica, const struct admin_source *source,
                          const char *id, uint64_t now_ms)
{
    struct admin_source_visit visit;
    bool answers = admin_source_visit_begin(source, &replica->peer, ADMIN_SOURCE_VISIT_MS, &visit);
    replica->visit_at_ms = now_ms + (answers ? VISIT_INTERVAL_MS : UNREACHABLE_INTERVAL_MS);
    if (answers) {
        /* A primary forgets its earlier id when it frees its backlog. */
        replica->is_promoted =
            !admin_source_is_replica(visit.info) &&
            (replica->is_promoted ||
             base_slice_is(admin_source_info_text(visit.info, "master_replid2"), id));
        admin_source_visit_end(&visit);
    }
    if (!replica->is_promoted && now_ms - replica->listed_ms > FORGET_MS)
        *replica = (struct admin_source_watched){.peer.port = 0};
}

const struct admin_source_peer *
admin_source_promotions_look(struct admin_source_promotions *promotions,
                             const struct admin_source *source, struct base_bytes info,
                             uint64_t now_ms)
{
    struct admin_source_peer listed[ADMIN_SOURCE_WATCHED_MAX];
    const struct base_bytes id = admin_source_info_text(info, "master_replid");
    if (!base_slice_is(id, promotions->id))
        memset(promotions, 0, sizeof(*promotions));
    if (admin_source_is_replica(info) || !admin_source_id_read(id, promotions->id))
        return NULL;
    size_t count = admin_source_replicas_find(info, listed, ADMIN_SOURCE_WATCHED_MAX);
    for (size_t i = 0; i < count; i++)
        listed_note(promotions, &listed[i], now_ms);

    struct admin_source_watched *due = NULL;
    for (size_t i = 0; i < ADMIN_SOURCE_WATCHED_MAX; i++) {
        struct admin_source_watched *replica = &promotions->replicas[i];
        if (replica->peer.port != 0 &&
            replica->visit_at_ms <= (due != NULL ? due->visit_at_ms : now_ms))
            due = replica;
    }
    /* A server that shuts down waits for the caller to detach. */
    if (due != NULL && !admin_source_is_shutting_down(info))
        replica_visit(due, source, promotions->id, now_ms);
    for (size_t i = 0; i < ADMIN_SOURCE_WATCHED_MAX; i++) {
        if (promotions->replicas[i].is_promoted)
            return &promotions->replicas[i].peer;
    }
    return NULL;
}
