#include "admin/install/cluster/review.h"

#include "tests/unit/admin/install/cluster/fixture.h"
#include "tests/unit/router/tls/craft.h"

Test(admin_review, an_unusable_certificate_gets_into_no_invite)
{
    static const struct {
        struct craft wish;
        const char *reason;
    } flaws[] = {
        {{.issuer = "root", .shift_days = -5}, "has expired"},
        {{.issuer = "root", .shift_days = 5}, "not valid before"},
        {{.issuer = "root", .usage = "clientAuth"}, "not for servers"},
        {{.issuer = "expired", .has_chain = true}, "intermediate certificate"},
    };
    profile_begin();
    uint64_t before = hash_of("prod/invite");
    craft((struct craft){.name = "root"});
    craft((struct craft){.name = "expired", .issuer = "root", .shift_days = -5});
    for (size_t i = 0; i < sizeof(flaws) / sizeof(flaws[0]); i++) {
        struct craft wish = flaws[i].wish;
        wish.name = "prod/tls";
        wish.hosts = "DNS:a";
        craft(wish);
        cr_assert_eq(command(admin_cluster_invite_main, ""), 2);
        cr_assert(has_said(flaws[i].reason), "%s", admin_said());
    }
    craft((struct craft){.name = "prod/tls", .issuer = "root", .hosts = "DNS:a"});
    cr_assert_eq(rename("root.key", "prod/tls.key"), 0);
    cr_assert(command(admin_cluster_invite_main, "") == 2 && has_said("is not the key"));
    cr_assert_eq(hash_of("prod/invite"), before);
}

Test(admin_review, another_ca_and_lost_names_lock_clients_out)
{
    const struct admin_review_hosts hosts = {(const char *[]){"a", "b", "c"}, 3};
    struct admin_text harm = {""};
    profile_begin();
    craft((struct craft){.name = "root"});
    craft((struct craft){.name = "more", .issuer = "root", .hosts = "DNS:a,DNS:b"});
    craft((struct craft){.name = "fewer", .issuer = "root", .hosts = "DNS:a"});
    struct tls_context *own = craft_load("prod/tls"), *more = craft_load("more");
    struct tls_context *fewer = craft_load("fewer");
    admin_review_lockouts(fewer, more, hosts, false, &harm);
    cr_assert_str_empty(harm.text);
    admin_review_lockouts(more, fewer, hosts, false, &harm);
    cr_assert(strstr(harm.text, "dial b will") != NULL && strstr(harm.text, "another CA") == NULL);
    harm.text[0] = '\0';
    admin_review_lockouts(more, own, hosts, false, &harm);
    cr_assert(strstr(harm.text, "former CA (/CN=root)") != NULL &&
              strstr(harm.text, "dial") == NULL);
    tls_context_free(own);
    tls_context_free(more);
    tls_context_free(fewer);
}
