/* Three nodes have all replicas of four groups. A fourth node waits to join. */
#include "admin/change/nodes/preview.h"

#include <criterion/criterion.h>
#include <string.h>

#include "tests/lib/simple_map.h"
#include "tests/unit/admin/blank.h"

static struct admin_view view;
static struct admin_discovery joiners;
static struct admin_node_report report = BLANK_NODE;

static void start(void)
{
    simple_map_init(&view.map, 3, 3, 2);
    for (uint32_t i = 0; i < 3; i++) {
        view.reports[i] = &report;
        for (uint32_t g = 0; g < view.map.group_count; g++)
            view.map.groups[g].replicas[i].used = true;
    }
    joiners.found[joiners.count++] = (struct admin_found){.report = &report, .node.id = 4};
}

TestSuite(admin_preview, .init = start);

/* Each digit of `replicas` is the number that a node has afterwards. */
static void expect(struct admin_preview preview, size_t moves, const char *replicas)
{
    json_t *plan = admin_preview_json(&view, preview), *nodes = json_object_get(plan, "nodes");
    cr_assert_eq(json_array_size(json_object_get(plan, "replicas")), moves);
    cr_assert_eq(json_array_size(nodes), strlen(replicas));
    for (size_t i = 0; i < strlen(replicas); i++)
        cr_assert_eq(json_integer_value(json_object_get(json_array_get(nodes, i), "replicas_then")),
                     replicas[i] - '0');
    json_decref(plan);
}

Test(admin_preview, a_new_node_stays_empty)
{
    expect((struct admin_preview){.joiners = &joiners}, 0, "4440");
}

Test(admin_preview, a_drain_needs_a_node_that_answers)
{
    cluster_map_add_node(&view.map, &joiners.found[0].node);
    expect((struct admin_preview){.emptied = 1}, 0, "4440");
    view.reports[3] = &report;
    expect((struct admin_preview){.emptied = 1}, 4, "0444");
    expect((struct admin_preview){.step = {view.map.groups[1].replicas[2].id, 4}}, 1, "4431");
}
