#include "admin/inspect/status/indexes.h"
#include "tests/unit/admin/blank.h"

#include <criterion/criterion.h>

enum { SHARDS = 2 };

static const char *shown(const struct admin_status *status)
{
    static char text[256];
    text[0] = '\0';
    FILE *out = fmemopen(text, sizeof(text), "w");
    admin_indexes_show(status, &(struct admin_screen){.out = out, .columns = ADMIN_SCREEN_COLUMNS});
    fclose(out);
    return text;
}

Test(admin_status_indexes, an_index_is_ready_when_all_shards_say_so_of_the_same_map)
{
    static struct admin_status status = {.count = 1};
    uint8_t definitions[] = "\0\0\1a\0\0\1b";
    uint32_t per_mille[SHARDS][2] = {{1000, 1000}, {1000, 999}};
    struct cluster_map map = {0};
    struct admin_node_report report = BLANK_NODE;
    struct cluster_map_group groups[] = {{.id = 0}, {.id = 1}, {.id = 2}};
    struct admin_replica_report replicas[SHARDS];
    for (uint32_t i = 0; i < SHARDS; i++) {
        replicas[i] = (struct admin_replica_report){.group = i + 1,
                                                    .knows_keys = true,
                                                    .indexes_version = 7,
                                                    .index_rows = 600,
                                                    .index_count = 2,
                                                    .index_per_mille = per_mille[i]};
    }
    map.groups = groups;
    map.group_count = 1 + SHARDS;
    report.replicas = replicas;
    report.replica_count = SHARDS;
    status.map = &map;
    status.nodes[0].report = &report;
    cr_assert_str_eq(shown(&status), "");

    cr_assert(wire_indexes_read(base_bytes_of(definitions, sizeof(definitions) - 1), &map.indexes));
    map.indexes_version = 7;
    cr_assert_str_eq(shown(&status), "indexes:  1 ready, 1 filling (99%); 1,200 rows\n");
    replicas[1].indexes_version = 6;
    cr_assert_str_eq(shown(&status), "indexes:  0 ready, 2 filling (50%); 1,200 rows\n");
    map.indexes.count = 0;
    replicas[0].removes_index = true;
    cr_assert_str_eq(shown(&status),
                     "indexes:  0 ready; 1,200 rows, some of which are being deleted\n");
}
