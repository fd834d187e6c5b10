/*
 * admin/client/mark -- tells from the source in a loading mark which command has set it.
 */
#ifndef TORC_ADMIN_CLIENT_MARK_H
#define TORC_ADMIN_CLIENT_MARK_H

#include <string.h>

/* The source of an import of files begins so. */
#define ADMIN_MARK_OF_IMPORT "RDB data "
/* A server's snapshot goes into a cluster that was empty. So the next try may delete all keys. */
#define ADMIN_MARK_OF_SNAPSHOT ADMIN_MARK_OF_IMPORT "of "

static inline bool admin_mark_is_of_import(const char *source)
{
    return strncmp(source, ADMIN_MARK_OF_IMPORT, sizeof(ADMIN_MARK_OF_IMPORT) - 1) == 0;
}

static inline bool admin_mark_is_of_snapshot(const char *source)
{
    return strncmp(source, ADMIN_MARK_OF_SNAPSHOT, sizeof(ADMIN_MARK_OF_SNAPSHOT) - 1) == 0;
}

/* The source of `import --follow` is an address. Any other is that of a restore. */
static inline bool admin_mark_is_of_follower(const char *source)
{
    return strncmp(source, "redis://", 8) == 0 || strncmp(source, "rediss://", 9) == 0;
}

struct admin_mark_words {
    const char *command, *input;
};

static inline struct admin_mark_words admin_mark_words(const char *source)
{
    if (admin_mark_is_of_follower(source))
        return (struct admin_mark_words){"import", "address and spool"};
    if (admin_mark_is_of_snapshot(source))
        return (struct admin_mark_words){"import", "address"};
    return admin_mark_is_of_import(source) ? (struct admin_mark_words){"import", "files"}
                                           : (struct admin_mark_words){"restore", "backup"};
}

#endif /* TORC_ADMIN_CLIENT_MARK_H */
