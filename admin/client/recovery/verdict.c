#include "admin/client/recovery/verdict.h"

#include "lib/base/mutant.h"
#include "shard/move/vnode.h"

/* The reports' claims on one vnode. */
struct claims {
    uint32_t whole; /* The shard with the newest whole copy. 0: none has one. */
    uint64_t whole_epoch;
    uint32_t partial; /* The shard with the most rows. 0: none has a row. */
    uint64_t partial_rows;
    uint64_t highest_epoch; /* The highest that any shard has. */
    bool was_listed;        /* By an unfinished earlier run. */
};

bool admin_recover_report_is_valid(const Torc__Wire__ShardReport *report, uint32_t vnode_bits)
{
    bool is_valid = report != NULL;
    for (size_t i = 0; is_valid && i < report->n_vnodes; i++)
        is_valid = report->vnodes[i]->vnode >> vnode_bits == 0;
    for (size_t i = 0; is_valid && i < report->n_listed; i++)
        is_valid = report->listed[i] >> vnode_bits == 0;
    return is_valid;
}

/* A sealed vnode still has all its rows. A leaving one may not: its deletion may have begun. */
static void add_claim(struct claims *claims, uint32_t shard, const Torc__Wire__VnodeReport *vnode)
{
    bool is_whole = vnode->state == MOVE_OWNED || vnode->state == MOVE_SEALED;
    if (is_whole && (claims->whole == 0 || vnode->epoch > claims->whole_epoch)) {
        claims->whole = shard;
        claims->whole_epoch = vnode->epoch;
    }
    if (vnode->rows > claims->partial_rows) {
        claims->partial = shard;
        claims->partial_rows = vnode->rows;
    }
}

static void add_report(uint32_t shard, const Torc__Wire__ShardReport *report, struct claims *all)
{
    for (size_t i = 0; i < report->n_vnodes; i++) {
        const Torc__Wire__VnodeReport *vnode = report->vnodes[i];
        struct claims *claims = &all[vnode->vnode];
        if (vnode->epoch > claims->highest_epoch)
            claims->highest_epoch = vnode->epoch;
        if (!report->closed)
            add_claim(claims, shard, vnode);
    }
    /* An earlier run has given these vnodes whole copies in name only. */
    for (size_t i = 0; i < report->n_listed; i++)
        all[report->listed[i]].was_listed = true;
}

/* Returns the shard if its log is open, or else the first shard with an open log. 0: there is none. */
static uint32_t open_shard(const struct cluster_map *map,
                           const Torc__Wire__ShardReport *const *reports, uint32_t wanted)
{
    const struct cluster_map_group *group = cluster_map_find_group(map, wanted);
    if (group != NULL && group > map->groups && !reports[group - map->groups - 1]->closed)
        return wanted;
    for (uint32_t i = 1; i < map->group_count; i++) {
        if (!reports[i - 1]->closed)
            return map->groups[i].id;
    }
    return 0;
}

bool admin_recover_verdict_make(const struct cluster_map *map,
                                const Torc__Wire__ShardReport *const *reports,
                                struct admin_recover_verdict *ret_verdict)
{
    if (open_shard(map, reports, map->targets[0]) == 0)
        return false;
    size_t count = (size_t)1 << map->vnode_bits;
    struct claims *all = base_alloc_zero(map->allocator, count * sizeof(*all));
    struct admin_recover_verdict verdict = {
        .vnode_count = count,
        .owners = base_alloc(map->allocator, count * sizeof(uint32_t)),
        .listed = base_alloc(map->allocator, count * sizeof(uint32_t))};
    uint64_t most_swaps = 0;
    for (uint32_t i = 1; i < map->group_count; i++) {
        const Torc__Wire__ShardReport *report = reports[i - 1];
        add_report(map->groups[i].id, report, all);
        if (report->clock > verdict.clock)
            verdict.clock = report->clock;
        if (report->swaps > most_swaps) {
            most_swaps = report->swaps;
            verdict.table = report->table;
        }
    }
    for (uint32_t vnode = 0; vnode < count; vnode++) {
        const struct claims *claims = &all[vnode];
        verdict.owners[vnode] = claims->whole != 0 ? claims->whole
                                : claims->partial != 0
                                    ? claims->partial
                                    : open_shard(map, reports, map->targets[vnode]);
        /* A higher epoch shows that a later owner has served the vnode, and its copy is gone. */
        bool is_older =
            claims->highest_epoch > claims->whole_epoch || map->epochs[vnode] > claims->whole_epoch;
        if (claims->whole == 0 || (is_older && !TORC_MUTANT(RECOVER_OLDER_UNLISTED)) ||
            (claims->was_listed && !TORC_MUTANT(RECOVER_LIST_IN_TOOL)))
            verdict.listed[verdict.listed_count++] = vnode;
    }
    base_free(map->allocator, all, count * sizeof(*all));
    *ret_verdict = verdict;
    return true;
}

void admin_recover_verdict_fini(struct admin_recover_verdict *verdict,
                                const struct base_allocator *allocator)
{
    base_free(allocator, verdict->owners, verdict->vnode_count * sizeof(uint32_t));
    base_free(allocator, verdict->listed, verdict->vnode_count * sizeof(uint32_t));
    *verdict = (struct admin_recover_verdict){0};
}
