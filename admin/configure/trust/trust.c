#include "admin/configure/trust/trust.h"

#include <string.h>

#include "admin/cli/frame.h"
#include "admin/cli/notes.h"
#include "admin/cli/report.h"
#include "admin/client/routers.h"
#include "admin/configure/trust/sites.h"
#include "router/tls/facts.h"
#include "router/tls/inspect.h"

bool admin_trust_is_profile_ca(const char *name, uint64_t *ret_tag)
{
    static const char prefix[] = "torc ";
    const size_t begin = strlen(prefix);
    struct wire_id id;
    if (strncmp(name, prefix, begin) != 0 ||
        !admin_id_read(name + begin, strcspn(name + begin, " "), &id))
        return false;
    *ret_tag = admin_sites_tag(id.bytes);
    return true;
}

/* NULL: the profile has no usable certificate. */
static struct tls_context *certificate_load(const char *profile)
{
    struct admin_text cert = admin_path(profile, "tls.crt");
    struct admin_text key = admin_path(profile, "tls.key");
    const struct tls_context_config files = {.cert_file = cert.text, .key_file = key.text};
    struct tls_context *context;
    return tls_context_load(&files, admin_why, &context) == TORC_OK ? context : NULL;
}

/* ---- The checks. Each returns a flaw, or the empty text. ---- */

/* Only the source's further names count, such as a load balancer's. The name of a host rarely moves to the other site,
 * and each new machine of the source would otherwise cause a warning. */
static struct admin_text name_check(const struct tls_context *standby,
                                    const struct tls_context *source, const char *standby_profile,
                                    const char *source_profile)
{
    static struct net_small_file file;
    if (net_small_file_read_text(admin_path(source_profile, "names").text, admin_why, &file) !=
        TORC_OK)
        return admin_text("");
    struct admin_text names = admin_text("%.*s", (int)file.size, (const char *)file.bytes);
    for (char *rest = names.text, *name; (name = strsep(&rest, ", \t\r\n")) != NULL;) {
        if (name[0] != '\0' && tls_inspect_has_name(source, name) &&
            !tls_inspect_has_name(standby, name))
            return ADMIN_ROW_TEXT(LACKS_NAME, name, admin_word(standby_profile).text,
                                  admin_word(source_profile).text);
    }
    return admin_text("");
}

static struct admin_text source_check(const struct tls_context *standby,
                                      const char *standby_profile, const char *source_profile)
{
    struct tls_context *source = certificate_load(source_profile);
    const struct admin_text path = admin_path(source_profile, "ca.crt");
    int64_t expiry_s;
    if (source == NULL)
        return admin_text("");
    /* A CA that the clients have may be missing from ca.crt, so two certificates of one issuer pass too. */
    const bool has_ca =
        tls_inspect_same_issuer(standby, source) ||
        tls_inspect_trust(standby, path.text, admin_why, &expiry_s) == TLS_TRUST_VERIFIED;
    const struct admin_text flaw =
        has_ca ? name_check(standby, source, standby_profile, source_profile)
               : ADMIN_ROW_TEXT(OTHER_CA, path.text, admin_word(standby_profile).text,
                                admin_word(source_profile).text);
    tls_context_free(source);
    return flaw;
}

/* After a switch the standby is the site that has made the common CA, and only the file `sites` tells that. */
static struct admin_text own_ca_check(const struct admin_trust_pair *pair)
{
    static struct tls_facts facts;
    const char *profile = pair->standby_profile;
    uint64_t maker, tags[ADMIN_SITES_MAX];
    if (!tls_facts_read(admin_path(profile, "tls.crt").text, admin_why, &facts) ||
        !admin_trust_is_profile_ca(facts.issuer, &maker) ||
        maker != admin_sites_tag(pair->standby->cluster.bytes) ||
        (pair->source != 0 ? admin_sites_has(profile, pair->source)
                           : admin_sites_read(profile, tags) > 0))
        return admin_text("");
    return ADMIN_ROW_TEXT(OWN_CA, admin_word(profile).text, "SOURCE");
}

/* Routers report only when their certificate expires, which differs unless two were issued within one second. */
static struct admin_text invite_check(const struct tls_context *standby, const char *profile,
                                      const struct admin_routers *routers)
{
    uint64_t tags[ADMIN_SITES_MAX];
    if (admin_sites_read(profile, tags) == 0) /* The operator may manage the routers' files. */
        return admin_text("");
    for (size_t i = 0; i < routers->count; i++) {
        const struct admin_router *router = &routers->list[i];
        uint64_t expiry_ms = admin_router_expiry_ms(router);
        if (router->state != WIRE_ROUTER_SERVING || expiry_ms == 0 ||
            expiry_ms == (uint64_t)tls_context_expiry_s(standby) * 1000)
            continue;
        return ADMIN_ROW_TEXT(LACKS_INVITE, router->address, profile, admin_word(profile).text);
    }
    return admin_text("");
}

struct admin_text admin_trust_flaw(const struct admin_trust_pair *pair)
{
    char found[PATH_MAX];
    const char *profile = pair->standby_profile, *source = pair->source_profile;
    /* TORC_PROFILE may name another cluster than the command line does. */
    if (profile == NULL ||
        admin_sites_own(profile) != admin_sites_tag(pair->standby->cluster.bytes))
        return admin_text("");
    struct tls_context *standby = certificate_load(profile);
    if (standby == NULL)
        return admin_text("");
    if (source == NULL && admin_sites_find(profile, pair->source, found))
        source = found;
    struct admin_text flaw =
        source != NULL ? source_check(standby, profile, source) : own_ca_check(pair);
    if (flaw.text[0] == '\0') {
        struct admin_routers routers;
        admin_routers_join(pair->standby, &routers);
        flaw = invite_check(standby, profile, &routers);
        admin_routers_free(&routers);
    }
    tls_context_free(standby);
    return flaw;
}

void admin_trust_warn(const struct admin_trust_pair *pair)
{
    const struct admin_text flaw = admin_trust_flaw(pair);
    if (flaw.text[0] != '\0')
        admin_harm(ADMIN_INTERRUPTS_CLIENTS, "%s.", admin_capitalised(flaw.text).text);
}
