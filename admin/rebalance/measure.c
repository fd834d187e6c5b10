#include "admin/rebalance/measure.h"

#include <string.h>

#include "admin/cli/report.h"
#include "admin/client/look.h"
#include "admin/rebalance/move_compare.h"

enum { MEASURE_MS = 500, SOURCES_MAX = 4, BUSY_ENTRIES = 25 };

/* ---- The load ---- */

static uint64_t request_messages(const Torc__Wire__StatusReply *node)
{
    for (size_t i = 0; i < node->n_counters; i++) {
        if (strcmp(node->counters[i]->name, "request_messages") == 0)
            return node->counters[i]->value;
    }
    return 0;
}

struct move_load admin_measure_load(const struct admin_status *before,
                                    const struct admin_status *after, uint32_t shard)
{
    size_t first_at, last_at;
    const Torc__Wire__ReplicaStatus *first = admin_status_leader(before, shard, &first_at);
    const Torc__Wire__ReplicaStatus *last = admin_status_leader(after, shard, &last_at);
    if (first == NULL || last == NULL || first->replica != last->replica)
        return (struct move_load){.has_clients = false};
    const Torc__Wire__StatusReply *was = before->nodes[first_at].reply,
                                  *node = after->nodes[last_at].reply;
    /* The processors as they were before this command gave them work. */
    struct move_load load = {.processors = {was->processors, was->processors_busy_percent}};
    /* Nodes of an earlier version report no load, but their logs show whether clients write. */
    if (node->processors == 0 && last->writing_ms == 0 &&
        last->decided > first->decided + BUSY_ENTRIES)
        load.writing_percent = 100;
    if (first->writing_ms < last->writing_ms && was->uptime_ms < node->uptime_ms)
        load.writing_percent = (uint32_t)((last->writing_ms - first->writing_ms) * 100 /
                                          (node->uptime_ms - was->uptime_ms));
    load.has_clients = load.writing_percent > 0 || request_messages(node) > request_messages(was);
    return load;
}

/* ---- The speed ---- */

struct reading {
    struct admin_caller *caller;
    const char *address;
    uint64_t until_ms;
    uint64_t vnodes,
        rows; /* The vnodes that were read to their end, and the rows of a further one. */
};

/* Returns false if the time is over, or the leader does not tell its rows. */
static bool vnode_read(struct reading *reading, uint32_t shard, uint32_t vnode)
{
    Torc__Wire__VnodeRowsRequest request = TORC__WIRE__VNODE_ROWS_REQUEST__INIT;
    Torc__Wire__StatusReply *page = NULL;
    bool more = true, told = true;
    request.group = shard;
    request.vnode = vnode;
    while (more && told && admin_now_ms() < reading->until_ms) {
        Torc__Wire__StatusReply *next =
            admin_move_rows_ask(reading->caller, reading->address, &request);
        torc__wire__status_reply__free_unpacked(page, NULL);
        page = next;
        const Torc__Wire__VnodeRows *rows = page == NULL ? NULL : page->vnode_rows;
        told = rows != NULL;
        more = !told || rows->more;
        if (told && rows->n_rows > 0) {
            reading->rows += rows->n_rows;
            request.after = rows->rows[rows->n_rows - 1]->key;
        }
    }
    torc__wire__status_reply__free_unpacked(page, NULL);
    if (!more) {
        reading->vnodes++;
        reading->rows = 0;
    }
    return !more;
}

/* Lets the shard's leader read vnodes that it is to give, for at most about `ms`. Adds the result to
 * the plan's speed. */
static void source_measure(const struct admin_status *status, struct admin_plan *plan,
                           const struct admin_plan_shard *shard, uint64_t ms)
{
    size_t at;
    if (admin_status_leader(status, shard->id, &at) == NULL)
        return;
    uint64_t from_ms = admin_now_ms();
    struct reading reading = {.caller = admin_caller_new(&status->cluster),
                              .address = status->nodes[at].address,
                              .until_ms = from_ms + ms};
    for (uint32_t v = 0; v < plan->vnode_count; v++) {
        bool moves = plan->places[v].owner == shard->id && plan->targets[v] != shard->id;
        if (moves && !vnode_read(&reading, shard->id, v))
            break;
    }
    uint64_t took_ms = admin_now_ms() - from_ms;
    admin_caller_free(reading.caller);
    if (reading.vnodes + reading.rows == 0)
        return;
    double keys = (double)shard->size.keys / shard->owns; /* The keys of one vnode. */
    double part =
        (double)reading.rows / (keys > (double)reading.rows ? keys : (double)reading.rows + 1);
    const Torc__Wire__StatusReply *node = status->nodes[at].reply;
    plan->speed.read_vnodes += (double)reading.vnodes + part;
    plan->speed.read_ms += took_ms;
    if (node->disk_ms + node->link_ms > plan->speed.entry_ms)
        plan->speed.entry_ms = node->disk_ms + node->link_ms;
}

/* Asks one leader after the other, so that they do not slow each other down on one machine. */
static void speed_measure(const struct admin_status *status, struct admin_plan *plan)
{
    const struct admin_plan_shard *sources[SOURCES_MAX];
    size_t count = 0;
    for (size_t i = 0; i < plan->shard_count && count < SOURCES_MAX; i++) {
        if (plan->shards[i].gives > 0)
            sources[count++] = &plan->shards[i];
    }
    for (size_t i = 0; i < count; i++)
        source_measure(status, plan, sources[i], MEASURE_MS / count);
}

void admin_measure(const struct admin_target *target, struct admin_plan *plan)
{
    static struct admin_status before, after;
    admin_status_discover(target, &before);
    uint64_t from_ms = admin_now_ms();
    speed_measure(&before, plan);
    uint64_t took_ms = admin_now_ms() - from_ms;
    if (took_ms < MEASURE_MS)
        admin_sleep_ms((unsigned)(MEASURE_MS - took_ms));
    admin_status_discover(target, &after);
    for (size_t i = 0; i < plan->shard_count; i++)
        plan->shards[i].load = admin_measure_load(&before, &after, plan->shards[i].id);
    admin_status_free(&before);
    admin_status_free(&after);
}
