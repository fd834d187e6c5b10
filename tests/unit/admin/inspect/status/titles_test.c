#include "admin/inspect/status/titles.h"

#include <criterion/criterion.h>
#include <string.h>

#include "tests/unit/admin/site.h"

/* The nodes end with 0. */
static const char *title(enum admin_code code, const uint32_t *nodes)
{
    static struct admin_problem_kind whole;
    static struct admin_text text;
    struct admin_machines machines;
    whole = (struct admin_problem_kind){.first.code = code};
    for (; *nodes != 0; nodes++) {
        whole.nodes[whole.node_count++] = whole.groups[whole.group_count++] = *nodes;
        whole.count++;
    }
    text.text[0] = '\0';
    admin_machines_find(&site.status, &machines);
    admin_title_add(&whole, &machines, &text);
    admin_machines_free(&machines);
    return text.text;
}

#define TITLE(code, ...) title(ADMIN_##code, (const uint32_t[]){__VA_ARGS__, 0})

Test(titles, each_code_has_a_sentence)
{
    site_make(3, 1, 3);
    for (enum admin_code code = 0; code < ADMIN_CODE_COUNT; code++) {
        cr_assert_null(strpbrk(title(code, (const uint32_t[]){1, 0}), "{|}"));
        cr_assert_null(strpbrk(title(code, (const uint32_t[]){1, 2, 0}), "{|}"));
    }
}

Test(titles, the_subject_is_the_largest_place_that_has_the_problem_everywhere)
{
    site_make(9, 2, 3);
    cr_assert_str_eq(TITLE(DISK_FULL, 2), "node 2 on db2 in zone b has a full disk");
    cr_assert_str_eq(TITLE(DISK_FULL, 2, 11), "machine db2 in zone b has a full disk");
    cr_assert_str_eq(TITLE(DISK_FULL, 1, 2, 11), "nodes 1, 2 and 11 have full disks");
    cr_assert_str_eq(TITLE(DISK_FULL, 1, 2, 10, 11), "machines db1 and db2 have full disks");
    cr_assert_str_eq(TITLE(DISK_FULL, 2, 5, 8, 11, 14, 17),
                     "all 3 machines of zone b have full disks");
    cr_assert_str_eq(TITLE(DISK_FULL, 1, 2, 3, 4, 5), "5 nodes have full disks");
    cr_assert_str_eq(TITLE(STATE_DAMAGED, 2, 11),
                     "nodes 2 and 11 on db2 in zone b have damaged data");
    cr_assert_str_eq(TITLE(WRITES_REFUSED, 3), "shard 3 refuses writes");
}

Test(titles, a_machine_whose_router_serves_is_not_unreachable)
{
    site_make(3, 1, 3);
    site_stop_node(3);
    cr_assert_str_eq(TITLE(NODE_SILENT, 3), "node 3 on db3 in zone c is unreachable");
    site_stop_router(3);
    cr_assert_str_eq(TITLE(NODE_SILENT, 3), "machine db3 in zone c is unreachable");
}
