#include "admin/configure/trust/trust.h"

#include <sys/stat.h>

#include "admin/configure/trust/sites.h"
#include "tests/unit/admin/install/cluster/fixture.h"
#include "tests/unit/router/tls/craft.h"

TestSuite(admin_trust, .init = profile_begin);

static int new_profile(const char *line)
{
    return command(admin_cluster_new_main, line);
}

static int cert(const char *line)
{
    return command(admin_cluster_cert_main, line);
}

/* Returns "" if there is none. */
static const char *flaw_of(const char *standby, uint64_t source)
{
    static struct admin_status status;
    static struct admin_text flaw;
    base_put_le64(status.cluster.bytes, admin_sites_own(standby));
    flaw = admin_trust_flaw(&(struct admin_trust_pair){
        .standby = &status, .standby_profile = standby, .source = source});
    return flaw.text;
}

static void expect_flaw(const char *standby, const char *source, const char *words)
{
    const char *flaw = flaw_of(standby, admin_sites_own(source));
    cr_assert(words[0] == '\0' ? flaw[0] == '\0' : strstr(flaw, words) != NULL, "%s", flaw);
}

static bool is_shared(const char *name)
{
    char one[64], other[64];
    snprintf(one, sizeof(one), "prod/%s", name);
    snprintf(other, sizeof(other), "dr/%s", name);
    return hash_of(one) != 0 && hash_of(one) == hash_of(other);
}

Test(admin_trust, a_standby_shares_only_the_secrets_of_clients)
{
    cr_assert_eq(cert("--names lb,*.db.test"), 0);
    cr_assert_eq(new_profile("dr --hosts x,y,z --standby-of prod"), 0);
    cr_assert(is_shared("ca.crt") && is_shared("ca.key") && is_shared("password"));
    cr_assert(!is_shared("tls.key") && !is_shared("cluster.key") && !is_shared("admin.key"));
    expect_flaw("dr", "prod", "");
    expect_flaw("prod", "dr", "");
    cr_assert_eq(cert("--profile dr"), 0, "the standby renews its certificate by itself");
    expect_flaw("dr", "prod", "");
}

Test(admin_trust, the_advice_fixes_another_ca_and_a_missing_name)
{
    cr_assert_eq(new_profile("dr --hosts x,y,z"), 0);
    const uint64_t ca = hash_of("dr/ca.key"), password = hash_of("dr/password");
    expect_flaw("dr", "prod", "`torc-admin cluster cert --profile dr --standby-of prod`");
    expect_flaw("./dr/", "prod", "--standby-of ./prod`");
    cr_assert_eq(cert("--profile dr --standby-of prod --yes"), 0);
    cr_assert(hash_of("dr/ca.key.old") == ca && hash_of("dr/password.old") == password);
    expect_flaw("dr", "prod", "");
    cr_assert_eq(cert("--profile prod --names lb"), 0);
    expect_flaw("dr", "prod", "lacks the name lb");
    cr_assert(cert("--profile dr --standby-of prod") == 0 && hash_of("dr/ca.key.old.2") == 0);
    expect_flaw("dr", "prod", "");
}

Test(admin_trust, a_profile_that_is_alone_knows_whether_it_has_shared_a_ca)
{
    cr_assert(new_profile("dr --hosts x --standby-of prod") == 0 && mkdir("site", 0700) == 0);
    cr_assert_eq(new_profile("other --hosts y"), 0);
    cr_assert_eq(rename("prod", "site/prod"), 0);
    expect_flaw("dr", "site/prod", "");
    expect_flaw("site/prod", "dr", "");
    expect_flaw("site/prod", "other", "--profile site/prod --standby-of SOURCE`");
    cr_assert_str_empty(flaw_of("site/prod", 0 /* source */));
    cr_assert_str_not_empty(flaw_of("other", 0 /* source */));
}

Test(admin_trust, the_operators_certificate_is_copied)
{
    craft((struct craft){.name = "company"});
    craft((struct craft){.name = "prod/tls", .issuer = "company", .hosts = "DNS:lb"});
    cr_assert_eq(new_profile("dr --hosts x --standby-of prod --days 9"), 2);
    cr_assert_eq(new_profile("dr --hosts x --standby-of prod"), 0);
    cr_assert(is_shared("tls.crt") && is_shared("tls.key"));
    craft((struct craft){.name = "dr/tls", .issuer = "company", .hosts = "DNS:lb"});
    expect_flaw("dr", "prod", "");
}

Test(admin_trust, a_wrong_source_changes_nothing)
{
    cr_assert(new_profile("dr --hosts x --standby-of nowhere") == 2 && access("dr", F_OK) != 0);
    cr_assert(cert("--standby-of prod") == 2 && has_said("the same cluster"));
    cr_assert_eq(new_profile("dr --hosts x"), 0);
    const uint64_t ca = hash_of("dr/ca.crt"), certificate = hash_of("dr/tls.crt");
    craft((struct craft){.name = "company"});
    cr_assert_eq(rename("company.key", "prod/ca.key"), 0);
    cr_assert(cert("--profile dr --standby-of prod") == 1 && has_said("is not the key"));
    cr_assert(hash_of("dr/ca.crt") == ca && hash_of("dr/tls.crt") == certificate);
    cr_assert(hash_of("dr/sites") == 0 && hash_of("prod/sites") == 0);
}
