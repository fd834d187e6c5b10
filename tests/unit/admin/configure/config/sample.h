/*
 * tests/unit/admin/configure/config/sample -- the status of five nodes, which say what a test wants about one setting.
 */
#ifndef TORC_TESTS_UNIT_ADMIN_CONFIGURE_CONFIG_SAMPLE_H
#define TORC_TESTS_UNIT_ADMIN_CONFIGURE_CONFIG_SAMPLE_H

#include "admin/client/status.h"

enum { SAMPLE_NODES = 5 };

struct sample {
    struct admin_status status;
    struct cluster_map map;

    struct cluster_map_node nodes[SAMPLE_NODES];
    Torc__Wire__StatusReply replies[SAMPLE_NODES];
    uint8_t reports[SAMPLE_NODES][256];
};

/* `row` may be NULL. */
static inline void sample_report(struct sample *sample, uint32_t node, uint64_t version,
                                 Torc__Wire__SettingReport *row)
{
    Torc__Wire__ConfigReport report = TORC__WIRE__CONFIG_REPORT__INIT;
    report.version = version;
    report.n_settings = row != NULL;
    report.settings = &row;
    uint8_t *bytes = sample->reports[node - 1];
    sample->replies[node - 1].config =
        (ProtobufCBinaryData){torc__wire__config_report__pack(&report, bytes), bytes};
}

static inline Torc__Wire__SettingReport sample_row(const char *value, const char *source)
{
    static char name[] = "log.level";
    Torc__Wire__SettingReport row = TORC__WIRE__SETTING_REPORT__INIT;
    row.name = name;
    row.value = (char *)(uintptr_t)value;
    row.source = (char *)(uintptr_t)source;
    return row;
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
        torc__wire__status_reply__init(sample->status.nodes[i].reply = &sample->replies[i]);
        sample->nodes[i].id = sample->replies[i].node = i + 1;
        sample->replies[i].initialised = true;
        sample_report(sample, i + 1, 1, NULL);
    }
}

#endif /* TORC_TESTS_UNIT_ADMIN_CONFIGURE_CONFIG_SAMPLE_H */
