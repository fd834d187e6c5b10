/*
 * admin/cli/error -- records why a function has failed, for a caller to show or to send on.
 *
 *     if (size > SIZE_MAX_SENT)
 *         return ADMIN_FAIL_INTO(&writer->failure, "the row has %zu bytes", size);
 *     return ADMIN_FAIL_AS(TORC_IO, error, "%s cannot be read: %s", path, strerror(errno));
 *
 * A failure replaces the one before, whose text it may quote. An error that is NULL records nothing.
 */
#ifndef TORC_ADMIN_CLI_ERROR_H
#define TORC_ADMIN_CLI_ERROR_H

#include "admin/cli/command.h"

struct admin_error {            /* All zero: nothing has failed. */
    char text[ADMIN_TEXT_SIZE]; /* For people, without a full stop. */
    unsigned kind;             /* For callers that tell failures apart. The owner names the enum. */
    struct wire_reason reason; /* The code of the text, if it has one. */
};

/* Returns false. */
bool admin_fail_with(struct admin_error *error, unsigned kind, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* The same with the kind 0. */
#define ADMIN_FAIL_INTO(error, ...) admin_fail_with(error, 0, __VA_ARGS__)
/* The same for a function that returns a status. */
#define ADMIN_FAIL_AS(status, ...) (ADMIN_FAIL_INTO(__VA_ARGS__), (status))

/* Keeps the first failure, since later ones mostly follow from it: `ADMIN_FAIL_INTO(admin_if_first(error), ...)`. */
static inline struct admin_error *admin_if_first(struct admin_error *error)
{
    return error != NULL && error->text[0] == '\0' ? error : NULL;
}

/* The same three for a failure that `status` may show. They take a row of lib/wire/troubles.def and its arguments. */
bool admin_fail_because(struct admin_error *error, unsigned kind, struct wire_reason reason);
#define ADMIN_TROUBLE_WITH(error, kind, ...)                                                       \
    admin_fail_because(error, kind, WIRE_REASON(__VA_ARGS__))
#define ADMIN_TROUBLE_INTO(error, ...) ADMIN_TROUBLE_WITH(error, 0, __VA_ARGS__)
#define ADMIN_TROUBLE_AS(status, ...)  (ADMIN_TROUBLE_INTO(__VA_ARGS__), (status))

struct admin_error admin_error_of(struct wire_reason reason);

/* Returns the reason of the failure, or all zero if nothing has failed. A text without a code becomes the argument of that row. */
#define ADMIN_REASON_OR(error, name) admin_error_reason(error, WIRE_REASON(name, (error)->text))
struct wire_reason admin_error_reason(const struct admin_error *error,
                                      struct wire_reason otherwise);

/* Takes the text and the code of `cause`, but not its kind, since that is of another enum. Returns false. */
bool admin_fail_like(struct admin_error *error, unsigned kind, const struct admin_error *cause);
#define ADMIN_FAIL_LIKE(error, cause) admin_fail_like(error, 0, cause)

#endif /* TORC_ADMIN_CLI_ERROR_H */
