/*
 * router/command/local/help -- the HELP subcommands, in Redis's words.
 */
#include "router/command/handlers.h"
#include "router/command/local/local.h"
#include "router/resp/reply.h"

/* The lines of each HELP, up to a NULL. reply_lines adds the first line and the last two, which are
 * the same for all. */
static const char *const acl[] = {
    "CAT [<category>]",
    "    List the categories, or the commands of one.",
    "DELUSER <username> [<username> ...]",
    "    Delete users from the cluster, and close their connections.",
    "DRYRUN <username> <command> [<arg> ...]",
    "    Tell whether the user may run the command, without running it.",
    "GENPASS [<bits>]",
    "    Return a random password of 256 bits, or of <bits>.",
    "GETUSER <username>",
    "    Return the rules of the user.",
    "LIST",
    "    Show users details in config file format.",
    "LOAD",
    "    Refused. Use torc-admin user load.",
    "LOG [<count> | RESET]",
    "    List what this router has denied last, or forget it.",
    "SAVE",
    "    Refused. The cluster stores each change at once.",
    "SETUSER <username> [<rule> ...]",
    "    Create or change a user of the cluster.",
    "USERS",
    "    List all the registered usernames.",
    "WHOAMI",
    "    Return the current connection username.",
    NULL,
};

static const char *const client[] = {
    "CACHING (YES|NO)",
    "    Enable/disable tracking of the keys for next command in OPTIN/OPTOUT modes.",
    "GETREDIR",
    "    Return the client ID we are redirecting to when tracking is enabled.",
    "GETNAME",
    "    Return the name of the current connection.",
    "ID",
    "    Return the ID of the current connection.",
    "INFO",
    "    Return information about the current client connection.",
    "KILL <ip:port>",
    "    Kill connection made from <ip:port>.",
    "KILL <option> <value> [<option> <value> [...]]",
    "    Kill connections. Options are:",
    "    * ADDR (<ip:port>|<unixsocket>:0)",
    "      Kill connections made from the specified address",
    "    * LADDR (<ip:port>|<unixsocket>:0)",
    "      Kill connections made to specified local address",
    "    * TYPE (NORMAL|MASTER|REPLICA|PUBSUB)",
    "      Kill connections by type.",
    "    * USER <username>",
    "      Kill connections authenticated by <username>.",
    "    * SKIPME (YES|NO)",
    "      Skip killing current connection (default: yes).",
    "LIST [options ...]",
    "    Return information about client connections. Options:",
    "    * TYPE (NORMAL|MASTER|REPLICA|PUBSUB)",
    "      Return clients of specified type.",
    "UNPAUSE",
    "    Stop the current client pause, resuming traffic.",
    "PAUSE <timeout> [WRITE|ALL]",
    "    Suspend all, or just write, clients for <timeout> milliseconds.",
    "READCACHE [<milliseconds>|OFF]",
    "    Accept replies from the router's cache that are at most so old.",
    "REPLY (ON|OFF|SKIP)",
    "    Control the replies sent to the current connection.",
    "SETNAME <name>",
    "    Assign the name <name> to the current connection.",
    "UNBLOCK <clientid> [TIMEOUT|ERROR]",
    "    Unblock the specified blocked client.",
    "TRACKING (ON|OFF) [REDIRECT <id>] [BCAST] [PREFIX <prefix> [...]]",
    "         [OPTIN] [OPTOUT] [NOLOOP]",
    "    Control server assisted client side caching.",
    "TRACKINGINFO",
    "    Report tracking status for the current connection.",
    "NO-EVICT (ON|OFF)",
    "    Protect current client connection from eviction.",
    NULL,
};

