#include "router/tls/facts.h"

#include <criterion/criterion.h>
#include <time.h>
#include <unistd.h>

#include "tests/lib/scratch.h"
#include "tests/unit/router/tls/craft.h"

Test(tls_facts, a_certificate_tells_its_issuer_names_and_expiry)
{
    static struct tls_facts facts;
    char dir[SCRATCH_PATH_SIZE], text[TLS_TEXT_SIZE];
    cr_assert_eq(chdir(scratch_make(dir)), 0);
    craft((struct craft){.name = "company"});
    craft((struct craft){.name = "server",
                         .issuer = "company",
                         .hosts = "DNS:*.example.org,email:a@example.org,IP:10.0.0.1,IP:fd00::1"});
    cr_assert(tls_facts_read("server.crt", text, &facts), "%s", text);
    cr_assert_str_eq(facts.issuer, "company");
    cr_assert_eq(facts.name_count, 3);
    cr_assert_str_eq(facts.names[0], "*.example.org");
    cr_assert_str_eq(facts.names[1], "10.0.0.1");
    cr_assert_str_eq(facts.names[2], "fd00::1");
    struct timespec now;
    clock_gettime(CLOCK_REALTIME, &now);
    cr_assert(facts.expiry_s > now.tv_sec && facts.expiry_s <= now.tv_sec + 86400);
    cr_assert(tls_facts_read("company.crt", text, &facts) && facts.name_count == 0);
    cr_assert_not(tls_facts_read("server.key", text, &facts));
    scratch_remove(dir);
}
