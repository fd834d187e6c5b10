/*
 * router/command/local/help -- the HELP subcommands, in the layout that Redis has.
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
    "    Show each user as a line of an ACL file.",
    "LOAD",
    "    Refused. Use torc-admin user load.",
    "LOG [<count> | RESET]",
    "    List what this router has denied last, or forget it.",
    "SAVE",
    "    Refused. The cluster stores each change at once.",
    "SETUSER <username> [<rule> ...]",
    "    Create or change a user of the cluster.",
    "USERS",
    "    Name the users of the cluster.",
    "WHOAMI",
    "    Tell as which user this connection runs.",
    NULL,
};

static const char *const client[] = {
    "CACHING (YES|NO)",
    "    With OPTIN or OPTOUT, decide whether the next command's keys are tracked.",
    "CAPA <capability> [<capability> ...]",
    "    Tell what this client can handle, for LIST.",
    "GETREDIR",
    "    Tell which connection gets the invalidations of this one.",
    "GETNAME",
    "    Tell the name that SETNAME has given.",
    "ID",
    "    Tell the number by which the router knows this connection.",
    "INFO",
    "    Show this connection's line of LIST.",
    "KILL <ip:port>",
    "    Close the connection that comes from this address.",
    "KILL <filter> <value> [<filter> <value> ...]",
    "    Close the connections of this router that pass all filters:",
    "    ID <id> ..., ADDR <ip:port> and IP <ip> of the client, LADDR <ip:port> of the router,",
    "    TYPE (NORMAL|PUBSUB), USER, NAME, LIB-NAME, LIB-VER, DB, FLAGS and CAPA, each also with",
    "    NOT- before it; MAXAGE and IDLE <seconds>. This connection stays without SKIPME NO.",
    "LIST [<filter> <value> ...]",
    "    Show a line for each connection that passes the filters of KILL.",
    "UNPAUSE",
    "    End a PAUSE early.",
    "PAUSE <milliseconds> [WRITE|ALL]",
    "    Hold back the writes of this router, or all its commands.",
    "ORDER [STRICT|SLOTS|KEYS|DEFAULT]",
    "    Choose which commands of a pipeline take effect in their order.",
    "READCACHE [<milliseconds>|OFF]",
    "    Accept replies from the router's cache that are at most so old.",
    "REPLY (ON|OFF|SKIP)",
    "    Switch the replies of this connection on or off, or skip one.",
    "SETINFO (LIB-NAME|LIB-VER) <value>",
    "    Name the library of this client, or its version, for LIST.",
    "SETNAME <name>",
    "    Give this connection a name, for LIST.",
    "UNBLOCK <id> [TIMEOUT|ERROR]",
    "    End another connection's wait in a blocking command.",
    "TRACKING (ON|OFF) [REDIRECT <id>] [BCAST] [PREFIX <prefix> ...] [OPTIN] [OPTOUT] [NOLOOP]",
    "    Switch the invalidations for a client's own cache on or off.",
    "TRACKINGINFO",
    "    Show the options of TRACKING that this connection has.",
    "NO-EVICT (ON|OFF)",
    "    Keep this connection open when clients hold too much memory.",
    "NO-TOUCH (ON|OFF)",
    "    Only sets a flag for LIST: no command records when a key was used.",
    NULL,
};

static const char *const command_lines[] = {
    "(no subcommand)",
    "    Describe every command, as INFO does.",
    "COUNT",
    "    Tell how many commands the router knows.",
    "LIST",
    "    Name those commands.",
    "INFO [<command> ...]",
    "    Show the arity, flags and key positions of these commands, or of all.",
    "DOCS [<command> ...]",
    "    Show their summaries, groups and complexities.",
    "GETKEYS <command> [<arg> ...]",
    "    Tell which words of a command line are keys.",
    "GETKEYSANDFLAGS <command> [<arg> ...]",
    "    Also tell how the command uses each key.",
    NULL,
};

static const char *const commandlog[] = {
    "GET <count> <type>",
    "    With the type SLOW, the same as SLOWLOG GET. LARGE-REQUEST and LARGE-REPLY are empty.",
    "LEN <type>",
    "    Tell how many commands the log has.",
    "RESET <type>",
    "    Forget them.",
    NULL,
};

static const char *const config[] = {
    "GET <pattern> [<pattern> ...]",
    "    Show the settings of this router whose names match.",
    "SET <name> <value> [<name> <value> ...]",
    "    Change settings while the router runs.",
    "RESETSTAT",
    "    Set the counters of this router back to zero.",
    "REWRITE",
    "    Refused. The router does not write its settings file.",
    NULL,
};

static const char *const function[] = {
    "DELETE <library>",
    "    Delete a library with its functions.",
    "DUMP",
    "    Return all libraries as a payload for FUNCTION RESTORE.",
    "FLUSH [ASYNC|SYNC]",
    "    Remove every library from the cluster.",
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
    "    Say that there is no latency monitor.",
    "GRAPH <event>",
    "    Give an error, since no event has samples.",
    "HISTORY <event>",
    "    Reply with an empty list, for the same reason.",
    "LATEST",
    "    Reply with an empty list too.",
    "RESET [<event> ...]",
    "    Do nothing.",
    "HISTOGRAM [<command> ...]",
    "    Show how many calls of these commands, or of all, took at most certain times.",
    NULL,
};

static const char *const memory[] = {
    "DOCTOR",
    "    Name the commands that show the memory of routers and nodes.",
    "STATS",
    "    Show what this router holds for its clients.",
    "USAGE <key> [SAMPLES <count>]",
    "    Tell about how many bytes the key takes on one replica's disk.",
    NULL,
};

static const char *const module[] = {
    "LIST",
    "    Reply with an empty list. torc has no modules.",
    NULL,
};

static const char *const pubsub[] = {
    "CHANNELS [<pattern>]",
    "    Name the channels that have subscribers on this router.",
    "NUMPAT",
    "    Tell how many different patterns have subscribers there.",
    "NUMSUB [<channel> ...]",
    "    Tell how many subscribers each channel has there. Patterns do not count.",
    "SHARDCHANNELS [<pattern>]",
    "    The same as CHANNELS, for shard channels.",
    "SHARDNUMSUB [<shardchannel> ...]",
    "    The same as NUMSUB, for shard channels.",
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
    "    Have a group continue after <id>.",
    NULL,
};

static const char *const xinfo[] = {
    "CONSUMERS <key> <group>",
    "    List the consumers of a group.",
    "GROUPS <key>",
    "    Show each group that reads the stream.",
    "STREAM <key> [FULL [COUNT <count>]]",
    "    Describe a stream. FULL lists its entries, groups and pending entries too.",
    NULL,
};

static const char *const object[] = {
    "ENCODING <key>",
    "    Tell in which form Redis would keep the value.",
    "FREQ <key>",
    "    Give an error. torc does not count the uses of a key.",
    "IDLETIME <key>",
    "    Give an error. torc does not note when a key was used.",
    "REFCOUNT <key>",
    "    Reply 1. Keys share no values.",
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
    "SHOW <sha1>",
    "    Return the text of a script.",
    NULL,
};

static const char *const slowlog[] = {
    "GET [<count>] [WITHCAUSES]",
    "    Show the 10 newest slow commands, or <count>; -1 shows all.",
    "    Each has its number, Unix time, microseconds, words, client's address and name.",
    "    WITHCAUSES adds its shard, its node, and the microseconds that it waited for each cause.",
    "LEN",
    "    Tell how many slow commands the router remembers.",
    "RESET",
    "    Forget them.",
    NULL,
};

static void reply_lines(struct router_local *local, const char *container, const char *const *lines)
{
    size_t count = 0;
    while (lines[count] != NULL)
        count++;
    router_reply_array(local->out, count + 3);
    base_builder_format(
        local->out, "+%s <subcommand> [<arg> ...], with one of these subcommands:\r\n", container);
    for (size_t i = 0; i < count; i++)
        router_reply_simple(local->out, lines[i]);
    router_reply_simple(local->out, "HELP");
    router_reply_simple(local->out, "    Show this list.");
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

void router_local_commandlog_help(struct router_local *local)
{
    reply_lines(local, "COMMANDLOG", commandlog);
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
