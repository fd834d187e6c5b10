#include "admin/client/hot.h"

#include <criterion/criterion.h>
#include <stdlib.h>

static struct admin_status status;

static void assert_merged(const Torc__Wire__Hot *const *answers, size_t count, size_t limit,
                          const char *expected)
{
    json_t *result = admin_hot_merge(&status, answers, count, limit);
    char *text = json_dumps(result, JSON_COMPACT);
    cr_assert(strstr(text, expected) != NULL, "%s", text);
    free(text);
    json_decref(result);
}

/* Two nodes list the key with hash 5, over different spans. A third node has counted the key's shard
 * without listing the key, and a fourth only another shard. Node 6 leads shard 2. */
Test(hot_merge, adds_the_rates_and_errors_of_nodes)
{
    struct admin_replica_report replica = {.group = 2, .role = 3, .serving = true};
    struct admin_node_report report = {.node = 6, .replica_count = 1, .replicas = &replica};
    status.nodes[status.count++].report = &report;
    Torc__Wire__HotKey key = {.name = {4, (uint8_t *)"<\"\n\xff"},
                              .name_size = 300,
                              .database = 3,
                              .hash = 5,
                              .vnode = 9,
                              .group = 2,
                              .reads = 2000,
                              .writes = 1000,
                              .error = 100};
    Torc__Wire__HotKey other = {.hash = 4, .group = 1, .reads = 4000}, *keys[] = {&key, &other};
    Torc__Wire__HotGroup two = {.group = 2, .reads = 4000, .writes = 2000};
    Torc__Wire__HotGroup one = {.group = 1, .reads = 5000}, *groups[] = {&two, &one};
    const Torc__Wire__Hot *answers[] = {
        &(Torc__Wire__Hot){
            .span_ms = 10000, .n_keys = 2, .keys = keys, .n_groups = 2, .groups = groups},
        &(Torc__Wire__Hot){
            .span_ms = 20000, .n_keys = 1, .keys = keys, .n_groups = 1, .groups = groups},
        &(Torc__Wire__Hot){.span_ms = 10000, .n_groups = 1, .groups = groups, .unlisted_max = 70},
        &(Torc__Wire__Hot){
            .span_ms = 10000, .n_groups = 1, .groups = groups + 1, .unlisted_max = 900}};
    assert_merged(answers, 4, 1,
                  "{\"operations_per_second\":2500,\"key_count\":2,\"shard_count\":2,\"keys\":[{"
                  "\"key\":\"<\\\\x22\\\\x0a\\\\xff\",\"cut\":true,\"size\":300,\"database\":3,"
                  "\"vnode\":9,\"error_per_second\":22,\"shard\":2,\"leader\":6,"
                  "\"operations_per_second\":450,\"reads_per_second\":300,"
                  "\"writes_per_second\":150}],\"shards\":[{\"shard\":2,\"leader\":6,"
                  "\"operations_per_second\":1500,\"reads_per_second\":1000,"
                  "\"writes_per_second\":500}]}");
    assert_merged(answers, 4, 2, "{\"shard\":1,\"leader\":null,\"operations_per_second\":1000,");
}

Test(hot_merge, takes_any_numbers)
{
    Torc__Wire__HotGroup huge = {.group = 1, .reads = UINT64_MAX, .writes = UINT64_MAX};
    Torc__Wire__HotGroup idle = {.group = 2}, *groups[] = {&huge, &idle};
    const Torc__Wire__Hot *answer = &(Torc__Wire__Hot){.n_groups = 2, .groups = groups};
    assert_merged(&answer, 1, 10, ":1000000000000000,\"key_count\":0,\"shard_count\":1,");
}
