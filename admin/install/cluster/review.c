#include "admin/install/cluster/review.h"

#include "admin/cli/frame.h"
#include "admin/cli/report.h"
#include "admin/install/cluster/retired.h"
#include "router/tls/inspect.h"

#define UNCHANGED "; nothing was changed"

struct tls_context *admin_review_load(const struct admin_invite *invite, const char *place,
                                      char text[TLS_TEXT_SIZE])
{
    struct tls_context *context;
    struct admin_text cert = admin_path(place, "tls.crt");
    struct admin_text key = admin_path(place, "tls.key");
    const struct tls_context_config names = {.cert_file = cert.text, .key_file = key.text};
    const struct tls_context_texts texts = {admin_invite_content(invite, ADMIN_INVITE_TLS_CERT),
                                            admin_invite_content(invite, ADMIN_INVITE_TLS_KEY)};
    return tls_context_parse(&names, &texts, text, &context) == TORC_OK ? context : NULL;
}

struct tls_context *admin_review_load_files(const char *cert, const char *key,
                                            char text[TLS_TEXT_SIZE])
{
    const struct tls_context_config files = {.cert_file = cert, .key_file = key};
    struct tls_context *context;
    return tls_context_load(&files, text, &context) == TORC_OK ? context : NULL;
}

bool admin_review_is_usable(const struct tls_context *context, char text[TLS_TEXT_SIZE])
{
    return tls_context_is_usable(context, (int64_t)(admin_unix_ms() / 1000), text);
}

size_t admin_review_lacking(const struct tls_context *context, const struct tls_context *old,
                            struct admin_review_hosts hosts, struct admin_text *ret_list)
{
    size_t count = 0;
    ret_list->text[0] = '\0';
    for (size_t i = 0; i < hosts.count; i++) {
        const char *host = hosts.items[i];
        if (!tls_inspect_has_name(context, host) &&
            (old == NULL || tls_inspect_has_name(old, host)))
            admin_text_add(ret_list, "%s%s", count++ == 0 ? "" : ", ", host);
    }
    return count;
}

void admin_review_lockouts(const struct tls_context *old, const struct tls_context *fresh,
                           struct admin_review_hosts hosts, bool is_ca_agreed,
                           struct admin_text *harm)
{
    struct admin_text before, after, lost;
    if (!is_ca_agreed && !tls_inspect_same_issuer(old, fresh))
        admin_text_add(harm,
                       "The new certificate is from another CA (%s). Clients that trust only the "
                       "former CA (%s) will be unable to connect.\n",
                       tls_inspect_issuer(fresh, after.text), tls_inspect_issuer(old, before.text));
    if (admin_review_lacking(fresh, old, hosts, &lost) > 0)
        admin_text_add(harm,
                       "The new certificate lacks names of the former one. Clients that dial %s "
                       "will be unable to connect.\n",
                       lost.text);
}

bool admin_review_agree(enum admin_trait kind, const char *question, const char *harm)
{
    int size = (int)strlen(harm);
    if (size > 0)
        admin_harm(kind, "%.*s", size - (harm[size - 1] == '\n'), harm);
    return admin_agree(question);
}

/* ---- An invite ---- */

/* A chain that lacks an intermediate certificate looks the same as one with a private root. If the former chain `old`,
 * which may be NULL, was as doubtful, clients lose nothing. */
static int check_chain(const struct tls_context *context, const struct tls_context *old,
                       const char *dir, const char *path, struct admin_text *harm,
                       int64_t *ret_expiry_s)
{
    int64_t old_expiry_s = INT64_MAX;
    bool was_unknown =
        old != NULL && tls_inspect_trust(old, path, admin_why, &old_expiry_s) == TLS_TRUST_UNKNOWN;
    *ret_expiry_s = tls_context_expiry_s(context);
    enum tls_trust trust = tls_inspect_trust(context, path, admin_why, ret_expiry_s);
    if (trust == TLS_TRUST_BROKEN)
        return admin_refuse("clients would refuse the chain of %s/tls.crt and %s (%s)" UNCHANGED,
                            dir, path, admin_why);
    if (trust == TLS_TRUST_UNKNOWN && !was_unknown)
        admin_text_add(harm,
                       "The certificate's chain ends at %s, which is neither in %s nor among this "
                       "machine's CAs. If that is an intermediate CA, clients will be unable to "
                       "connect: append its certificate to tls.crt. If it is your root CA, append "
                       "it to ca.crt.\n",
                       tls_inspect_issuer(context, admin_why), path);
    return 0;
}

static void compare_cluster_keys(const struct admin_invite *invite,
                                 const struct admin_invite *previous, struct admin_text *harm)
{
    struct net_key used;
    if (admin_invite_key(previous, ADMIN_INVITE_CLUSTER_KEY, &used) &&
        !net_cluster_file_lists(&invite->cluster, &used))
        admin_text_add(harm,
                       "cluster.yaml no longer lists the cluster key of the previous invite. Nodes "
                       "that run with that key will be cut off from other nodes and from routers: "
                       "keep both keys listed until every node has restarted.\n");
}

static void find_revived(const struct admin_invite *invite, const struct admin_invite *previous,
                         struct admin_text *harm)
{
    struct admin_secrets before, now;
    admin_secrets_of(previous, &before);
    admin_secrets_of(invite, &now);
    for (enum admin_secret kind = 0; kind < ADMIN_SECRET_KINDS; kind++) {
        if (admin_retired_hits(&previous->retired, kind, &now, &before))
            admin_text_add(harm, "This brings back %s that the profile has replaced.\n",
                           admin_secret_names[kind]);
    }
}

static int review(const struct tls_context *context, const struct tls_context *old,
                  const struct admin_invite *invite, const struct admin_invite *previous,
                  const char *dir, struct admin_text *harm, struct admin_review_hosts hosts)
{
    struct admin_text lacking;
    if (!admin_review_is_usable(context, admin_why))
        return admin_refuse("clients would refuse %s/tls.crt: %s" UNCHANGED, dir, admin_why);
    if (admin_review_lacking(context, NULL /* old */, hosts, &lacking) > 0)
        printf("note: the certificate lacks %s; clients must reach routers by other names\n",
               lacking.text);
    if (previous == NULL)
        return 0;
    if (old != NULL)
        admin_review_lockouts(old, context, hosts, false /* is_ca_agreed */, harm);
    compare_cluster_keys(invite, previous, harm);
    find_revived(invite, previous, harm);
    return 0;
}

int admin_review_invite(const struct admin_invite *invite, const struct admin_invite *previous,
                        const char *dir, const char *ca_cert, struct admin_review_hosts hosts,
                        bool agreed, int64_t *ret_expiry_s)
{
    struct admin_text harm = {""};
    struct tls_context *context = admin_review_load(invite, dir, admin_why);
    if (context == NULL)
        return admin_refuse("no router could start: %s" UNCHANGED, admin_why);
    struct tls_context *old = previous != NULL ? admin_review_load(previous, dir, admin_why) : NULL;
    int code = review(context, old, invite, previous, dir, &harm, hosts);
    if (code == 0)
        code = check_chain(context, old, dir, ca_cert, &harm, ret_expiry_s);
    tls_context_free(old);
    tls_context_free(context);
    admin_agree_name_cluster(dir, invite->cluster.cluster);
    if (code == 0 && agreed && harm.text[0] != '\0')
        fprintf(stderr, "warning: %s", harm.text);
    if (code == 0 && !agreed &&
        !admin_review_agree(ADMIN_INTERRUPTS_CLIENTS, "Write the invites?", harm.text))
        code = 1;
    return code;
}
