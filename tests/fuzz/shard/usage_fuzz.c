/*
 * Gives the leader of the placement group reports for automatic balancing, in the name of the two other nodes.
 * A report is raw bytes, or has fields that are mostly right. No assertion may fail, and the map stays valid
 * whatever the balancer orders.
 */
#include "lib/base/assert.h"
#include "lib/base/version.h"
#include "tests/fuzz/input.h"
#include "tests/lib/trio_balance.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

enum { REPORTS_MAX = 16, VNODES = 64, COLUMNS = 7, PAUSE_MS_MAX = 2000 };

struct columns {
    uint32_t steps[VNODES];
    uint64_t numbers[COLUMNS][VNODES];
};

/* Node N leads shard N, which has every third vnode. One byte in four makes a column wrong somewhere. */
static void usage_fill(Torc__Wire__GroupUsage *usage, struct columns *columns, uint32_t node,
                       struct input *input)
{
    uint64_t **lists[COLUMNS] = {&usage->bytes,        &usage->keys,       &usage->reads,
                                 &usage->writes,       &usage->read_bytes, &usage->written_bytes,
                                 &usage->load_spans_ms};
    size_t *counts[COLUMNS] = {
        &usage->n_bytes,      &usage->n_keys,          &usage->n_reads,        &usage->n_writes,
        &usage->n_read_bytes, &usage->n_written_bytes, &usage->n_load_spans_ms};
    size_t count = (VNODES - node) / TRIO_NODES + 1;
    usage->group = (uint32_t)take_near(input, node);
    usage->round = take_near(input, 100);
    usage->knows_bytes = take(input) % 8 != 0;
    usage->vnode_steps = columns->steps;
    usage->n_vnode_steps = take_near(input, count) % VNODES;
    for (size_t i = 0; i < VNODES; i++)
        columns->steps[i] = i == 0 ? node - 1 : TRIO_NODES;
    size_t at = take(input) % VNODES;
    columns->steps[at] = (uint32_t)take_near(input, columns->steps[at]);
    for (size_t c = 0; c < COLUMNS; c++) {
        uint64_t usual = UINT64_C(1) << take(input) % 46;
        for (size_t i = 0; i < VNODES; i++)
            columns->numbers[c][i] = usual;
        columns->numbers[c][at] = take_near(input, usual);
        *lists[c] = columns->numbers[c];
        *counts[c] = take_near(input, usage->n_vnode_steps) % VNODES;
    }
}

static void report_send(struct trio *trio, uint32_t node, struct input *input)
{
    static char version[] = TORC_VERSION;
    struct columns columns;
    Torc__Wire__GroupUsage usage = TORC__WIRE__GROUP_USAGE__INIT, *list[] = {&usage, &usage};
    Torc__Wire__UsageReport report = TORC__WIRE__USAGE_REPORT__INIT;
    report.version = version;
    report.level_max = (uint32_t)take_near(input, TORC_LEVEL_MAX);
    report.disk_size_bytes = take_near(input, UINT64_C(1) << 48);
    report.disk_free_bytes = take_near(input, UINT64_C(1) << 47);
    report.disk_needed_bytes = take_near(input, 1 << 20);
    report.unreachable_node = (uint32_t)take_near(input, 0);
    report.groups = list;
    report.n_groups = take_near(input, 1) % 3;
    usage_fill(&usage, &columns, node, input);
    (void)trio_balance_forge_report(trio, node, &report);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct input input = {data, size};
    struct trio *trio = trio_balance_new();
    trio_lose(trio, WIRE_TYPE_USAGE);
    trio_balance_set(trio, (struct cluster_auto_balance){.mode = CLUSTER_AUTO_ON,
                                                         .tolerance_percent = take(&input),
                                                         .after_ms = take_near(&input, 1000)});
    for (int i = 0; i < REPORTS_MAX && input.size > 0; i++) {
        uint8_t how = take(&input);
        uint32_t node = 2 + how % 2;
        if (how / 2 % 8 == 0)
            (void)trio_balance_forge(trio, node, take_bytes(&input, 200));
        else
            report_send(trio, node, &input);
        trio_run(trio, (uint64_t)(how / 16) * PAUSE_MS_MAX / 15);
        TORC_ASSERT(trio_status(trio, 1) != NULL);
    }
    TORC_ASSERT(cluster_map_flaw(trio_newest_map(trio)) == NULL);
    trio_free(trio);
    return 0;
}
