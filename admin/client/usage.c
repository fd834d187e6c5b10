#include "admin/client/usage.h"

#include <string.h>

#include "admin/cli/text.h"
#include "admin/cli/wait.h"
#include "admin/client/map.h"
#include "admin/client/messages.h"
#include "lib/base/alloc.h"
#include "lib/base/assert.h"
#include "ring/cluster/map.h"

enum {
    USAGE_TIMEOUT_MS = 3000,
    /* Nodes answer at different instants. So a vnode that moves, or a shard that is handed over, may be in no
     * answer. That is over after milliseconds. */
    GAP_TRIES = 3,
    GAP_PAUSE_MS = 50,
    WAIT_PAUSE_MS = 250,
};

/* ---- The table ---- */

struct answers {
    const struct admin_status *status;
    Torc__Wire__StatusReply *const *replies;
};

struct source { /* The leader that has told a vnode's entry. */
    uint64_t round;
    uint32_t node;
};

/* A replaced leader may not have noticed yet, so the higher round wins within a shard. Two shards tell the same
 * vnode at the end of its move, and the one that has had it for longer knows its traffic better. */
static bool is_better(const struct cluster_vnode_usage *told, uint64_t round,
                      const struct cluster_vnode_usage *kept, const struct source *source)
{
    if (kept->group == 0)
        return true;
    if (told->group == kept->group)
        return round > source->round;
    if (told->knows_bytes != kept->knows_bytes)
        return told->knows_bytes;
    return told->load_span_ms > kept->load_span_ms;
}

static void reply_take(const Torc__Wire__StatusReply *reply, struct admin_ring_usage *usage,
                       struct source *sources)
{
    for (size_t i = 0; i < reply->n_usage; i++) {
        const Torc__Wire__GroupUsage *message = reply->usage[i];
        struct cluster_vnode_usage told;
        if (!cluster_usage_is_valid(message, usage->vnode_count))
            continue;
        for (struct cluster_usage_cursor at = {0}; cluster_usage_next(message, &at, &told);) {
            if (!is_better(&told, message->round, &usage->vnodes[at.vnode], &sources[at.vnode]))
                continue;
            usage->vnodes[at.vnode] = told;
            sources[at.vnode] = (struct source){.round = message->round, .node = reply->node};
        }
    }
}

static bool is_told(const struct answers *answers, uint32_t group)
{
    for (size_t i = 0; i < answers->status->count; i++) {
        const Torc__Wire__StatusReply *reply = answers->replies[i];
        for (size_t j = 0; reply != NULL && j < reply->n_usage; j++) {
            if (reply->usage[j]->group == group)
                return true;
        }
    }
    return false;
}

/* Says why no leader has told the vnode. */
static struct admin_text gap_text(const struct answers *answers, uint32_t vnode)
{
    uint32_t group = answers->status->map->owners[vnode];
    if (is_told(answers, group))
        return admin_text("vnode %u is on its way from shard %u to another", vnode, group);
    return admin_text("shard %u has no leader that answers", group);
}

static void table_judge(const struct answers *answers, const struct source *sources,
                        struct admin_ring_usage *usage)
{
    usage->load_span_ms = UINT32_MAX;
    for (uint32_t v = 0; v < usage->vnode_count; v++) {
        const struct cluster_vnode_usage *vnode = &usage->vnodes[v];
        if (vnode->load_span_ms < usage->load_span_ms)
            usage->load_span_ms = vnode->load_span_ms;
        if (vnode->group == 0) {
            usage->why_no_bytes = usage->why_no_load = gap_text(answers, v);
            return;
        }
        if (!vnode->knows_bytes && usage->why_no_bytes.text[0] == '\0')
            usage->why_no_bytes =
                admin_text("node %u, which leads shard %u, has not counted the shard's bytes yet",
                           sources[v].node, vnode->group);
        if (vnode->load_span_ms < ADMIN_USAGE_SPAN_MIN_MS && usage->why_no_load.text[0] == '\0')
            usage->why_no_load = admin_text(
                "node %u, which leads shard %u, has seen the load of vnode %u for only %u ms",
                sources[v].node, vnode->group, v, vnode->load_span_ms);
    }
    usage->knows_bytes = usage->why_no_bytes.text[0] == '\0';
    usage->knows_load = usage->why_no_load.text[0] == '\0';
}

/* A new owner or leader counts the load from zero. While vnodes move, some vnode has always just arrived, so no
 * single round of answers has all loads. */
