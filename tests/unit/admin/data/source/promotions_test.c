#include "admin/data/source/promotions.h"

#include <criterion/criterion.h>

#include "tests/unit/admin/data/source/mock.h"

#define PRIMARY "role:master\nmaster_replid:" ID_A "\n"

static struct mock *replica;

static bool is_promoted(const char *primary_info, const char *replica_info)
{
    static struct admin_source_promotions promotions;
    static uint64_t now_ms;
    now_ms += 10000;
    mock_on_text(replica, "INFO", "%s", replica_info);
    return admin_source_promotions_look(&promotions, mock_source(replica),
                                        base_bytes_text(primary_info), now_ms) != NULL;
}

/* A replica counts from its promotion until it is a replica again, or the follower has moved to it. */
Test(promotions, a_replica_that_leaves_is_asked_for_its_role)
{
    char listed[256];
    const char *promoted = "role:master\nmaster_replid:" ID_B "\nmaster_replid2:" ID_A "\n";
    replica = mock_start();
    snprintf(listed, sizeof(listed), PRIMARY "slave0:ip=127.0.0.1,port=%u\n",
             mock_source(replica)->port);
    cr_assert_not(is_promoted(listed, promoted));
    cr_assert_not(is_promoted(PRIMARY, "role:master\n"));
    cr_assert(is_promoted(PRIMARY, promoted));
    cr_assert(is_promoted(PRIMARY, "role:master\n"));
    cr_assert_not(is_promoted(PRIMARY, "role:slave\n"));
    cr_assert(is_promoted(PRIMARY, promoted));
    cr_assert_not(is_promoted(promoted, promoted));
}
