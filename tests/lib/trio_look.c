/* The functions of tests/lib/trio.h that only ask the nodes. */
#include <stdio.h>
#include <stdlib.h>

#include "lib/base/assert.h"
#include "lib/monitor/page.h"
#include "tests/lib/trio.h"

double trio_metric(struct trio *trio, uint32_t node, const char *series)
{
    struct monitor_page page;
    struct base_builder text = base_builder_empty(base_allocator_system());
    char start[128];
    monitor_page_init(&page, base_allocator_system());
    shard_node_metrics(trio_node(trio, node), &page);
    monitor_page_finish(&page, &text);
    *base_builder_grow(&text, 1) = '\0';
    snprintf(start, sizeof(start), "\n%s ", series);
    const char *line = strstr((const char *)text.data, start);
    TORC_ASSERT(line != NULL);
    double value = strtod(line + strlen(start), NULL);
    base_builder_fini(&text);
    return value;
}

uint32_t trio_leader(struct trio *trio, uint32_t group)
{
    for (uint32_t id = 1; id <= TRIO_NODES; id++) {
        struct consensus_info info;
        if (trio_node(trio, id) != NULL &&
            shard_node_replica_info(trio_node(trio, id), group, &info) && info.serving)
            return id;
    }
    return 0;
}
