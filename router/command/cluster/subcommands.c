/*
 * router/command/cluster/subcommands -- finds the subcommands of CLUSTER and SENTINEL. They are no rows of the table of
 * commands, because the ordinary port must not know them.
 */
#include "lib/base/word.h"
#include "router/command/cluster/port.h"
#include "router/resp/reply.h"

static void reply_help(struct router_local *local, const struct router_subcommand *rows)
{
    size_t count = 0;
    for (const struct router_subcommand *row = rows; row->name != NULL; row++)
        count += row->help != NULL;
    router_reply_array(local->out, count);
    for (const struct router_subcommand *row = rows; row->name != NULL; row++) {
        if (row->help != NULL)
            router_reply_simple(local->out, row->help);
    }
}

void router_subcommand_run(struct router_local *local, const char *container,
                           const struct router_subcommand *rows)
{
    if (local->arg_count == 2 && base_word_is(local->args[1], "help")) {
        reply_help(local, rows);
        return;
    }
    for (const struct router_subcommand *row = rows; row->name != NULL; row++) {
        if (local->arg_count == row->arg_count && base_word_is(local->args[1], row->name)) {
            row->reply(local);
            return;
        }
    }
    router_local_fail_subcommand(local, container);
}
