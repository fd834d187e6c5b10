/*
 * The command lines of `grow`, `shrink` and `replace`.
 */
#include "admin/change/grow/commands.h"
#include "admin/change/grow/run.h"
#include "admin/cli/report.h"

#define RESIZE_HELP ADMIN_RESIZE_HELP ADMIN_RESIZE_PLAN_FIELDS

static uint64_t shards;

static int check(struct admin_resize *run)
{
    run->asked.shards = (uint32_t)shards;
    if (run->asked.kind == CLUSTER_ORDER_REPLACE && !run->watch && !run->cancel &&
        run->with.count == 0)
        return admin_refuse(
            "--with MACHINE is missing: the host name or address of the new machine");
    return 0;
}

static int run_command(const struct admin_usage *usage, enum cluster_order_kind kind, int argc,
                       char **argv)
{
    static struct admin_resize run;
    const bool replaces = kind == CLUSTER_ORDER_REPLACE;
    struct admin_option options[] = {
        /* Options without a name belong to another of the commands. */
        {replaces ? "--with" : NULL, ADMIN_OPTION_TEXTS, "MACHINE",
         "the new machine, or the old one with empty disks", &run.with, 0, 0},
        {kind == CLUSTER_ORDER_SHRINK ? "--dead" : NULL, ADMIN_OPTION_FLAG, NULL,
         "the nodes that do not answer will not come back", &run.dead, 0, 0},
        {replaces ? NULL : "--shards", ADMIN_OPTION_NUMBER, "N",
         "how many shards the cluster has afterwards (a multiple of its nodes)", &shards, 1,
         CLUSTER_GROUPS_MAX - 1},
        {replaces ? NULL : "--by", ADMIN_OPTION_TEXT, "MEASURE",
         "size, load or vnodes; the cluster remembers it (the last choice; at first load if the "
         "shards differ most in that, else size)",
         &run.by, 0, 0},
        {replaces ? NULL : "--throttle", ADMIN_OPTION_TEXT, "RATE",
         "for the vnodes, as in `rebalance`: auto, gentle, off, or such as 50MiB. It stays until "
         "it is changed",
         &run.throttle, 0, 0},
    };
    const struct admin_resize_way way = {
        .name = cluster_order_name(&(struct cluster_order){.kind = kind}),
        .kind = kind,
        .argument = "a MACHINE",
        .adds = kind == CLUSTER_ORDER_GROW,
        .usage = *usage,
        .check = check,
        .give = admin_resize_give};
    return admin_resize_main(&run, &way, ADMIN_OPTIONS(options), argc, argv);
}

int admin_grow_main(int argc, char **argv)
{
    static const struct admin_usage usage = {
        "torc-admin grow MACHINE... [--shards N] [--by MEASURE] [OPTIONS]",
        "Adds all new nodes of the machines, adds shards, and moves vnodes, replicas and leaders\n"
        "until the new nodes have their share. A MACHINE is a host name or an address. Its nodes\n"
        "must run with empty data directories, as `torc-setup` starts them. By size, shares\n"
        "follow the disks: nodes on one disk divide its share.\n" RESIZE_HELP,
        "  torc-admin grow db4 db5 --profile prod\n"
        "  torc-admin grow db4 db5 --dry-run\n"
        "  torc-admin grow tcp://10.0.0.4:7380 --shards 12 --by size --yes --detach\n"
        "  torc-admin grow --watch\n",
        0, CLUSTER_MAP_NODES_MAX};
    return run_command(&usage, CLUSTER_ORDER_GROW, argc, argv);
}

#define MACHINE_HELP                                                                               \
    "A host name or IP address means all nodes of a machine; a number or HOST:PORT means one.\n"

int admin_shrink_main(int argc, char **argv)
{
    static const struct admin_usage usage = {
        "torc-admin shrink MACHINE... [--dead] [--shards N] [--by MEASURE] [OPTIONS]",
        "Moves all data off the machines, removes shards, and takes the machines out. The command\n"
        "refuses to leave too few nodes, hosts or zones, or too little room on the "
        "disks.\n" MACHINE_HELP RESIZE_HELP,
        "  torc-admin shrink db4 db5 --profile prod\n"
        "  torc-admin shrink --cancel\n"
        "  torc-admin shrink db3 --dead\n"
        "  torc-admin shrink 4 --shards 6 --dry-run\n",
        0, CLUSTER_MAP_NODES_MAX};
    return run_command(&usage, CLUSTER_ORDER_SHRINK, argc, argv);
}

int admin_replace_main(int argc, char **argv)
{
    static const struct admin_usage usage = {
        "torc-admin replace MACHINE... --with MACHINE [OPTIONS]",
        "Puts a new machine in the place of a running, dead or wiped one. The new nodes must run\n"
        "as for `grow`, and may be more or fewer than the old ones. Old nodes that do not answer\n"
        "count as dead, and no cancel brings them back. The shards and their keys "
        "stay.\n" MACHINE_HELP RESIZE_HELP,
        "  torc-admin replace db2 --with db4 --profile prod\n"
        "  torc-admin replace db2 --with db2\n"
        "  torc-admin replace 2 --with tcp://10.0.0.4:7380 --dry-run\n",
        0, CLUSTER_MAP_NODES_MAX};
    return run_command(&usage, CLUSTER_ORDER_REPLACE, argc, argv);
}
