/*
 * tests/unit/admin/configure/config/sample -- the status of five nodes, which say what a test wants about one setting.
 */
#ifndef TORC_TESTS_UNIT_ADMIN_CONFIGURE_CONFIG_SAMPLE_H
#define TORC_TESTS_UNIT_ADMIN_CONFIGURE_CONFIG_SAMPLE_H

#include "admin/client/status.h"
#include "tests/unit/admin/blank.h"

enum { SAMPLE_NODES = 5 };

struct sample {
    struct admin_status status;
    struct cluster_map map;

    struct cluster_map_node nodes[SAMPLE_NODES];
    struct admin_node_report reports[SAMPLE_NODES];
    struct admin_config_report configs[SAMPLE_NODES];
    struct admin_setting_report rows[SAMPLE_NODES];
};

/* `row` may be NULL. */
static inline void sample_report(struct sample *sample, uint32_t node, uint64_t version,
                                 struct admin_setting_report *row)
{
    if (row != NULL)
        sample->rows[node - 1] = *row;
    sample->configs[node - 1] =
        (struct admin_config_report){version, "", &sample->rows[node - 1], row != NULL};
    sample->reports[node - 1].config = &sample->configs[node - 1];
}

static inline struct admin_setting_report sample_row(const char *value, const char *source)
{
    return (struct admin_setting_report){"log.level", value, source, .pending = "", .refusal = ""};
}

static inline void sample_init(struct sample *sample)
{
    sample->map = (struct cluster_map){0};
    sample->map.config.version = 1; /* Without settings. */
    sample->map.nodes = sample->nodes;
    sample->status.count = sample->map.node_count = SAMPLE_NODES;
    sample->status.map = &sample->map;
    for (uint32_t i = 0; i < SAMPLE_NODES; i++) {
        sample->nodes[i] = (struct cluster_map_node){0};
        sample->status.nodes[i].report = blank_node(&sample->reports[i]);
        sample->nodes[i].id = sample->reports[i].node = i + 1;
        sample->reports[i].initialised = true;
        sample_report(sample, i + 1, 1, NULL);
    }
}

#endif /* TORC_TESTS_UNIT_ADMIN_CONFIGURE_CONFIG_SAMPLE_H */