static const char *const command_lines[] = {
    "(no subcommand)",
    "    Return details about all Redis commands.",
    "COUNT",
    "    Return the total number of commands in this Redis server.",
    "LIST",
    "    Return a list of all commands in this Redis server.",
    "INFO [<command-name> ...]",
    "    Return details about multiple Redis commands.",
    "    If no command names are given, documentation details for all",
    "    commands are returned.",
    "DOCS [<command-name> ...]",
    "    Return documentation details about multiple Redis commands.",
    "    If no command names are given, documentation details for all",
    "    commands are returned.",
    "GETKEYS <full-command>",
    "    Return the keys from a full Redis command.",
    "GETKEYSANDFLAGS <full-command>",
    "    Return the keys and the access flags from a full Redis command.",
    NULL,
};

static const char *const config[] = {
    "GET <pattern>",
    "    Return parameters matching the glob-like <pattern> and their values.",
    "SET <directive> <value>",
    "    Set the configuration <directive> to <value>.",
    "RESETSTAT",
    "    Reset statistics reported by the INFO command.",
    "REWRITE",
    "    Rewrite the configuration file.",
    NULL,
};

static const char *const function[] = {
    "DELETE <library>",
    "    Delete a library with its functions.",
    "DUMP",
    "    Return all libraries as a payload for FUNCTION RESTORE.",
    "FLUSH [ASYNC|SYNC]",
    "    Delete all libraries.",
    "KILL",
    "    Stop the functions that run for long on this router. They take no effect.",
    "LIST [LIBRARYNAME <pattern>] [WITHCODE]",
    "    List libraries and their functions.",
    "LOAD [REPLACE] <code>",
    "    Store a library in the cluster, and return its name.",
    "RESTORE <payload> [APPEND|FLUSH|REPLACE]",
    "    Add the libraries of a payload. FLUSH first deletes all others, and REPLACE those",
    "    with the same names.",
    "STATS",
    "    Count libraries and functions, and show one that runs for long on this router.",
    NULL,
};

static const char *const latency[] = {
    "DOCTOR",
    "    Return a human readable latency analysis report.",
    "GRAPH <event>",
    "    Return an ASCII latency graph for the <event> class.",
    "HISTORY <event>",
    "    Return time-latency samples for the <event> class.",
    "LATEST",
    "    Return the latest latency samples for all events.",
    "RESET [<event> ...]",
    "    Reset latency data of one or more <event> classes.",
    "    (default: reset all data for all event classes)",
    "HISTOGRAM [COMMAND ...]",
    "    Return a cumulative distribution of latencies in the format of a histogram for the "
    "specified command names.",
    "    If no commands are specified then all histograms are replied.",
    NULL,
};

static const char *const memory[] = {
    "DOCTOR",
    "    Return memory problems reports.",
    "STATS",
    "    Return information about the memory usage of the server.",
    "USAGE <key> [SAMPLES <count>]",
    "    Return memory in bytes used by <key> and its value. Nested values are",
    "    sampled up to <count> times (default: 5, 0 means sample all).",
    NULL,
};

static const char *const module[] = {
    "LIST",
    "    Return a list of loaded modules.",
    NULL,
};

static const char *const pubsub[] = {
    "CHANNELS [<pattern>]",
    "    Return the currently active channels matching a <pattern> (default: '*').",
    "NUMPAT",
    "    Return number of subscriptions to patterns.",
    "NUMSUB [<channel> ...]",
    "    Return the number of subscribers for the specified channels, excluding",
    "    pattern subscriptions(default: no channels).",
    NULL,
};

static const char *const xgroup[] = {
    "CREATE <key> <group> <id|$> [MKSTREAM] [ENTRIESREAD <count>]",
    "    Make a group that reads the entries after <id>. MKSTREAM makes the stream too.",
    "CREATECONSUMER <key> <group> <consumer>",
    "    Add a consumer to a group.",
    "DELCONSUMER <key> <group> <consumer>",
    "    Remove a consumer and its pending entries.",
    "DESTROY <key> <group>",
    "    Remove a group.",
    "SETID <key> <group> <id|$> [ENTRIESREAD <count>]",
    "    Have a group go on after <id>.",
    NULL,
};

