#include "admin/install/cluster/retired.h"

#include <ctype.h>

#include "admin/cli/text.h"
#include "lib/base/hash.h"
#include "router/tls/inspect.h"

const char *const admin_secret_names[ADMIN_SECRET_KINDS] = {"a cluster key", "a routers' key",
                                                            "a CA", "a TLS key"};

static uint64_t tag_of_key(const struct net_key *key)
{
    return base_hash(base_bytes_of(key->bytes, NET_KEY_SIZE)) | 1;
}

/* An invite changes the ends of lines, so blanks do not count. */
static uint64_t tag_of_text(struct base_bytes text)
{
    uint64_t hash = 0;
    for (size_t i = 0; i < text.size; i++)
        hash =
            isspace(text.data[i]) ? hash : base_hash_seeded(base_bytes_of(text.data + i, 1), hash);
    return hash | 1;
}

void admin_secrets_of(const struct admin_invite *invite, struct admin_secrets *ret_secrets)
{
    struct net_key key;
    struct tls_context *context;
    *ret_secrets = (struct admin_secrets){0};
    for (size_t i = 0; i < invite->cluster.key_count; i++)
        ret_secrets->tags[ADMIN_SECRET_CLUSTER_KEY][i] = tag_of_key(&invite->cluster.keys[i]);
    if (admin_invite_key(invite, ADMIN_INVITE_ROUTER_KEY, &key))
        ret_secrets->tags[ADMIN_SECRET_ROUTER_KEY][0] = tag_of_key(&key);
    const struct tls_context_config names = {.cert_file = "tls.crt", .key_file = "tls.key"};
    const struct tls_context_texts texts = {admin_invite_content(invite, ADMIN_INVITE_TLS_CERT),
                                            admin_invite_content(invite, ADMIN_INVITE_TLS_KEY)};
    if (tls_context_parse(&names, &texts, admin_why, &context) != TORC_OK)
        return;
    struct base_bytes issuer = base_bytes_text(tls_inspect_issuer(context, ret_secrets->issuer));
    ret_secrets->tags[ADMIN_SECRET_CA][0] =
        base_hash_seeded(tls_inspect_issuer_key(context), base_hash(issuer)) | 1;
    ret_secrets->tags[ADMIN_SECRET_TLS_KEY][0] =
        tag_of_text(admin_invite_content(invite, ADMIN_INVITE_TLS_KEY));
    tls_context_free(context);
}

static bool has_tag(const struct admin_secrets *secrets, uint64_t tag)
{
    for (enum admin_secret kind = 0; kind < ADMIN_SECRET_KINDS; kind++) {
        for (size_t i = 0; i < NET_CLUSTER_KEYS_MAX; i++) {
            if (secrets->tags[kind][i] == tag)
                return true;
        }
    }
    return false;
}

bool admin_retired_hits(const struct admin_retired *retired, enum admin_secret kind,
                        const struct admin_secrets *secrets, const struct admin_secrets *other)
{
    for (size_t i = 0; i < NET_CLUSTER_KEYS_MAX; i++) {
        uint64_t tag = secrets->tags[kind][i];
        if (tag != 0 && !has_tag(other, tag) && admin_retired_has(retired, tag))
            return true;
    }
    return false;
}

void admin_retired_inherit(const struct admin_invite *previous, struct admin_invite *invite)
{
    struct admin_secrets before, now;
    admin_secrets_of(previous, &before);
    admin_secrets_of(invite, &now);
    invite->retired.count = 0;
    for (size_t i = 0; i < previous->retired.count; i++) {
        if (!has_tag(&now, previous->retired.tags[i]))
            admin_retired_add(&invite->retired, previous->retired.tags[i]);
    }
    for (enum admin_secret kind = 0; kind < ADMIN_SECRET_KINDS; kind++) {
        for (size_t i = 0; i < NET_CLUSTER_KEYS_MAX; i++) {
            if (before.tags[kind][i] != 0 && !has_tag(&now, before.tags[kind][i]))
                admin_retired_add(&invite->retired, before.tags[kind][i]);
        }
    }
}
