#include "admin/cli/error.h"

#include <string.h>

#include "admin/cli/command.h"

bool admin_fail_with(struct admin_error *error, unsigned kind, const char *format, ...)
{
    struct admin_error next = {.kind = kind}; /* An argument may point into `error`. */
    ADMIN_FORMAT(next.text, format);
    if (error != NULL)
        *error = next;
    return false;
}

bool admin_fail_because(struct admin_error *error, unsigned kind, const char *context,
                        const struct admin_error *cause)
{
    struct wire_reason reason = cause->reason;
    reason.detail_size += reason.code != WIRE_TROUBLE_NONE ? (uint32_t)strlen(context) : 0;
    admin_fail_with(error, kind, "%s%s", context, cause->text);
    if (error != NULL)
        error->reason = reason;
    return false;
}

struct admin_error admin_error_of(enum wire_trouble trouble)
{
    struct admin_error error = {0};
    admin_error_advise(&error, trouble);
    return error;
}

bool admin_error_advise(struct admin_error *error, enum wire_trouble trouble)
{
    if (error == NULL)
        return false;
    error->reason =
        (struct wire_reason){.code = trouble, .detail_size = (uint32_t)strlen(error->text)};
    ADMIN_APPEND(error->text, "%s", admin_trouble(trouble).text);
    return false;
}

struct base_bytes admin_error_detail(const struct admin_error *error)
{
    const bool has_code = error->reason.code != WIRE_TROUBLE_NONE;
    return base_bytes_of(error->text, has_code ? error->reason.detail_size : strlen(error->text));
}

void admin_error_add(struct admin_error *error, const char *words)
{
    error->reason = (struct wire_reason){0};
    ADMIN_APPEND(error->text, "%s", words);
}
