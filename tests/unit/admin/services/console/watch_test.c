#include "admin/services/console/watch.h"

#include <criterion/criterion.h>

#include "admin/cli/report.h"
#include "admin/client/dev_file.h"
#include "admin/inspect/status/advice.h"
#include "admin/services/console/fields.h"
#include "tests/unit/admin/mock.h"

#define DEV_ID "0123456789abcdef0123456789abcdef"

static struct mock mock;
static struct admin_watch watch;

static void watch_start(uint32_t shards)
{
    mock_start(&mock, &(struct mock_options){.shards = shards});
    cr_assert_eq(admin_watch_open(&watch, &(struct admin_target_options){.nodes = mock.address}),
                 0);
}

static json_t *look(void)
{
    char *text = admin_watch_look(&watch);
    json_t *report = json_loads(text, 0, NULL);
    free(text);
    return report;
}

Test(watch, a_lost_cluster_keeps_its_last_state)
{
    watch_start(2);
    json_t *first = look();
    mock_stop(&mock);
    json_t *second = look();
    cr_assert_eq(admin_json_get_number(first, "lost_ms"), 0);
    cr_assert_geq(admin_json_get_number(second, "lost_ms"), admin_json_get_number(first, "at_ms"));
    cr_assert(json_equal(json_object_get(first, "cluster"), json_object_get(second, "cluster")));
    /* The mock lists no transactions, so each shard that was asked is missing. */
    cr_assert_eq(
        json_array_size(json_object_get(json_object_get(watch.activity, "txns"), "missing")), 2);
    json_decref(first);
    json_decref(second);
    admin_watch_close(&watch);
}

Test(watch, events_after_a_long_look_get_the_time_of_its_beginning)
{
    watch_start(1);
    json_decref(look());
    mock_stop(&mock);
    json_int_t began_ms = (json_int_t)(watch.looked_ms -= 5000);
    json_decref(look());
    cr_assert_eq(watch.timeline.lost_ms, began_ms + 1);
    admin_watch_close(&watch);
}

Test(watch, many_shards_without_locks_are_not_asked_for_transactions)
{
    watch_start(17);
    json_decref(look());
    const json_t *txns = json_object_get(watch.activity, "txns");
    cr_assert(json_is_false(json_object_get(txns, "all_asked")));
    cr_assert_eq(json_array_size(json_object_get(txns, "missing")), 0);
    admin_watch_close(&watch);
    mock_stop(&mock);
}

/* The mock reports no usage. */
Test(watch, the_usage_is_asked_for_only_when_it_is_due)
{
    watch_start(2);
    char *usage = admin_watch_usage(&watch);
    cr_assert(strstr(usage, "no leader that answers\",\"shards\":[],\"vnodes\":null"), "%s", usage);
    free(usage);
    json_t *report = look();
    cr_assert_eq(admin_json_get_number(report, "usage_ms"), (json_int_t)watch.usage_ms);
    json_decref(report);
    watch.usage_ms = admin_unix_ms();
    cr_assert_null(admin_watch_usage(&watch));
    watch.usage_ms -= 3000;
    usage = admin_watch_usage(&watch);
    cr_assert_not_null(usage);
    free(usage);
    admin_watch_close(&watch);
    mock_stop(&mock);
}

/* Each vnode of the mock has one key. */
Test(watch, the_largest_vnodes_are_named)
{
    static const uint64_t bytes[MOCK_VNODES] = {[9] = MOCK_VALUE_SIZE};
    mock_start(&mock, &(struct mock_options){.shards = 2, .vnode_bytes = bytes});
    cr_assert_eq(admin_watch_open(&watch, &(struct admin_target_options){.nodes = mock.address}),
                 0);
    char *usage = admin_watch_usage(&watch);
    cr_assert(strstr(usage, "\"names\":{\"9\":\"a key\"}"), "%s", usage);
    free(usage);
    admin_watch_close(&watch);
    mock_stop(&mock);
}

Test(watch, a_vnode_that_has_moved_keeps_its_origin)
{
    watch_start(2);
    json_decref(look());
    json_t *ring = json_object_get(watch.state, "ring");
    cr_assert_eq(json_array_size(json_object_get(ring, "came_from")), 0);
    json_array_set_new(json_object_get(ring, "owners"), 2, json_integer(7));
    for (int i = 0; i < 2; i++) {
        json_decref(look());
        char *text = json_dumps(json_object_get(json_object_get(watch.state, "ring"), "came_from"),
                                JSON_COMPACT);
        cr_assert_str_eq(text, "[0,0,7]");
        free(text);
    }
    admin_watch_close(&watch);
    mock_stop(&mock);
}

Test(watch, the_advice_knows_a_process_that_a_dev_cluster_has_gained)
{
    static struct admin_dev dev = {.phase = ADMIN_DEV_READY,
                                   .cluster = DEV_ID,
                                   .storage = {DEV_ID, DEV_ID},
                                   .node_count = 1,
                                   .shard_count = 1,
                                   .port = 1024};
    ADMIN_STORE(dev.dir, "%s/dev-XXXXXX", getenv("TEST_TMPDIR"));
    watch_start(1);
    watch.where = (struct admin_target_options){.dir = mkdtemp(dev.dir)};
    for (; dev.node_count <= 2; dev.node_count++) {
        cr_assert_eq(admin_dev_store(&dev), 0);
        watch.view.map.version++;
        json_decref(look());
        cr_assert_eq(admin_advice_dev_process("tcp://127.0.0.1:1026"), dev.node_count == 2 ? 2 : 0);
    }
    admin_watch_close(&watch);
    mock_stop(&mock);
}
