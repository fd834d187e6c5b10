#include "admin/install/cluster/retired.h"

#include "tests/unit/admin/install/cluster/fixture.h"

static struct admin_invite invite;

static bool has_retired(const struct admin_secrets *old, enum admin_secret kind)
{
    struct admin_secrets now;
    invite_load("prod/invite-router", &invite);
    admin_secrets_of(&invite, &now);
    return admin_retired_hits(&invite.retired, kind, old, &now);
}

Test(admin_retired, a_profile_lists_what_it_has_replaced_and_asks_before_that_returns)
{
    struct admin_secrets first;
    profile_begin();
    invite_load("prod/invite", &invite);
    admin_secrets_of(&invite, &first);
    cr_assert_eq(command(admin_cluster_invite_main, ""), 0);
    invite_load("prod/invite", &invite);
    cr_assert_eq(invite.retired.count, 0);

    cr_assert_eq(command(admin_cluster_cert_main, ""), 0);
    cr_assert(has_retired(&first, ADMIN_SECRET_TLS_KEY) && !has_retired(&first, ADMIN_SECRET_CA));
    cr_assert_eq(rename("prod/router.key", "old.key"), 0);
    cr_assert_eq(command(admin_cluster_keygen_main, "prod/router.key"), 0);
    cr_assert_eq(command(admin_cluster_invite_main, ""), 0);
    cr_assert(has_retired(&first, ADMIN_SECRET_ROUTER_KEY) && invite.retired.count == 2);

    cr_assert_eq(rename("old.key", "prod/router.key"), 0);
    cr_assert_eq(command(admin_cluster_invite_main, ""), 1);
}
