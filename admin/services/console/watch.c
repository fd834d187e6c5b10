#include "admin/services/console/watch.h"

#include <stdlib.h>

#include "admin/cli/json.h"
#include "admin/cli/report.h"
#include "admin/client/hot.h"
#include "admin/client/map.h"
#include "admin/client/tenants.h"
#include "admin/client/txns.h"
#include "admin/services/console/fields.h"
#include "admin/services/console/series.h"
#include "admin/services/console/slow.h"
#include "admin/services/console/state.h"
#include "admin/services/console/usage.h"
#include "admin/inspect/status/advice.h"
#include "lib/base/assert.h"
#include "lib/base/clock.h"

enum { TXN_SHARDS_MAX = 16, TXNS_SHOWN_MAX = 50, HOT_SHOWN_MAX = 20, GAP_MS_MAX = 2500 };
enum { NAMING_INTERVAL_MS = 60000 }; /* Naming reads thousands of keys. */

/* ---- Transactions ---- */

struct txn_asking {
    const struct admin_status *status;
    uint64_t locks_of;
    struct admin_txn_answer answers[TXN_SHARDS_MAX];
    const char *failures[TXN_SHARDS_MAX];
    size_t count;
};

static void shard_choose(struct txn_asking *asking, uint32_t shard)
{
    for (size_t i = 0; i < asking->count; i++) {
        if (asking->answers[i].shard == shard)
            return;
    }
    if (shard != CLUSTER_PLACEMENT_GROUP && asking->count < TXN_SHARDS_MAX)
        asking->answers[asking->count++].shard = shard;
}

/* Each answer repeats the whole status of its node, so a thousand questions a second would load the cluster.
 * With many shards, only those with the oldest locks are asked, and their coordinators. Returns whether
 * all shards are asked. */
static bool shards_choose(struct txn_asking *asking, const struct cluster_map *map)
{
    const struct admin_status *status = asking->status;
    if (map->group_count <= TXN_SHARDS_MAX + 1) {
        for (uint32_t i = 0; i < map->group_count; i++)
            shard_choose(asking, map->groups[i].id);
        return true;
    }
    const struct admin_replica_report *taken[TXN_SHARDS_MAX / 2];
    for (size_t count = 0; count < TXN_SHARDS_MAX / 2; count++) {
        const struct admin_replica_report *oldest = NULL;
        for (struct admin_visit at = {0}; admin_status_visit_replica(status, &at);) {
            bool is_older = at.replica->lock_age_ms > (oldest == NULL ? 0 : oldest->lock_age_ms);
            for (size_t k = 0; k < count; k++)
                is_older = is_older && taken[k] != at.replica;
            oldest = is_older ? at.replica : oldest;
        }
        if (oldest == NULL)
            break;
        taken[count] = oldest;
        shard_choose(asking, oldest->group);
        shard_choose(asking, oldest->lock_coordinator);
    }
    return false;
}

static void shard_ask(struct admin_caller *caller, size_t index, void *context)
{
    struct txn_asking *asking = context;
    asking->failures[index] =
        admin_txn_ask(caller, asking->status, asking->locks_of, &asking->answers[index]);
}

/* Also gets the locks of the transaction that was the oldest in `before`, if it is still there. */
static json_t *txns_gather(const struct admin_view *view, const json_t *before)
{
    const json_t *oldest = json_array_get(json_object_get(before, "list"), 0);
    struct txn_asking asking = {.status = &view->status,
                                .locks_of = strtoull(field_text(oldest, "id"), NULL, 16)};
    bool is_whole = shards_choose(&asking, &view->map);
    admin_ask_each(&view->status.cluster, asking.count, shard_ask, &asking);
    json_t *missing = json_array();
    size_t answered = 0;
    for (size_t i = 0; i < asking.count; i++) {
        if (asking.failures[i] != NULL)
            ADMIN_JSON_APPEND(missing, "shard", asking.answers[i].shard, "why", asking.failures[i]);
        if (asking.answers[i].txns != NULL)
            asking.answers[answered++] = asking.answers[i];
    }
    json_t *list = admin_txn_join(asking.answers, answered);
    size_t count = json_array_size(list);
    while (json_array_size(list) > TXNS_SHOWN_MAX)
        json_array_remove(list, json_array_size(list) - 1);
    admin_txn_answers_free(asking.answers, answered);
    return ADMIN_JSON("list", list, "count", count, "all_asked", is_whole, "missing", missing);
}

/* ---- The watch ---- */

int admin_watch_open(struct admin_watch *watch, const struct admin_target_options *where)
{
    admin_timeline_init(&watch->timeline);
    watch->series = admin_series_new();
    watch->slow_commands = json_array();
    watch->meter = (struct admin_meter){0};
    watch->state = watch->activity = watch->names = NULL;
    watch->looked_ms = watch->usage_ms = watch->named_ms = watch->slow_looks = 0;
    watch->where = *where;
    watch->advised_version = 0;
    return admin_view_open(&watch->view, where);
}

void admin_watch_close(struct admin_watch *watch)
{
    admin_view_close(&watch->view);
    admin_timeline_fini(&watch->timeline);
    admin_meter_fini(&watch->meter);
    json_decref(watch->series);
    json_decref(watch->slow_commands);
    json_decref(watch->state);
    json_decref(watch->activity);
    json_decref(watch->names);
}

/* The advice must be that of a `status` that starts now, so it must know the processes that a dev cluster has gained.
 * Its commands must name a node that answers, since the one on the command line may be the dead one. */
