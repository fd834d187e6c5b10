/*
 * router/command/document -- the table as the text of docs/use/commands.md.
 */
#include "router/command/command.h"

#include <string.h>

static const char introduction[] =
    "# Commands\n"
    "\n"
    "The commands of `torc-router`, in RESP2 and RESP3. Replies and errors are those of Redis "
    "7.0,\n"
    "unless a difference is named. This page is made from the table in\n"
    "`router/command/commands.def`, and a test compares the two. To make it again:\n"
    "\n"
    "    bazel run //tests/unit/router:commands_document > docs/use/commands.md\n"
    "\n"
    "## All commands\n"
    "\n"
    "* **One key.** Every command on one key is linearizable.\n"
    "* **Several keys.** Commands that name several keys, EXEC and scripts are atomic over all\n"
    "  shards ([transactions.md](transactions.md)). SCAN, KEYS, DBSIZE and FLUSHALL continue step\n"
    "  by step.\n"
    "* **Order.** A client may send many commands before it reads a reply (a pipeline). Those on\n"
    "  a common key take effect in their order, and others run side by side. The replies come in\n"
    "  the order of the commands. Commands over all keys (SCAN, DBSIZE and so on), EXEC and\n"
    "  scripts take effect after all earlier commands, and before all later ones. A push\n"
    "  [waits for earlier writes](collections.md#order-in-a-pipeline).\n"
    "* **Errors at the deadline** (`request_timeout_ms`). `-TIMEOUT nothing was done: ...`: the\n"
    "  write was not done, and will not be. `-UNKNOWN outcome unknown: ...`: nobody knows whether\n"
    "  the write was done. It may also be done a little later. Read the key, then decide.\n"
    "  `-TIMEOUT no answer: ...`: a read had no answer in time.\n"
    "* **Sizes.** A key has at most `key_size_max` bytes (4096), a value at most `value_size_max`\n"
    "  (8 MiB). A write of more is an error that names the limit. A longer key cannot exist, so\n"
    "  reads and deletions treat it as absent, and MGET gives null in its place.\n"
    "* **The empty key.** Nodes store it under the name `<torc:empty>`.\n"
    "* **Long commands.** A command has at most 1,048,576 arguments, an argument 64 MiB, a "
    "command\n"
    "  128 MiB and an inline command 64 KiB. Past that the client gets an error, and its\n"
    "  connection is closed.\n"
    "\n"
    "## What Redis has and torc does not\n"
    "\n"
    "| missing | in torc |\n"
    "|---|---|\n"
    "| MIGRATE, PFDEBUG, PFSELFTEST | `ERR unknown command` |\n"
    "| BUSY while a script runs | other clients continue, and the router stops the script after "
    "`busy-reply-threshold` |\n"
    "| `maxmemory` and eviction | data is on the disks of the nodes, and no key is evicted |\n"
    "| RDB snapshots and the append-only file | every write is synced; `torc-admin backup` "
    "[takes backups](../run/backups.md) |\n"
    "| Redis replicas and the replication stream | shards replicate by consensus |\n"
    "| DEBUG | an error |\n"
    "| the Lua debugger, `lua-enable-deprecated-api` | an error |\n"
    "| `rdb_changes_since_last_save` and other fields of INFO about forks and files | left out |\n"
    "\n"
    "Sizes and times have [other limits](limits.md) than in Redis. `./dev compare --suite` runs\n"
    "Redis's own tests against a cluster. `tests/suite/suite.def` lists those that do not pass,\n"
    "with their reasons.\n";

/* "client|id" as "CLIENT ID" */
static void document_name(const char *name, struct base_builder *out)
{
    for (; *name != '\0'; name++) {
        char byte = *name;
        if (byte >= 'a' && byte <= 'z')
            byte = (char)(byte - 'a' + 'A');
        else if (byte == '|')
            byte = ' ';
        base_builder_append(out, base_bytes_of(&byte, 1));
    }
}

static void document_command(const struct router_command *command, struct base_builder *out)
{
    bool ends = command->complexity[strlen(command->complexity) - 1] == '.';
    base_builder_text(out, "\n### ");
    document_name(command->name, out);
    base_builder_text(out, "\n\n`");
    document_name(command->name, out);
    if (command->usage != NULL)
        base_builder_format(out, " %s", command->usage);
    base_builder_format(out, "`\n\n%s %s%s As in Redis since %s.\n", command->summary,
                        command->complexity, ends ? "" : ".", command->since);
    if (command->differs != NULL)
        base_builder_format(out, "\nDifference: %s\n", command->differs);
}

/* Subcommands stand for their container, but COMMAND is also a command itself. */
static bool is_documented(const struct router_command *command)
{
    return !router_command_is_container(command) || command->arity == -1;
}

void router_command_document(const struct router_command_table *table, struct base_builder *out)
{
    static const char *const groups[] = {"string",  "bitmap",    "hyperloglog",  "hash",
                                         "list",    "set",       "sorted-set",   "geo",
                                         "stream",  "generic",   "connection",   "server",
                                         "cluster", "scripting", "transactions", "pubsub"};
    base_builder_text(out, introduction);
    for (size_t g = 0; g < sizeof(groups) / sizeof(groups[0]); g++) {
        base_builder_format(out, "\n## Group %s\n", groups[g]);
        for (size_t i = 0; i < table->count; i++) {
            const struct router_command *command = &table->rows[i];
            if (strcmp(command->group, groups[g]) == 0 && is_documented(command))
                document_command(command, out);
        }
    }
}
