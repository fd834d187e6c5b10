#include "admin/client/births.h"

#include <criterion/criterion.h>
#include <string.h>

#include "admin/client/status.h"
#include "admin/inspect/status/health.h"
#include "tests/unit/admin/blank.h"

enum { NODES = 3 };

static const struct admin_birth older = {.made_ms = UINT64_C(1772323199000), .hash = 0x1111},
                                younger = {.made_ms = UINT64_C(1798761600000), .hash = 0x2222};
static struct admin_status status;

/* The reports are on the heap, because admin_births_part frees those of younger clusters. */
static void answer(uint32_t id, const struct admin_birth *birth)
{
    struct admin_status_node *node = &status.nodes[id - 1];
    Torc__Wire__StatusReply empty = TORC__WIRE__STATUS_REPLY__INIT;
    empty.node = id;
    empty.initialised = 1;
    *node = (struct admin_status_node){
        .address = "tcp://127.0.0.1:7401", .report = decoded(&empty), .birth = *birth};
    status.count = NODES;
}

static void tear_down(void)
{
    admin_status_free(&status);
}

/* One of the nodes does not report its birth. All answers stay in the status. */
Test(births, one_cluster_stays_whole, .fini = tear_down)
{
    static const struct admin_birth silent;
    answer(1, &older);
    answer(2, &silent);
    answer(3, &older);
    cr_assert_not(admin_births_part(&status));
    for (size_t i = 0; i < NODES; i++)
        cr_assert_not_null(status.nodes[i].report);
    static struct admin_health health;
    admin_health_judge(&status, &health);
    for (size_t i = 0; i < health.count; i++)
        cr_assert_neq(health.problems[i].code, ADMIN_CLUSTER_ID_SHARED);
}

/* Node 3 belongs to a younger cluster. Its leaders do not count, and the text names both clusters
 * with their nodes. */
Test(births, younger_clusters_are_parted_and_named, .fini = tear_down)
{
    static struct admin_health health;
    answer(1, &older);
    answer(2, &older);
    answer(3, &younger);
    cr_assert_not(admin_births_part(&status));
    cr_assert_null(status.nodes[2].report);
    cr_assert_eq(admin_status_node_id(&status.nodes[2]), 3);
    admin_health_judge(&status, &health);
    cr_assert_neq(health.state, ADMIN_HEALTHY);
    cr_assert_eq(health.problems[0].code, ADMIN_CLUSTER_ID_SHARED);
    const char *text = health.problems[0].text;
    cr_assert_not_null(strstr(text, "made 2026-02-28T23:59:59Z, birth 0000000000001111 (node 1, "
                                    "node 2)"),
                       "%s", text);
    cr_assert_not_null(strstr(text, "made 2027-01-01T00:00:00Z, birth 0000000000002222 (node 3)"),
                       "%s", text);
}

/* The node that answered first belongs to the younger cluster, so its map must not be used. */
Test(births, a_later_answer_may_be_older, .fini = tear_down)
{
    answer(1, &younger);
    status.count = 1;
    cr_assert_not(admin_births_part(&status));
    cr_assert_not_null(status.nodes[0].report);
    answer(2, &older);
    status.count = 2;
    cr_assert(admin_births_part(&status));
    cr_assert_null(status.nodes[0].report);
    cr_assert_not(admin_births_part(&status));
}
