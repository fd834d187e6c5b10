#include <criterion/criterion.h>

#include "shard/driver/audit.h"
#include "tests/lib/logged.h"

/* A line says who, from where, what and with which outcome. A user's name cannot add a field. */
Test(shard_audit, lines_name_the_caller_and_the_outcome)
{
    static const struct shard_audit audits[] = {
        {ACCESS_PROOF_NONE, ACCESS_ROLE_CLUSTER, "", "", "init", TORC_OK, ""},
        {ACCESS_PROOF_KEY, ACCESS_ROLE_ROUTER, "r", "10.0.0.1", "set_users a\"b", TORC_STALE,
         "again"},
        {ACCESS_PROOF_CLUSTER_KEY, ACCESS_ROLE_CLUSTER, "", "::1", "set_moves", TORC_UNKNOWN,
         "lost"},
        {ACCESS_PROOF_KEY, ACCESS_ROLE_READER, "web", "10.0.0.2", "write", TORC_DENIED, ""},
    };
    logged_begin();
    shard_audit_log(3, &(struct shard_node_ready){.audits = audits, .audit_count = 4});
    LOGGED_EXPECT(
        1, "audit_change node=3 key=(none) role=cluster from=unknown what=init outcome=done");
    LOGGED_EXPECT(
        1, "key=r role=router from=10.0.0.1 what=\"set_users a\\\"b\" outcome=refused why=again");
    LOGGED_EXPECT(1, "key=(cluster) role=cluster from=::1 what=set_moves outcome=unknown");
    LOGGED_EXPECT(
        1,
        "access_denied node=3 key=web role=reader from=10.0.0.2 why=\"the caller may not write\"");
    cr_assert(!shard_audit_open(3, "/"));
    LOGGED_EXPECT(1, "no_audit_file node=3");
}
