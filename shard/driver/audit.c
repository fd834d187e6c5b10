#include "shard/driver/audit.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "lib/base/log.h"

enum { WHO_SIZE = ACCESS_KEY_NAME_SIZE + SHARD_CALLER_ADDRESS_SIZE + 64 };

bool shard_audit_open(uint64_t node, const char *path)
{
    char quoted[SHARD_AUDIT_WHAT_SIZE];
    if (path[0] == '\0' || base_log_open_audit(path))
        return true;
    const char *why = strerror(errno);
    base_log(BASE_LOG_ERROR, "no_audit_file",
             "node=%" PRIu64 " path=%s why=\"%s\" remedy=\"correct the setting audit.file\"", node,
             base_log_quote(quoted, sizeof(quoted), path, strlen(path)), why);
    return false;
}

/* No access key can have a name with parentheses. */
static const char *key_name(const struct shard_audit *audit)
{
    if (audit->proof == ACCESS_PROOF_NONE)
        return "(none)";
    if (audit->proof == ACCESS_PROOF_CLUSTER_KEY)
        return "(cluster)";
    return audit->role == ACCESS_ROLE_NONE ? "(unknown)" : audit->key_name;
}

static void log_one(uint64_t node, const struct shard_audit *audit)
{
    char who[WHO_SIZE], what[2 * SHARD_AUDIT_WHAT_SIZE], why[2 * SHARD_AUDIT_TEXT_SIZE];
    snprintf(who, sizeof(who), "key=%s role=%s from=%s", key_name(audit),
             access_role_name(audit->role), audit->address[0] == '\0' ? "unknown" : audit->address);
    base_log_quote(what, sizeof(what), audit->what, strlen(audit->what));
    base_log_quote(why, sizeof(why), audit->text, strlen(audit->text));
    if (audit->status == TORC_DENIED)
        base_log(BASE_LOG_WARN, "access_denied",
                 "node=%" PRIu64
                 " %s why=\"the caller may not %s\" remedy=\"give the program a key "
                 "with the right role, or a newer version (docs/run/keys.md)\"",
                 node, who, audit->what);
    else if (audit->status == TORC_OK)
        base_log(BASE_LOG_INFO, "audit_change", "node=%" PRIu64 " %s what=%s outcome=done", node,
                 who, what);
    else
        base_log(BASE_LOG_INFO, "audit_change", "node=%" PRIu64 " %s what=%s outcome=%s why=%s",
                 node, who, what, audit->status == TORC_UNKNOWN ? "unknown" : "refused", why);
}

void shard_audit_log(uint64_t node, const struct shard_node_ready *ready)
{
    for (size_t i = 0; i < ready->audit_count; i++)
        log_one(node, &ready->audits[i]);
}
