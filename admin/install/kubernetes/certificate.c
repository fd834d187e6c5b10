/*
 * Renews the routers' certificate, since nobody runs `cluster cert` for a cluster that the chart has made.
 */
#include <arpa/inet.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "admin/cli/report.h"
#include "admin/install/kubernetes/round.h"
#include "lib/base/units.h"
#include "router/tls/facts.h"
#include "router/tls/issue.h"

/* `status` reports a certificate 14 days before it expires, so the renewal comes before that. */
enum { RENEWAL_DAYS = 30, CERTIFICATE_DAYS = 365 };

/* An IPv6 address has several spellings. */
static bool is_same_name(const char *a, const char *b)
{
    struct in6_addr x, y;
    if (inet_pton(AF_INET6, a, &x) == 1 && inet_pton(AF_INET6, b, &y) == 1)
        return memcmp(&x, &y, sizeof(x)) == 0;
    return strcasecmp(a, b) == 0;
}

static int add_names(struct tls_facts *facts, const char *names)
{
    while (*names != '\0') {
        const size_t size = strcspn(names, ",");
        if (size >= TLS_FACTS_NAME_SIZE || facts->name_count == TLS_FACTS_NAMES_MAX)
            return admin_refuse("a certificate takes at most %d names of at most %d bytes",
                                TLS_FACTS_NAMES_MAX, TLS_FACTS_NAME_SIZE - 1);
        char *added = facts->names[facts->name_count];
        admin_store(added, TLS_FACTS_NAME_SIZE, "%.*s", (int)size, names);
        size_t at = 0;
        while (at < facts->name_count && !is_same_name(facts->names[at], added))
            at++;
        facts->name_count += size > 0 && at == facts->name_count;
        names += size + (names[size] == ',');
    }
    return 0;
}

int admin_kube_certificate_renew(const struct admin_kube_round *round, bool *ret_is_renewed)
{
    static struct tls_facts facts;
    static const char *hosts[TLS_FACTS_NAMES_MAX + 1];
    static const char *const files[] = {"tls.crt", "tls.key", "ca.crt", "ca.key"};
    struct admin_text paths[4];
    for (size_t i = 0; i < 4; i++)
        paths[i] = admin_path(round->profile, files[i]);
    const struct tls_issue_files server = {paths[0].text, paths[1].text},
                                 authority = {paths[2].text, paths[3].text};
    *ret_is_renewed = false;
    if (access(authority.key_file, F_OK) != 0 ||
        !tls_issue_has_made(server.cert_file, authority.cert_file))
        return 0;
    if (!tls_facts_read(server.cert_file, admin_why, &facts))
        return admin_fail("%s", admin_why);
    const size_t name_count = facts.name_count;
    if (add_names(&facts, round->names) != 0)
        return 2;
    const int64_t due_s = (int64_t)((admin_unix_ms() + RENEWAL_DAYS * BASE_DAY_MS) / 1000);
    if (facts.name_count == name_count && facts.expiry_s > due_s)
        return 0;
    for (size_t i = 0; i < facts.name_count; i++)
        hosts[i] = facts.names[i];
    if (tls_issue_server(&server, &authority, hosts, CERTIFICATE_DAYS, admin_why) != TORC_OK)
        return admin_fail("the routers' certificate cannot be renewed: %s", admin_why);
    *ret_is_renewed = true;
    return 0;
}
