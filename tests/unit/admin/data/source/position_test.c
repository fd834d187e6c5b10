#include "admin/data/source/position.h"

#include <criterion/criterion.h>

#include "tests/unit/admin/data/source/mock.h"

static const char promoted[] =
    "master_replid:" ID_B "\nmaster_replid2:" ID_A "\nmaster_repl_offset:900\n"
    "second_repl_offset:501\nrepl_backlog_active:1\nrepl_backlog_first_byte_offset:101\n";

static enum admin_source_verdict judge(const char *id, uint64_t offset, const char *info)
{
    struct admin_source_position position = {.offset = offset};
    cr_assert(admin_source_id_read(base_bytes_text(id), position.id));
    return admin_source_position_judge(&position, base_bytes_text(info));
}

/* Each bound is exact to the byte. */
Test(position, a_server_continues_within_its_history_and_backlog)
{
    cr_assert_eq(judge(ID_A, 99, promoted), ADMIN_SOURCE_OUTRUN);
    cr_assert_eq(judge(ID_A, 100, promoted), ADMIN_SOURCE_CONTINUES);
    cr_assert_eq(judge(ID_A, 500, promoted), ADMIN_SOURCE_CONTINUES);
    cr_assert_eq(judge(ID_A, 501, promoted), ADMIN_SOURCE_DIVERGED);
    cr_assert_eq(judge(ID_B, 900, promoted), ADMIN_SOURCE_CONTINUES);
    cr_assert_eq(judge(ID_B, 901, promoted), ADMIN_SOURCE_DIVERGED);
    cr_assert_eq(judge(ID_A, 0, "master_replid:" ID_B), ADMIN_SOURCE_UNRELATED);
    cr_assert_eq(judge(ID_A, 0, "master_replid:" ID_A "\nrepl_backlog_active:0"),
                 ADMIN_SOURCE_OUTRUN);
    cr_assert_eq(judge(ID_A, 5, "role:master"), ADMIN_SOURCE_CONTINUES);
}

/* The tool itself has port 0 there. */
Test(position, replicas_without_a_port_are_no_peers)
{
    struct admin_source_peer peers[2];
    struct base_bytes info =
        base_bytes_text("slave0:ip=127.0.0.1,port=0\nslave_x:ip=a,port=1\nslave1:ip=::1,port=7\n");
    cr_assert_eq(admin_source_replicas_find(info, peers, 2), 1);
    cr_assert(strcmp(peers[0].host, "::1") == 0 && peers[0].port == 7);
    cr_assert_not(admin_source_primary_find(info, peers));
}
