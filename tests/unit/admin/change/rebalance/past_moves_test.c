#include "admin/change/rebalance/past_moves.h"
#include "tests/unit/admin/blank.h"

#include <criterion/criterion.h>
#include <string.h>

enum { BUCKETS = 3 };

/* One node that leads shard 1, where vnodes had no owner for 2, 5 and 90 ms. */
struct cluster {
    struct admin_status status;
    struct admin_node_report report;
    struct admin_replica_report replica;
    struct admin_outage outages[BUCKETS];
};

static void cluster_make(struct cluster *cluster, const uint64_t vnodes[BUCKETS])
{
    static const uint32_t times_ms[BUCKETS] = {2, 5, 90};
    memset(cluster, 0, sizeof(*cluster));
    blank_node(&cluster->report);
    cluster->replica = admin_unreported;
    for (size_t i = 0; i < BUCKETS; i++) {

        cluster->outages[i].ms = times_ms[i];
        cluster->outages[i].vnodes = vnodes[i];
    }
    cluster->replica.group = 1;
    cluster->replica.outage_count = BUCKETS;
    cluster->replica.outages = cluster->outages;
    cluster->replica.uncompared = vnodes[0];
    cluster->report.node = cluster->report.incarnation = 1;
    cluster->report.replica_count = 1;
    cluster->report.replicas = &cluster->replica;
    cluster->status.count = 1;
    cluster->status.nodes[0].report = &cluster->report;
}

/* Median and worst time are those of all vnodes that left the shard. */
Test(past_moves, median_and_worst)
{
    static struct cluster now;
    static struct admin_past_moves past;
    cluster_make(&now, (const uint64_t[]){2, 3, 1});
    admin_past_moves_read(&now.status, NULL, 1, &past);
    cr_assert_eq(past.vnodes, 6);
    cr_assert_eq(past.uncompared, 2);
    cr_assert_eq(admin_past_moves_median_ms(&past), 5);
    cr_assert_eq(admin_past_moves_worst_ms(&past), 90);
    json_t *json = admin_past_moves_json(&past);
    cr_assert_eq(json_array_size(json_object_get(json, "times")), BUCKETS);
    json_decref(json);
    cluster_make(&now, (const uint64_t[]){3, 2, 1});
    admin_past_moves_read(&now.status, NULL, 0, &past);
    cr_assert_eq(admin_past_moves_median_ms(&past), 2);
    admin_past_moves_read(&now.status, NULL, 2, &past);
    cr_assert_eq(past.vnodes + past.uncompared, 0);
    cr_assert_eq(admin_past_moves_median_ms(&past) + admin_past_moves_worst_ms(&past), 0);
}

/* Earlier counts are subtracted, unless the node has started again since and counts from 0. */
Test(past_moves, only_what_came_since)
{
    static struct cluster before, now;
    static struct admin_past_moves past;
    cluster_make(&before, (const uint64_t[]){4, 0, 1});
    cluster_make(&now, (const uint64_t[]){5, 7, 1});
    admin_past_moves_read(&now.status, &before.status, 0, &past);
    cr_assert_eq(past.vnodes, 8);
    cr_assert_eq(past.uncompared, 1);
    cr_assert_eq(admin_past_moves_worst_ms(&past), 5);
    now.report.incarnation++;
    admin_past_moves_read(&now.status, &before.status, 0, &past);
    cr_assert_eq(past.vnodes, 13);
}