static const char *const xinfo[] = {
    "CONSUMERS <key> <group>",
    "    List the consumers of a group.",
    "GROUPS <key>",
    "    List the groups of a stream.",
    "STREAM <key> [FULL [COUNT <count>]]",
    "    Describe a stream. FULL lists its entries, groups and pending entries too.",
    NULL,
};

static const char *const object[] = {
    "ENCODING <key>",
    "    Return the kind of internal representation used in order to store the value",
    "    associated with a <key>.",
    "FREQ <key>",
    "    Return the access frequency index of the <key>. The returned integer is",
    "    proportional to the logarithm of the recent access frequency of the key.",
    "IDLETIME <key>",
    "    Return the idle time of the <key>, that is the approximated number of",
    "    seconds elapsed since the last access to the key.",
    "REFCOUNT <key>",
    "    Return the number of references of the value associated with the specified",
    "    <key>.",
    NULL,
};

static const char *const script[] = {
    "EXISTS <sha1> [<sha1> ...]",
    "    Tell which of these scripts EVALSHA would find.",
    "FLUSH [ASYNC|SYNC]",
    "    Make the cluster and all routers forget all scripts.",
    "KILL",
    "    Stop the scripts that run for long. They take no effect.",
    "LOAD <script>",
    "    Store a script in the cluster, and return its SHA-1.",
    NULL,
};

static const char *const slowlog[] = {
    "GET [<count>]",
    "    Return top <count> entries from the slowlog (default: 10, -1 mean all).",
    "    Entries are made of:",
    "    id, timestamp, time in microseconds, arguments array, client IP and port,",
    "    client name",
    "LEN",
    "    Return the length of the slowlog.",
    "RESET",
    "    Reset the slowlog.",
    NULL,
};

static void reply_lines(struct router_local *local, const char *container, const char *const *lines)
{
    size_t count = 0;
    while (lines[count] != NULL)
        count++;
    router_reply_array(local->out, count + 3);
    base_builder_format(
        local->out, "+%s <subcommand> [<arg> [value] [opt] ...]. Subcommands are:\r\n", container);
    for (size_t i = 0; i < count; i++)
        router_reply_simple(local->out, lines[i]);
    router_reply_simple(local->out, "HELP");
    router_reply_simple(local->out, "    Prints this help.");
}

void router_local_acl_help(struct router_local *local)
{
    reply_lines(local, "ACL", acl);
}

void router_local_client_help(struct router_local *local)
{
    reply_lines(local, "CLIENT", client);
}

void router_local_command_help(struct router_local *local)
{
    reply_lines(local, "COMMAND", command_lines);
}

void router_local_config_help(struct router_local *local)
{
    reply_lines(local, "CONFIG", config);
}

void router_local_function_help(struct router_local *local)
{
    reply_lines(local, "FUNCTION", function);
}

void router_local_latency_help(struct router_local *local)
{
    reply_lines(local, "LATENCY", latency);
}

void router_local_memory_help(struct router_local *local)
{
    reply_lines(local, "MEMORY", memory);
}

void router_local_module_help(struct router_local *local)
{
    reply_lines(local, "MODULE", module);
}

void router_local_pubsub_help(struct router_local *local)
{
    reply_lines(local, "PUBSUB", pubsub);
}

void router_local_object_help(struct router_local *local)
{
    reply_lines(local, "OBJECT", object);
}

void router_local_script_help(struct router_local *local)
{
    reply_lines(local, "SCRIPT", script);
}

void router_local_slowlog_help(struct router_local *local)
{
    reply_lines(local, "SLOWLOG", slowlog);
}

void router_local_xgroup_help(struct router_local *local)
{
    reply_lines(local, "XGROUP", xgroup);
}

void router_local_xinfo_help(struct router_local *local)
{
    reply_lines(local, "XINFO", xinfo);
}
