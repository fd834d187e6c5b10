/*
 * admin/client/mark -- tells from the source in a loading mark which command has set it.
 */
#ifndef TORC_ADMIN_CLIENT_MARK_H
#define TORC_ADMIN_CLIENT_MARK_H

#include <stdbool.h>
#include <string.h>

/* The source of an import begins so. Any other is that of a restore. */
#define ADMIN_MARK_OF_IMPORT "RDB data "

static inline bool admin_mark_is_of_import(const char *source)
{
    return strncmp(source, ADMIN_MARK_OF_IMPORT, sizeof(ADMIN_MARK_OF_IMPORT) - 1) == 0;
}

struct admin_mark_words {
    const char *command, *input;
};

static inline struct admin_mark_words admin_mark_words(const char *source)
{
    return admin_mark_is_of_import(source) ? (struct admin_mark_words){"import", "files"}
                                           : (struct admin_mark_words){"restore", "backup"};
}

#endif /* TORC_ADMIN_CLIENT_MARK_H */
