#include "router/driver/config.h"

#include <stddef.h>
#include <string.h>

#include "base/key.h"
#include "router/courier/courier.h"

static const char *const levels[] = {"debug", "info", "warn", "error", NULL};

static const char *check_seed(const char *text)
{
    return strncmp(text, "tcp://", 6) == 0 && strrchr(text, ':') > text + 5 &&
                   strlen(text) < ROUTER_ADDRESS_SIZE_MAX
               ? NULL
               : "an address such as tcp://127.0.0.1:7401";
}

static const char *check_listen(const char *text)
{
    const char *colon = strrchr(text, ':');
    return colon != NULL && colon > text && colon[1] != '\0' ? NULL
                                                             : "an address such as 127.0.0.1:7379";
}

#define AT(field) offsetof(struct router_driver_config, field)

static const struct base_settings_item items[] = {
    {.name = "id",
     .type = BASE_SETTINGS_STRING,
     .preset = "r1",
     .offset = AT(id),
     .help = "The name of this router in its own log."},
    {.name = "cluster",
     .type = BASE_SETTINGS_ID,
     .offset = AT(cluster),
     .help = "The cluster's id. `torc-admin status` shows it."},
    {.name = "seeds",
     .type = BASE_SETTINGS_LIST,
     .min = 1,
     .offset = AT(seeds),
     .check = check_seed,
     .help = "Addresses of some nodes of the cluster, at least one. The router learns the other "
             "nodes from them. With several seeds it can start while one of them is down."},
    {.name = "resp.listen",
     .type = BASE_SETTINGS_STRING,
     .preset = "127.0.0.1:7379",
     .offset = AT(resp_listen),
     .check = check_listen,
     .help = "The address to which Redis clients connect. If the port is *, the system chooses "
             "one."},
    {.name = "insecure",
     .type = BASE_SETTINGS_BOOL,
     .preset = "false",
     .offset = AT(insecure),
     .help = "Allow addresses that other machines can reach. Everyone who reaches them can read "
             "and write all data."},
    {.name = "log.level",
     .type = BASE_SETTINGS_ENUM,
     .preset = "info",
     .offset = AT(log_level),
     .names = levels,
     .help = "The lowest level of lines in the log. The log goes to standard error."},
    {.name = "request_timeout_ms",
     .type = BASE_SETTINGS_DURATION,
     .min = 10,
     .max = ROUTER_TIMEOUT_MS_MAX,
     .preset = "5s",
     .offset = AT(request_timeout_ms),
     .help = "How long a command may take. Then the client gets an error that says whether a "
             "write was done, was not done, or may have been done. At most 7/8 of the nodes' "
             "request_time_max_ms."},
    {.name = "silence_timeout_ms",
     .type = BASE_SETTINGS_DURATION,
     .min = 10,
     .max = 60000,
     .preset = "150ms",
     .offset = AT(silence_timeout_ms),
     .help = "When a leader has not answered for so long, the router asks it and the other "
             "replicas which node leads now."},
    {.name = "drain_timeout_ms",
     .type = BASE_SETTINGS_DURATION,
     .min = 0,
     .max = 600000,
     .preset = "5s",
     .offset = AT(drain_timeout_ms),
     .help = "How long the router waits for commands under way before it stops."},
    {.name = "clients_max",
     .type = BASE_SETTINGS_INTEGER,
     .min = 1,
     .max = 1000000,
     .preset = "10000",
     .offset = AT(clients_max),
     .help = "The highest number of client connections. Further clients get an error. If the "
             "limit on open files (ulimit -n) allows fewer, the router starts with a lower "
             "number and a line in the log."},
    {.name = "client_inflight_max",
     .type = BASE_SETTINGS_INTEGER,
     .min = 1,
     .max = 1000000,
     .preset = "1024",
     .offset = AT(client_inflight_max),
     .help = "How many commands of one client may wait for an answer. While there are so many, "
             "the router reads nothing more from the client."},
    {.name = "client_output_pause",
     .type = BASE_SETTINGS_SIZE,
     .min = 1024,
     .max = 1 << 30,
     .preset = "1MiB",
     .offset = AT(client_output_pause),
     .help = "Unread replies of one client. Past it, the client's next commands wait, and the "
             "router does not read more of them as long as the client reads replies."},
    {.name = "client_output_max",
     .type = BASE_SETTINGS_SIZE,
     .min = 1024,
     .max = 1 << 30,
     .preset = "256MiB",
     .offset = AT(client_output_max),
     .help = "Unread replies of one client. Past it, the router closes the client. Not below "
             "client_output_pause."},
    {.name = "client_input_max",
     .type = BASE_SETTINGS_SIZE,
     .min = 1024,
     .max = 1 << 30,
     .preset = "128MiB",
     .offset = AT(client_input_max),
     .help = "Commands that the router keeps for a client that sends them and reads no replies, "
             "as programs do that write a whole pipeline first. Past it, and after 10 seconds "
             "in which the client has read nothing, the client gets an error and is closed. The "
             "default is enough for 1,000,000 GETs of 100 bytes."},
    {.name = "clients_size_max",
     .type = BASE_SETTINGS_SIZE,
     .min = 1 << 20,
     .max = UINT64_C(1) << 40,
     .preset = "1GiB",
     .offset = AT(clients_size_max),
     .help = "Memory for commands and unread replies of all clients. Past it, the router closes "
             "the client that has the most, except clients with CLIENT NO-EVICT."},
    {.name = "inflight_max",
     .type = BASE_SETTINGS_INTEGER,
     .min = 1,
     .max = 16000000,
     .preset = "65536",
     .offset = AT(inflight_max),
     .help = "How many operations of all clients may wait for an answer, and how many keys one "
             "command may have. Past it, clients wait."},
    {.name = "inflight_size_max",
     .type = BASE_SETTINGS_SIZE,
     .min = 16 << 20,
     .max = UINT64_C(1) << 40,
     .preset = "256MiB",
     .offset = AT(inflight_size_max),
     .help = "The same in bytes of keys and values."},
    {.name = "atomic_keys_max",
     .type = BASE_SETTINGS_INTEGER,
     .min = 1,
     .max = WIRE_OPS_MAX - 1,
     .preset = "32767",
     .offset = AT(atomic_keys_max),
     .help =
         "MSET, MGET, DEL, UNLINK, EXISTS and TOUCH with more keys are not atomic, except in MULTI "
         "and scripts. They take effect key by key, which is faster over several shards."},
    {.name = "transaction_size_max",
     .type = BASE_SETTINGS_SIZE,
     .min = 16 << 20,
     .max = 1 << 30,
     .preset = "256MiB",
     .offset = AT(transaction_size_max),
     .help =
         "Memory for the queued commands of a MULTI, for the values that a transaction or "
         "script reads, and for its replies. Past it, the transaction ends with an error and "
         "does nothing. The values of all transactions together may take twice as much; further "
         "transactions wait."},
    {.name = "script_memory_max",
     .type = BASE_SETTINGS_SIZE,
     .min = 16 << 20,
     .max = UINT64_C(1) << 40,
     .preset = "256MiB",
     .offset = AT(script_memory_max),
     .help = "Memory for all Lua scripts that run. Past it, a script ends with an error and does "
             "nothing. Cached scripts may take a quarter as much."},
    /* These have the names of Redis, since tools ask for them with CONFIG GET. */
    {.name = "databases",
     .type = BASE_SETTINGS_INTEGER,
     .min = 1,
     .max = BASE_DATABASES_MAX,
     .preset = "16",
     .offset = AT(databases),
     .help = "How many databases clients can SELECT. Keys of further databases stay stored."},
    {.name = "busy-reply-threshold",
     .type = BASE_SETTINGS_INTEGER,
     .min = 1,
     .max = 3600000,
     .preset = "5000",
     .offset = AT(script_time_max_ms),
     .help = "A script is stopped after so many milliseconds, and then has done nothing."},
    {.name = "slowlog-log-slower-than",
     .type = BASE_SETTINGS_INTEGER,
     .min = 0,
     .max = 1000000000,
     .preset = "10000",
     .offset = AT(slowlog_slower_than_us),
     .help = "SLOWLOG keeps commands that took so many microseconds or more. 0: all commands."},
    {.name = "slowlog-max-len",
     .type = BASE_SETTINGS_INTEGER,
     .min = 0,
     .max = 65536,
     .preset = "128",
     .offset = AT(slowlog_entries_max),
     .help = "How many commands SLOWLOG keeps, the newest ones. Each takes up to 5 KB. 0: none."},
};

struct base_settings *router_driver_settings(struct router_driver_config *config)
{
    return base_settings_new(items, sizeof(items) / sizeof(items[0]), config);
}
