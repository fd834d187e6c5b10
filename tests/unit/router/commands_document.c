/* Prints docs/reference/commands.md. */
#include <stdio.h>
#include <string.h>

#include "router/command/absent.h"
#include "router/dispatch/commands.h"

static const char introduction[] =
    "# Commands\n"
    "\n"
    "The commands of `torc-router`, in RESP2 and RESP3. Replies and errors are those of\n"
    "[Redis](../use/clients.md#versions-of-redis-and-valkey), unless a difference is named. This "
    "page is made from the table in\n"
    "`router/command/commands.def`, and a test compares the two. To make it again:\n"
    "\n"
    "    bazel run //tests/unit/router:commands_document > docs/reference/commands.md\n"
    "\n"
    "## All commands\n"
    "\n"
    "* **One key.** Every command on one key is linearizable.\n"
    "* **Several keys.** Commands that name several keys, EXEC and scripts are atomic over all\n"
    "  shards ([transactions.md](../use/transactions.md)). Outside of them, SCAN, KEYS and DBSIZE\n"
    "  do not see one instant.\n"
    "* **Order.** A client may send many commands before it reads a reply (a pipeline). They take\n"
    "  effect in their order, unless it has chosen a [weaker order](../use/pipelines.md).\n"
    "* **Errors at the deadline** (`request_timeout_ms`). `-TIMEOUT nothing was done: ...`: the\n"
    "  write was not done, and will not be. `-UNKNOWN outcome unknown: ...`: nobody knows whether\n"
    "  the write was done. It may also be done a little later. Read the key, then decide.\n"
    "  `-TIMEOUT no answer: ...`: a read had no answer in time.\n"
    "* **Sizes.** A write beyond [`key_size_max` or `value_size_max`](../use/limits.md#data)\n"
    "  is an error that names the limit. A longer key cannot exist, so\n"
    "  reads and deletions treat it as absent, and MGET gives null in its place.\n"
    "* **Long strings.** Commands on bits and ranges grow a string to `string_size_max`.\n"
    "  GET and the other commands on a whole value [refuse](../use/limits.md#long-strings) a "
    "string\n"
    "  that has grown beyond `value_size_max`.\n"
    "* **The empty key.** Nodes store it under the name `<torc:empty>`.\n"
    "* **Costs.** Each command states how its work grows, also in MULTI and in scripts. Its own\n"
    "  arguments and its reply count on top. Where Redis's work does not grow, a second sentence\n"
    "  gives the reason. These differences hold for all commands:\n"
    "  * An element of a [collection](../use/collections.md), or a part of a string beyond\n"
    "    `value_size_max`, costs O(log N), since both are trees on a disk.\n"
    "  * Shorter strings have pieces of 64 KiB. A change of one bit rewrites its piece. To "
    "delete\n"
    "    or replace the string, a shard writes a short deletion for each piece, and reads none.\n"
    "  * A command that expects a number or a HyperLogLog reads the whole string, even if it then\n"
    "    refuses the string. Valid values of these kinds are short.\n"
    "  * A script gets the first and the last page of each list, stream or sorted set in its "
    "KEYS,\n"
    "    since most scripts work on the ends.\n"
    "* **Long commands.** A command has at most 1,048,576 arguments, an argument 64 MiB, a "
    "command\n"
    "  128 MiB and an inline command 64 KiB. Past that the client gets an error, and its\n"
    "  connection is closed.\n"
    "\n"
    "## Present and absent commands\n"
    "\n"
    "These are all commands of Redis 8.8 and Valkey 9.1, and torc's CLIENT ORDER and READCACHE. "
    "An absent command gets\n"
    "`ERR unknown command` with its reason, and so do those of modules, such as JSON.GET. COMMAND "
    "lists\n"
    "a refused command, but its reply is always an error.\n"
    "\n"
    "| commands | in torc | group, or reason |\n"
    "|---|---|---|\n";

static const char other_differences[] =
    "\n"
    "[Differences from Redis](../use/differences.md) lists what matters beyond single commands.\n";

/* These subcommands are no rows (cluster/cluster.c). */
static const char cluster_port_names[] =
    "cluster|help cluster|info cluster|keyslot cluster|myid cluster|myshardid cluster|nodes "
    "cluster|replicas cluster|shards cluster|slaves cluster|slots";

/* "client|id ping" as "CLIENT ID, PING" */
static void document_name(const char *name, struct base_builder *out)
{
    for (; *name != '\0'; name++) {
        char byte = *name;
        if (byte >= 'a' && byte <= 'z')
            byte = (char)(byte - 'a' + 'A');
        else if (byte == '|')
            byte = ' ';
        else if (byte == ' ')
            base_builder_text(out, ",");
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

/* The rows of the group `cluster` are refused only on the ordinary port. */
static bool is_refused(const struct router_command *command)
{
    static const char word[] = "Refused";
    if (command->refusal != NULL)
        return strcmp(command->group, "cluster") != 0;
    return command->differs != NULL && strlen(command->differs) >= strlen(word) &&
           memcmp(command->differs, word, strlen(word)) == 0;
}

static void document_present(const struct router_command_table *table, const char *group,
                             struct base_builder *out)
{
    const char *separator = "| ";
    for (size_t i = 0; i < table->count; i++) {
        const struct router_command *command = &table->rows[i];
        if (strcmp(command->group, group) != 0 || is_refused(command))
            continue;
        base_builder_text(out, separator);
        document_name(command->name, out);
        separator = ", ";
    }
    bool is_cluster = strcmp(group, "cluster") == 0;
    if (is_cluster) {
        base_builder_text(out, separator);
        document_name(cluster_port_names, out);
    }
    base_builder_format(out, " | present | [%s](#group-%s)%s |\n", group, group,
                        is_cluster ? ", only on the cluster port" : "");
}

static void document_lacking(const struct router_command_table *table, struct base_builder *out)
{
    const struct router_absent *absent;
    for (size_t i = 0; i < table->count; i++) {
        const struct router_command *command = &table->rows[i];
        if (!is_refused(command))
            continue;
        base_builder_text(out, "| ");
        document_name(command->name, out);
        base_builder_format(out, " | refused | %s |\n",
                            command->differs != NULL ? command->differs : command->refusal);
    }
    for (size_t i = 0; (absent = router_absent_at(i)) != NULL; i++) {
        base_builder_text(out, "| ");
        document_name(absent->names, out);
        base_builder_format(out, " | absent | %s. |\n", absent->reason);
    }
}

static void document_write(const struct router_command_table *table, struct base_builder *out)
{
    static const char *const groups[] = {"string",  "bitmap",    "hyperloglog",  "hash",
                                         "list",    "set",       "sorted-set",   "geo",
                                         "stream",  "generic",   "connection",   "server",
                                         "cluster", "scripting", "transactions", "pubsub"};
    base_builder_text(out, introduction);
    for (size_t g = 0; g < sizeof(groups) / sizeof(groups[0]); g++)
        document_present(table, groups[g], out);
    document_lacking(table, out);
    base_builder_text(out, other_differences);
    for (size_t g = 0; g < sizeof(groups) / sizeof(groups[0]); g++) {
        base_builder_format(out, "\n## Group %s\n", groups[g]);
        for (size_t i = 0; i < table->count; i++) {
            const struct router_command *command = &table->rows[i];
            if (strcmp(command->group, groups[g]) == 0 && is_documented(command))
                document_command(command, out);
        }
    }
}

int main(void)
{
    struct base_builder out = base_builder_empty(base_allocator_system());
    document_write(&router_commands, &out);
    fwrite(out.data, 1, out.size, stdout);
    base_builder_fini(&out);
    return 0;
}