static void advice_renew(struct admin_watch *watch)
{
    static struct admin_target target;
    const struct admin_view *view = &watch->view;
    if (watch->advised_version != view->map.version &&
        admin_target_find(&watch->where, &target) == 0)
        admin_advice_set_target(&target);
    watch->advised_version = view->map.version;
    for (uint32_t i = 0; watch->where.nodes != NULL && i < view->map.node_count; i++) {
        if (view->reports[i] == NULL)
            continue;
        ADMIN_STORE(watch->address, "%s", view->map.nodes[i].address);
        admin_cluster_option_add("--nodes", watch->address);
        return;
    }
}

static void activity_gather(struct admin_watch *watch)
{
    uint64_t began_ms = admin_now_ms();
    json_t *txns = watch->view.status.map == NULL
                       ? json_null()
                       : txns_gather(&watch->view, json_object_get(watch->activity, "txns"));
    json_decref(watch->activity);
    watch->activity =
        ADMIN_JSON("txns", txns, "hot", admin_hot_gather(&watch->view.status, HOT_SHOWN_MAX),
                   "slow", json_incref(watch->slow_commands), "tenants",
                   admin_tenants_json(&watch->view.status, &watch->view.map.quotas));
    bool is_slow = admin_now_ms() - began_ms >= ADMIN_STATUS_TIMEOUT_MS;
    watch->slow_looks = is_slow ? watch->slow_looks + 1 : 0;
}

/* A node that dies just after its first answer lets each further question of that look time out, and only the
 * next look finds it silent. So events after a long look get the time of its beginning. */
static uint64_t events_time(struct admin_watch *watch, uint64_t at_ms)
{
    uint64_t last_ms = watch->looked_ms;
    watch->looked_ms = at_ms;
    return last_ms != 0 && at_ms > last_ms + GAP_MS_MAX ? last_ms + 1 : at_ms;
}

/* Gives the new state the shard that each vnode had before its present one. The map does not keep that, so only
 * the moves that the console has seen are known. The zeroes at the end are left out. */
static void origins_add(const json_t *before, json_t *state)
{
    const json_t *old_ring = json_object_get(before, "ring");
    const json_t *old_owners = json_object_get(old_ring, "owners");
    const json_t *old_origins = json_object_get(old_ring, "came_from");
    json_t *ring = json_object_get(state, "ring"), *origins = json_array();
    const json_t *owners = json_object_get(ring, "owners");
    for (size_t v = 0; v < json_array_size(owners); v++) {
        json_t *origin = json_array_get(old_owners, v);
        if (json_equal(origin, json_array_get(owners, v)))
            origin = json_array_get(old_origins, v);
        if (json_integer_value(origin) == 0)
            continue;
        while (json_array_size(origins) < v)
            json_array_append_new(origins, json_integer(0));
        json_array_append(origins, origin);
    }
    ADMIN_JSON_SET(ring, "came_from", origins);
}

static void traffic_add(struct admin_watch *watch, json_t *state, uint64_t at_ms)
{
    struct admin_routers routers;
    size_t count;
    admin_routers_join(&watch->view.status, &routers);
    struct admin_client_source *sources =
        admin_client_sources(&watch->view.status, &routers, &count);
    ADMIN_JSON_SET(state, "traffic", admin_meter_look(&watch->meter, sources, count));
    json_decref(watch->slow_commands);
    watch->slow_commands = admin_slow_commands(&routers, at_ms);
    free(sources);
    admin_routers_free(&routers);
}

char *admin_watch_look(struct admin_watch *watch)
{
    uint64_t at_ms = base_clock_ms(CLOCK_REALTIME);
    admin_view_refresh(&watch->view);
    advice_renew(watch);
    json_t *state = admin_status_has_answer(&watch->view.status)
                        ? admin_console_state(&watch->view, at_ms)
                        : NULL;
    if (state != NULL)
        traffic_add(watch, state, at_ms);
    admin_timeline_add(&watch->timeline, events_time(watch, at_ms), watch->state, state);
    admin_series_add(watch->series, at_ms, watch->state, state);
    if (state != NULL) {
        origins_add(watch->state, state);
        json_decref(watch->state);
        watch->state = state;
        activity_gather(watch);
    }
    json_t *report = ADMIN_JSON(
        "at_ms", at_ms, "usage_ms", watch->usage_ms, "lost_ms", watch->timeline.lost_ms, "cluster",
        admin_json_shared(watch->state), "activity", admin_json_shared(watch->activity), "series",
        json_incref(watch->series), "events", json_incref(watch->timeline.events));
    char *text = json_dumps(report, JSON_COMPACT | JSON_REAL_PRECISION(15));
    TORC_ASSERT(text != NULL);
    json_decref(report);
    return text;
}

char *admin_watch_usage(struct admin_watch *watch)
{
    const struct admin_status *status = &watch->view.status;
    uint64_t at_ms = base_clock_ms(CLOCK_REALTIME);
    /* A node has probably just died. Waiting for it again would keep the news from the page for seconds. */
    if (watch->slow_looks == 1)
        return NULL;
    /* If the clock was set back, the difference is huge, and the usage is due. */
    if (status->map == NULL || at_ms - watch->usage_ms < admin_console_usage_interval_ms(
                                                             admin_map_vnode_count(status->map)))
        return NULL;
    struct admin_figures figures;
    watch->usage_ms = at_ms;
    admin_figures_ask(status, status->map, &figures);
    if (figures.knows_any && at_ms - watch->named_ms >= NAMING_INTERVAL_MS) {
        watch->named_ms = at_ms;
        json_decref(watch->names);
        watch->names = admin_console_usage_names(status, &figures);
    }
    char *text = admin_console_usage(&figures, watch->names);
    admin_figures_free(&figures);
    return text;
}
