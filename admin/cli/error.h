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

#include "admin/cli/text.h"
#include "lib/wire/troubles.h"

struct admin_error {            /* All zero: nothing has failed. */
    char text[ADMIN_TEXT_SIZE]; /* For people, without a full stop. */
    unsigned kind;             /* For callers that tell failures apart. The owner names the enum. */
    struct wire_reason reason; /* The code of the advice that ends the text, if there is one. */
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

/* Takes the text of `cause` after the words `context`, and its code, but not its kind, since that is of another enum.
 * Returns false. */
bool admin_fail_because(struct admin_error *error, unsigned kind, const char *context,
                        const struct admin_error *cause);
#define ADMIN_FAIL_LIKE(error, cause) admin_fail_because(error, 0, "", cause)
/* Returns the failure whose whole text is that of a code. */
struct admin_error admin_error_of(enum wire_trouble trouble);

/* Ends the text with the advice of a code, and returns false. A program that gets the code words the advice anew,
 * since it may run with other options. */
bool admin_error_advise(struct admin_error *error, enum wire_trouble trouble);

/* Returns the text without the advice of its code, for a caller that has better advice. Borrows from the error. */
struct base_bytes admin_error_detail(const struct admin_error *error);
/* Appends words. That drops the code, because a program that words its advice anew would lose them. */
void admin_error_add(struct admin_error *error, const char *words);

#endif /* TORC_ADMIN_CLI_ERROR_H */
