#include "admin/cli/error.h"

bool admin_fail_with(struct admin_error *error, unsigned kind, const char *format, ...)
{
    struct admin_error next = {.kind = kind}; /* An argument may point into `error`. */
    ADMIN_FORMAT(next.text, format);
    if (error != NULL)
        *error = next;
    return false;
}

bool admin_fail_because(struct admin_error *error, unsigned kind, struct wire_reason reason)
{
    admin_fail_with(error, kind, "%s", admin_worded(reason).text);
    if (error != NULL)
        error->reason = reason;
    return false;
}

struct admin_error admin_error_of(struct wire_reason reason)
{
    struct admin_error error;
    admin_fail_because(&error, 0 /* kind */, reason);
    return error;
}

struct wire_reason admin_error_reason(const struct admin_error *error, struct wire_reason otherwise)
{
    return error->text[0] == '\0'                    ? (struct wire_reason){}
           : error->reason.code != WIRE_TROUBLE_NONE ? error->reason
                                                     : otherwise;
}

bool admin_fail_like(struct admin_error *error, unsigned kind, const struct admin_error *cause)
{
    if (error != NULL) {
        *error = *cause;
        error->kind = kind;
    }
    return false;
}
