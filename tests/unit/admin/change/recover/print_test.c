#include "admin/change/recover/print.h"

#include <criterion/criterion.h>

#include "tests/unit/admin/client/recovery/disaster.h"

static char text[16384];
static FILE *out;

static void set_up_print(void)
{
    set_up();
    out = fmemopen(text, sizeof(text), "w");
}

static void tear_down_print(void)
{
    fclose(out);
    tear_down();
}

TestSuite(print, .init = set_up_print, .fini = tear_down_print);

static bool says(const char *words)
{
    fflush(out);
    return strstr(text, words) != NULL;
}

static void dump(json_t *json)
{
    json_dumpf(json, out, JSON_COMPACT);
    json_decref(json);
}

static void set_report(uint64_t second_ms, uint32_t *listed, uint32_t listed_count)
{
    survey.map.recovery.begun = survey.map.recovery.ended = 1;
    cluster_map_set_report(
        &survey.map, &(struct cluster_map_report){.ended_ms = TIME_MS + 600000,
                                                  .group_count = 2,
                                                  .groups = (uint32_t[]){1, 2},
                                                  .times_ms = (uint64_t[]){TIME_MS, second_ms},
                                                  .listed_count = listed_count,
                                                  .listed = listed,
                                                  .lost_count = 3,
                                                  .lost = lost});
}

Test(print, the_plan_says_what_each_shard_may_lose)
{
    static struct admin_recover_plan plan;
    keep_majority(0);
    survivors[0].look.n_replicas = survivors[1].look.n_replicas = 2;
    wish.empty = (uint32_t[]){2};
    wish.empty_count = 1;
    replica_of(1, 1)->whole = (uint32_t[]){0, 2, 2, UINT32_MAX};
    replica_of(1, 1)->n_whole = 4;
    cr_assert(admin_recover_plan_make(&survey, &wish, &plan));
    admin_recover_plan_print(&plan, out);
    cr_assert(says("Lost nodes:      3, 4, 5\n"), "%s", text);
    cr_assert(says("    1        1  writes from 2026-01-02T03:04:05Z (UTC) on\n"), "%s", text);
    cr_assert(says("    2        1  ALL ITS KEYS"), "%s", text);
    cr_assert(says("About 2 of the 4 vnodes have no whole copy left"), "%s", text);
    cr_assert(says("keep their majority: 0\n") && says("must be switched off"), "%s", text);
    dump(admin_recover_plan_json(&plan));
    cr_assert(says("{\"group\":2,\"time_ms\":null,\"time\":null,\"node\":1,\"empty\":true}"), "%s",
              text);
    cr_assert(says("\"untouched\":[0]"), "%s", text);
}

Test(print, the_report_promises_what_is_older_than_the_earliest_time)
{
    set_report(TIME_MS - 60000, (uint32_t[]){0, 2, 3}, 3);
    admin_recover_report_print(&survey.map, out);
    cr_assert(says("before 2026-01-02T03:03:05Z (UTC) is kept,\nexcept"), "%s", text);
    cr_assert(says("(3 of 4)") && says("\n  0, 2-3\n"), "%s", text);
    dump(admin_recover_report_json(&survey.map));
    cr_assert(says("\"time_ms\":1767323045678") && says("\"listed_vnodes\":[0,2,3]"), "%s", text);
}

Test(print, an_unknown_time_promises_nothing)
{
    set_report(0, NULL, 0);
    admin_recover_report_print(&survey.map, out);
    cr_assert(says("    2  writes of any age\n") && !says("is kept"), "%s", text);
}

/* The names of users may have any bytes, and their rules have hashes of passwords. */
Test(print, a_forced_group_0_shows_who_has_access)
{
    static struct admin_recover_plan plan;
    struct access_user user = {0};
    const struct access_record access = {.users = &user, .user_count = 1};
    user.name = base_bytes_of((uint8_t *)"a\n", 2);
    user.rules = base_bytes_of((uint8_t *)"#hash", 5);
    admin_recover_advice_print(&survey.map, &plan, &access, out);
    cr_assert(!says("user") && !says("node add"), "%s", text);
    plan.groups[0].fate = ADMIN_RECOVER_IS_FORCED;
    for (uint32_t i = SURVIVORS; i < NODES; i++) {
        survey.map.nodes[i].lost = true;
        survey.map.nodes[i].state = CLUSTER_NODE_REMOVED;
    }
    admin_recover_advice_print(&survey.map, &plan, &access, out);
    cr_assert(says("user a\\x0a\n") && !says("hash") && says("node add"), "%s", text);
}
