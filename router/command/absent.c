#include "router/command/absent.h"

#include <string.h>

#include "router/acl/words.h"

enum { NAME_SIZE_MAX = 48 };

#define NO_MODULES                                                                                 \
    "torc loads no modules, since all replicas must apply a write alike. Use a script or a "       \
    "function, or keep such data in Redis"

static const struct router_absent absents[] = {
    {"arcount ardel ardelrange arget argetrange argrep arinfo arinsert arlastitems arlen armget "
     "armset arnext arop arring arscan arseek arset",
     "torc has no arrays. Use a list, or a hash with the indexes as its fields"},
    {"vadd vcard vdim vemb vgetattr vinfo vismember vlinks vrandmember vrange vrem vsetattr vsim",
     "Vector sets are a module of Redis, and torc loads no modules. Keep them in Redis"},
    {"module|load module|loadex module|unload", NO_MODULES},
    {"migrate restore-asking",
     "Shards move keys among themselves. To copy keys to or from Redis, use DUMP and RESTORE, or "
     "`torc-admin import` and `torc-admin export`"},
    {"psync replconf",
     "torc is no master for Redis replicas: each shard has its own log, so there is no single "
     "stream of writes. Use `torc-admin backup` and `torc-admin export` for a copy"},
    {"failover cluster|failover",
     "Shards elect their leaders by themselves, and every router serves all keys. To stop a node, "
     "ask `torc-admin ok-to-stop`"},
    {"client|import-source",
     "Shards expire keys by their own clocks, also while a client copies data. Use "
     "`torc-admin import`"},
    {"hotkeys hotkeys|get hotkeys|help hotkeys|reset hotkeys|start hotkeys|stop",
     "A router sees only a part of the load. `torc-admin hot` finds the busy keys of the whole "
     "cluster"},
    {"memory|malloc-stats memory|purge",
     "The data is on the nodes, and not in the router's memory. Use MEMORY STATS, or the nodes' "
     "metrics"},
    {"pfdebug pfselftest",
     "They serve Redis's own tests. GET returns the stored form of a HyperLogLog"},
    {"script|debug",
     "A script may run again after a conflict, so there is no debugger. Use MONITOR to see its "
     "commands, or debug it on Redis"},
    {"cluster|addslots cluster|addslotsrange cluster|bumpepoch cluster|count-failure-reports "
     "cluster|delslots cluster|delslotsrange cluster|flushslots cluster|forget cluster|links "
     "cluster|meet cluster|replicate cluster|reset cluster|saveconfig cluster|set-config-epoch "
     "cluster|setslot",
     "The live routers share the slots by themselves. Start or stop a router, and see "
     "`torc-admin status`"},
    {"cluster|cancelslotmigrations cluster|flushslot cluster|getslotmigrations "
     "cluster|migrateslots cluster|migration cluster|syncslots trimslots",
     "Slots only spread clients over routers, and hold no data. `torc-admin rebalance` moves keys "
     "between shards"},
    {"cluster|countkeysinslot cluster|getkeysinslot cluster|slot-stats clusterscan",
     "torc does not store keys by their slots. Use SCAN, DBSIZE or `torc-admin hot`"},
};

const struct router_absent *router_absent_at(size_t index)
{
    return index < sizeof(absents) / sizeof(absents[0]) ? &absents[index] : NULL;
}

static const char *reason_of(struct base_bytes name)
{
    const struct router_absent *absent;
    for (size_t i = 0; (absent = router_absent_at(i)) != NULL; i++) {
        if (acl_text_has_word(base_bytes_text(absent->names), name))
            return absent->reason;
    }
    return NULL;
}

/* Such as JSON.GET. Any other name with a dot is more likely a mistake. */
static bool is_of_module(struct base_bytes name)
{
    const uint8_t *dot = memchr(name.data, '.', name.size);
    return dot != NULL && !acl_word_has_blank(name) &&
           acl_text_has_word(base_bytes_text("bf cf cms ft json tdigest topk ts"),
                             base_bytes_of(name.data, (size_t)(dot - name.data)));
}

/* Clients that probe for a command look for the first words, which are those of Redis. */
static bool explain(const char *kind, struct base_bytes name, const char *reason,
                    struct base_builder *error)
{
    if (reason == NULL)
        return false;
    base_builder_format(error, "ERR unknown %s '", kind);
    base_builder_append(error, name);
    base_builder_format(error, "', which torc does not have. %s", reason);
    return true;
}

bool router_absent_error(const struct base_bytes *args, size_t arg_count,
                         struct base_builder *error)
{
    struct base_bytes name = args[0];
    uint8_t full[NAME_SIZE_MAX];
    if (name.size == 0 || name.size >= sizeof(full) || memchr(name.data, '|', name.size) != NULL)
        return false;
    if (explain("command", name, is_of_module(name) ? NO_MODULES : reason_of(name), error))
        return true;
    if (arg_count < 2 || args[1].size == 0 || args[1].size >= sizeof(full) - name.size)
        return false;
    memcpy(full, name.data, name.size);
    full[name.size] = '|';
    memcpy(full + name.size + 1, args[1].data, args[1].size);
    return explain("subcommand", args[1],
                   reason_of(base_bytes_of(full, name.size + 1 + args[1].size)), error);
}
