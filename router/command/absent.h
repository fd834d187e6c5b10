/*
 * router/command/absent -- the commands of Redis 8.8 and Valkey 9.1 that have no row in commands.def, with the reasons.
 * Errors and docs/reference/commands.md give these reasons. tests/cluster/router/servers compares the names with the real servers'.
 */
#ifndef TORC_ROUTER_COMMAND_ABSENT_H
#define TORC_ROUTER_COMMAND_ABSENT_H

#include <stddef.h>

#include "lib/base/builder.h"
#include "lib/base/bytes.h"

struct router_absent {
    const char *names;  /* As those of rows, with blanks between them. */
    const char *reason; /* Why torc lacks them, and what to use instead. One line. */
};

/* Returns NULL behind the last entry. */
const struct router_absent *router_absent_at(size_t index);

/* If the words name an absent command or subcommand, or the command of a module, appends the error without its line
 * end, and returns true. */
bool router_absent_error(const struct base_bytes *args, size_t arg_count,
                         struct base_builder *error);

#endif /* TORC_ROUTER_COMMAND_ABSENT_H */