static void earlier_loads_take(const struct admin_ring_usage *earlier,
                               struct admin_ring_usage *usage)
{
    TORC_ASSERT(earlier->vnode_count == usage->vnode_count);
    for (uint32_t v = 0; v < usage->vnode_count; v++) {
        const struct cluster_vnode_usage *old = &earlier->vnodes[v];
        struct cluster_vnode_usage *vnode = &usage->vnodes[v];
        if (vnode->load_span_ms < ADMIN_USAGE_SPAN_MIN_MS &&
            old->load_span_ms >= ADMIN_USAGE_SPAN_MIN_MS) {
            vnode->usage.traffic = old->usage.traffic;
            vnode->load_span_ms = old->load_span_ms;
        }
    }
}

void admin_usage_from_replies(const struct admin_status *status,
                              Torc__Wire__StatusReply *const *replies,
                              const struct admin_ring_usage *earlier,
                              struct admin_ring_usage *ret_usage)
{
    TORC_ASSERT(status->map != NULL);
    const struct base_allocator *allocator = base_allocator_system();
    struct answers answers = {.status = status, .replies = replies};
    size_t count = admin_map_vnode_count(status->map);
    *ret_usage = (struct admin_ring_usage){
        .vnode_count = (uint32_t)count,
        .vnodes = base_alloc_zero(allocator, count * sizeof(*ret_usage->vnodes))};
    struct source *sources = base_alloc_zero(allocator, count * sizeof(*sources));
    for (size_t i = 0; i < status->count; i++) {
        if (replies[i] != NULL)
            reply_take(replies[i], ret_usage, sources);
    }
    if (earlier != NULL)
        earlier_loads_take(earlier, ret_usage);
    table_judge(&answers, sources, ret_usage);
    base_free(allocator, sources, count * sizeof(*sources));
}

void admin_usage_free(struct admin_ring_usage *usage)
{
    base_free(base_allocator_system(), usage->vnodes, usage->vnode_count * sizeof(*usage->vnodes));
    memset(usage, 0, sizeof(*usage));
}

struct ring_usage admin_usage_of_shard(const struct admin_ring_usage *usage,
                                       const struct cluster_map *map, uint32_t group)
{
    struct ring_usage sum = {0};
    for (uint32_t v = 0; v < usage->vnode_count && v < admin_map_vnode_count(map); v++) {
        if (map->owners[v] == group)
            ring_usage_add(&sum, &usage->vnodes[v].usage);
    }
    return sum;
}

/* ---- Asking ---- */

/* Replaces the table, which may be all zero. Returns false if a node that had answered for `status` has not
 * answered now. */
static bool ask_once(const struct admin_status *status, struct admin_ring_usage *usage)
{
    Torc__Wire__StatusReply *replies[ADMIN_TARGET_NODES_MAX];
    const char *reasons[ADMIN_TARGET_NODES_MAX];
    struct admin_ring_usage earlier = *usage;
    bool have_all_answered = true;
    admin_status_ask_more(status, &ADMIN_MESSAGE(StatusRequest, status_request, .usage = true),
                          USAGE_TIMEOUT_MS, replies, reasons);
    admin_usage_from_replies(status, replies, earlier.vnodes == NULL ? NULL : &earlier, usage);
    admin_usage_free(&earlier);
    for (size_t i = 0; i < status->count; i++) {
        if (replies[i] != NULL)
            torc__wire__status_reply__free_unpacked(replies[i], NULL);
        else if (status->nodes[i].report != NULL)
            have_all_answered = false;
    }
    return have_all_answered;
}

static bool has_gap(const struct admin_ring_usage *usage)
{
    for (uint32_t v = 0; v < usage->vnode_count; v++) {
        if (usage->vnodes[v].group == 0)
            return true;
    }
    return false;
}

static void renew(const struct admin_status *status, struct admin_ring_usage *usage)
{
    struct admin_wait wait = admin_wait_tries(GAP_TRIES, GAP_PAUSE_MS);
    while (ask_once(status, usage) && has_gap(usage) && admin_wait_next(&wait))
        continue;
}

void admin_usage_ask(const struct admin_status *status, struct admin_ring_usage *ret_usage)
{
    *ret_usage = (struct admin_ring_usage){.vnodes = NULL};
    renew(status, ret_usage);
}

bool admin_usage_wait(const struct admin_status *status, bool needs_load, unsigned timeout_ms,
                      struct admin_ring_usage *ret_usage)
{
    struct admin_wait wait = admin_wait_for(timeout_ms, WAIT_PAUSE_MS);
    for (admin_usage_ask(status, ret_usage);
         !ret_usage->knows_bytes || (needs_load && !ret_usage->knows_load);
         renew(status, ret_usage)) {
        if (!admin_wait_next(&wait))
            return false;
    }
    return true;
}
