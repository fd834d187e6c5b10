#include "router/driver/audit.h"

#include <errno.h>
#include <stdio.h>

#include "lib/base/log.h"

enum { QUOTED_SIZE = 1024 };

static const char *quote(char memory[QUOTED_SIZE], struct base_bytes text)
{
    return base_log_quote(memory, QUOTED_SIZE, (const char *)text.data, text.size);
}

bool router_audit_open(const char *id, const char *path)
{
    char quoted[QUOTED_SIZE];
    if (path[0] == '\0' || base_log_open_audit(path))
        return true;
    const char *why = strerror(errno);
    base_log(BASE_LOG_ERROR, "no_audit_file",
             "id=%s path=%s why=\"%s\" remedy=\"correct the setting audit.file\"", id,
             quote(quoted, base_bytes_text(path)), why);
    return false;
}

/* Each type is an event of its own, so that a flood of one does not use up the rate limit of the others. */
void router_audit_log(const void *id, const struct router_audit *record)
{
    char user[QUOTED_SIZE], object[QUOTED_SIZE], fields[3 * QUOTED_SIZE];
    (void)snprintf(fields, sizeof(fields),
                   "id=%s client=%llu from=%s user=%s what=%s%s%s outcome=%s", (const char *)id,
                   (unsigned long long)record->client, record->address, quote(user, record->user),
                   record->action, record->object.size > 0 ? " object=" : "",
                   record->object.size > 0 ? quote(object, record->object) : "", record->outcome);
    if (record->type == ROUTER_AUDIT_DENIED)
        base_log(BASE_LOG_WARN, "audit_denied", "%s", fields);
    else if (record->type == ROUTER_AUDIT_DELETION)
        base_log(BASE_LOG_INFO, "audit_deletion", "%s", fields);
    else if (record->type == ROUTER_AUDIT_LOGIN)
        base_log(BASE_LOG_INFO, "audit_login", "%s", fields);
    else
        base_log(BASE_LOG_INFO, "audit_command", "%s", fields);
}
