#include "admin/configure/trust/trust.h"

#include <stdlib.h>
#include <string.h>

#include "admin/cli/frame.h"
#include "admin/cli/report.h"
#include "admin/client/routers.h"
#include "admin/configure/trust/sites.h"
#include "lib/base/assert.h"
#include "router/tls/facts.h"
#include "router/tls/inspect.h"

#define DISTRUST     "clients of the source will not trust this standby: "
#define THEN_INSTALL ", and then the commands that it prints"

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

void admin_trust_command_write(const char *standby_profile, const char *source_profile, FILE *out)
{
    fprintf(out, "`torc-admin cluster cert --profile %s --standby-of %s`",
            admin_word(standby_profile).text, admin_word(source_profile).text);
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

/* ---- The checks. Each returns whether it has written a flaw. ---- */

/* Only the source's further names count, such as a load balancer's. The name of a host rarely moves to the other site,
 * and each new machine of the source would otherwise cause a warning. */
static bool lacks_name(const struct tls_context *standby, const struct tls_context *source,
                       const char *source_profile, FILE *out)
{
    static struct net_small_file file;
    if (net_small_file_read_text(admin_path(source_profile, "names").text, admin_why, &file) !=
        TORC_OK)
        return false;
    struct admin_text names = admin_text("%.*s", (int)file.size, (const char *)file.bytes);
    for (char *rest = names.text, *name; (name = strsep(&rest, ", \t\r\n")) != NULL;) {
        if (name[0] != '\0' && tls_inspect_has_name(source, name) &&
            !tls_inspect_has_name(standby, name)) {
            fprintf(out, DISTRUST "its certificate lacks the name %s", name);
            return true;
        }
    }
    return false;
}

/* A CA that the clients have may be missing from ca.crt, so two certificates of one issuer pass too. */
static bool has_other_ca(const struct tls_context *standby, const struct tls_context *source,
                         const char *source_profile, FILE *out)
{
    const struct admin_text path = admin_path(source_profile, "ca.crt");
    int64_t expiry_s;
    if (tls_inspect_same_issuer(standby, source) ||
        tls_inspect_trust(standby, path.text, admin_why, &expiry_s) == TLS_TRUST_VERIFIED)
        return false;
    fprintf(out, DISTRUST "its certificate is not from the CA in %s", path.text);
    return true;
}

static bool fails_comparison(const struct tls_context *standby, const char *standby_profile,
                             const char *source_profile, FILE *out)
{
    struct tls_context *source = certificate_load(source_profile);
    bool fails = source != NULL && (has_other_ca(standby, source, source_profile, out) ||
                                    lacks_name(standby, source, source_profile, out));
    tls_context_free(source);
    if (!fails)
        return false;
    fputs(". Run ", out);
    admin_trust_command_write(standby_profile, source_profile, out);
    fputs(THEN_INSTALL, out);
    return true;
}

/* After a switch the standby is the site that has made the common CA, and only the file `sites` tells that. */
static bool keeps_own_ca(const struct admin_trust_pair *pair, FILE *out)
{
    static struct tls_facts facts;
    const char *profile = pair->standby_profile;
    uint64_t maker, tags[ADMIN_SITES_MAX];
    if (!tls_facts_read(admin_path(profile, "tls.crt").text, admin_why, &facts) ||
        !admin_trust_is_profile_ca(facts.issuer, &maker) ||
        maker != admin_sites_tag(pair->standby->cluster.bytes) ||
        (pair->source != 0 ? admin_sites_has(profile, pair->source)
                           : admin_sites_read(profile, tags) > 0))
        return false;
    fputs(DISTRUST "its certificate is from a CA of its own. With the source's profile in the "
                   "place of SOURCE, run ",
          out);
    admin_trust_command_write(profile, "SOURCE", out);
    fputs(THEN_INSTALL, out);
    return true;
}

/* Routers report only when their certificate expires, which differs unless two were issued within one second. */
static bool lacks_invite(const struct tls_context *standby, const char *profile,
                         const struct admin_routers *routers, FILE *out)
{
    uint64_t tags[ADMIN_SITES_MAX];
    if (admin_sites_read(profile, tags) == 0) /* The operator may manage the routers' files. */
        return false;
    for (size_t i = 0; i < routers->count; i++) {
        const struct admin_router *router = &routers->list[i];
        uint64_t expiry_ms = admin_router_expiry_ms(router);
        if (router->state != WIRE_ROUTER_SERVING || expiry_ms == 0 ||
            expiry_ms == (uint64_t)tls_context_expiry_s(standby) * 1000)
            continue;
        fprintf(out,
                "clients of the source may not trust this standby: the router at %s has another "
                "certificate than %s/tls.crt. Run `torc-admin cluster invite --profile "
                "%s`" THEN_INSTALL,
                router->address, profile, admin_word(profile).text);
        return true;
    }
    return false;
}

static bool flaw_write(const struct admin_trust_pair *pair, const struct tls_context *standby,
                       FILE *out)
{
    char found[PATH_MAX];
    const char *profile = pair->standby_profile, *source = pair->source_profile;
    struct admin_routers routers;
    if (source == NULL && admin_sites_find(profile, pair->source, found))
        source = found;
    if (source != NULL ? fails_comparison(standby, profile, source, out) : keeps_own_ca(pair, out))
        return true;
    admin_routers_join(pair->standby, &routers);
    bool lacks = lacks_invite(standby, profile, &routers, out);
    admin_routers_free(&routers);
    return lacks;
}

char *admin_trust_flaw(const struct admin_trust_pair *pair)
{
    const char *profile = pair->standby_profile;
    /* TORC_PROFILE may name another cluster than the command line does. */
    if (profile == NULL ||
        admin_sites_own(profile) != admin_sites_tag(pair->standby->cluster.bytes))
        return NULL;
    struct tls_context *standby = certificate_load(profile);
    if (standby == NULL)
        return NULL;
    char *text;
    size_t size;
    FILE *out = open_memstream(&text, &size);
    TORC_ASSERT(out != NULL);
    bool has_flaw = flaw_write(pair, standby, out);
    fclose(out);
    tls_context_free(standby);
    if (has_flaw)
        return text;
    free(text);
    return NULL;
}

void admin_trust_warn(const struct admin_trust_pair *pair)
{
    char *flaw = admin_trust_flaw(pair);
    if (flaw != NULL)
        admin_harm(ADMIN_INTERRUPTS_CLIENTS, "%s.", admin_capitalised(flaw).text);
    free(flaw);
}
