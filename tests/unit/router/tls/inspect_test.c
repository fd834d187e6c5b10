#include "router/tls/inspect.h"

#include <criterion/criterion.h>
#include <unistd.h>

#include "tests/lib/scratch.h"
#include "tests/unit/router/tls/craft.h"

static char text[TLS_TEXT_SIZE];

static void begin(void)
{
    char dir[SCRATCH_PATH_SIZE];
    cr_assert_eq(chdir(scratch_make(dir)), 0);
    craft((struct craft){.name = "root"});
    craft((struct craft){.name = "middle", .issuer = "root"});
}

static struct tls_context *server_of(const char *issuer, bool has_chain)
{
    craft((struct craft){.name = "server",
                         .issuer = issuer,
                         .hosts = "DNS:*.example.org,IP:10.0.0.1",
                         .has_chain = has_chain});
    return craft_load("server");
}

static enum tls_trust trust_of(const char *issuer, bool has_chain, const char *ca_file)
{
    int64_t expiry_s;
    struct tls_context *context = server_of(issuer, has_chain);
    enum tls_trust trust = tls_inspect_trust(context, ca_file, text, &expiry_s);
    tls_context_free(context);
    return trust;
}

/* The common name does not count. */
Test(tls_inspect, names_match_as_for_clients)
{
    begin();
    struct tls_context *context = server_of("root", false);
    cr_assert(tls_inspect_has_name(context, "DB.example.org"));
    cr_assert(tls_inspect_has_name(context, "10.0.0.1"));
    cr_assert_not(tls_inspect_has_name(context, "a.b.example.org"));
    cr_assert_not(tls_inspect_has_name(context, "10.0.0.2"));
    cr_assert_not(tls_inspect_has_name(context, "server"));
    tls_context_free(context);
}

/* Another intermediate CA changes nothing for clients. A root with the same name and a new key does. */
Test(tls_inspect, the_issuer_is_the_top_of_the_chain)
{
    begin();
    struct tls_context *direct = server_of("root", false), *chained = server_of("middle", true);
    cr_assert(tls_inspect_same_issuer(direct, chained));
    cr_assert_str_eq(tls_inspect_issuer(chained, text), "/CN=root");
    craft((struct craft){.name = "root"});
    struct tls_context *other = server_of("root", false);
    cr_assert_not(tls_inspect_same_issuer(direct, other));
    tls_context_free(direct);
    tls_context_free(chained);
    tls_context_free(other);
}

Test(tls_inspect, a_chain_is_verified_up_to_its_root)
{
    begin();
    cr_assert_eq(trust_of("middle", true, "root.crt"), TLS_TRUST_VERIFIED);
    cr_assert_eq(trust_of("middle", false, "root.crt"), TLS_TRUST_UNKNOWN);
    cr_assert_eq(trust_of("middle", true, "missing.crt"), TLS_TRUST_UNKNOWN);
    craft((struct craft){.name = "root", .shift_days = -5});
    cr_assert_eq(trust_of("root", false, "root.crt"), TLS_TRUST_BROKEN);
    cr_assert_str_eq(text, "/CN=root: certificate has expired");
}
