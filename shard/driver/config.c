#include "shard/driver/config.h"

#include <stddef.h>
#include <stdio.h>
#include <string.h>

/* Free space that `state.free_size_min: auto` asks for: a tenth of the disk, at most 2 GiB.
 * Compactions need up to that. */
enum { FREE_DISK_SHARE = 10 };
#define FREE_SIZE_MAX (UINT64_C(2) << 30)

static const char *const levels[] = {"debug", "info", "warn", "error", NULL};

static const char *check_address(const char *text)
{
    return strncmp(text, "tcp://", 6) == 0 && strrchr(text, ':') > text + 5
               ? NULL
               : "an address such as tcp://127.0.0.1:7401";
}

/* Reads a size as it is written in settings, such as 2GiB. False: the text is no size. */
static bool size_read(const char *text, uint64_t *ret_size)
{
    uint64_t size;
    char assignment[64];
    struct base_settings_error error;
    const struct base_settings_item item = {.name = "size",
                                            .type = BASE_SETTINGS_SIZE,
                                            .max = UINT64_C(1) << 50,
                                            .preset = "0",
                                            .help = ""};
    int length = snprintf(assignment, sizeof(assignment), "size=%s", text);
    if (length < 0 || (size_t)length >= sizeof(assignment))
        return false;
    struct base_settings *settings = base_settings_new(&item, 1, &size);
    bool read = base_settings_set(settings, assignment, &error) == TORC_OK;
    base_settings_free(settings);
    if (read)
        *ret_size = size;
    return read;
}

static const char *check_free_size(const char *text)
{
    uint64_t size;
    return strcmp(text, "auto") == 0 || size_read(text, &size)
               ? NULL
               : "a size of at most 1PiB, such as 2GiB, or auto";
}

uint64_t shard_driver_free_size_min(const struct shard_driver_config *config, uint64_t disk_bytes)
{
    uint64_t size = disk_bytes / FREE_DISK_SHARE;
    if (size > FREE_SIZE_MAX)
        size = FREE_SIZE_MAX;
    (void)size_read(config->state_free_size_min, &size); /* Does nothing if it is "auto". */
    return size;
}

uint64_t shard_driver_log_size_min(uint64_t segment_size, uint64_t flush_bytes)
{
    return SHARD_LOG_SEGMENTS_MIN * segment_size + SHARD_LOG_FLUSHES_MIN * flush_bytes;
}

#define AT(field) offsetof(struct shard_driver_config, field)

static const struct base_settings_item items[] = {
    {.name = "node",
     .type = BASE_SETTINGS_INTEGER,
     .min = 1,
     .max = UINT32_MAX,
     .offset = AT(node),
     .help = "This node's number in the cluster; the data directory was formatted for it."},
    {.name = "cluster",
     .type = BASE_SETTINGS_ID,
     .offset = AT(cluster),
     .help = "The cluster's id; the data directory was formatted for it."},
    {.name = "dir",
     .type = BASE_SETTINGS_STRING,
     .offset = AT(dir),
     .help = "The data directory, made by `torc-shard format`."},
    {.name = "listen",
     .type = BASE_SETTINGS_STRING,
     .preset = "tcp://127.0.0.1:7401",
     .offset = AT(listen),
     .check = check_address,
     .help = "The IP address and port on which this node listens. Other nodes, routers and tools "
             "may reach it by a host name."},
    {.name = "insecure",
     .type = BASE_SETTINGS_BOOL,
     .preset = "false",
     .offset = AT(insecure),
     .help = "Allow addresses that other machines can reach. Whoever reaches them can read and "
             "write everything."},
    {.name = "log.level",
     .type = BASE_SETTINGS_ENUM,
     .preset = "info",
     .offset = AT(log_level),
     .names = levels,
     .help = "Log lines below this level are left out. The log goes to standard error."},
    {.name = "log_size_max",
     .type = BASE_SETTINGS_SIZE,
     .min = 128 << 20,
     .max = UINT64_C(1) << 50,
     .preset = "4GiB",
     .offset = AT(log_size_max),
     .help = "Size of the log past which it drops entries that a replica still lacks; that replica "
             "then gets a snapshot. At least 8 log segments and 4 times flush_bytes: 1GiB, unless "
             "these are changed."},
    {.name = "replace_after",
     .type = BASE_SETTINGS_DURATION,
     .min = 0,
     .max = UINT32_MAX,
     .preset = "600s",
     .offset = AT(replace_after_ms),
     .help =
         "When a node has been silent for so long, its groups get new replicas on the nodes that "
         "are left. Lost and damaged replicas are rebuilt after this time too, but after 15s at "
         "most. 0: only when an operator says so. Give all nodes the same value."},
    {.name = "scrub_interval",
     .type = BASE_SETTINGS_DURATION,
     .min = 0,
     .max = UINT64_C(365) * 24 * 3600 * 1000,
     .preset = "168h",
     .offset = AT(scrub_interval_ms),
     .help = "The node reads all its files once in this time, slowly and in the background, to "
             "find damage before a rebuild needs them. 0: never."},
    {.name = "rebuild_rate_max",
     .type = BASE_SETTINGS_SIZE,
     .min = 0,
     .max = UINT64_C(1) << 40,
     .preset = "0",
     .offset = AT(rebuild_rate_max),
     .help = "Bytes a second that this node sends to replicas that are being rebuilt. 0: no limit "
             "while it serves no client, else 8MiB for each processor."},
    {.name = "flush_bytes",
     .type = BASE_SETTINGS_SIZE,
     .min = 1 << 20,
     .max = UINT64_C(1) << 40,
     .preset = "128MiB",
     .offset = AT(flush_bytes),
     .help = "The state is written to disk after so many bytes of log, so that a start has no more "
             "than about twice as many to replay."},
    {.name = "pool_bytes",
     .type = BASE_SETTINGS_SIZE,
     .min = 64 << 20,
     .max = UINT64_C(1) << 40,
     .preset = "512MiB",
     .offset = AT(pool_bytes),
     .help = "Memory for entries that are under way, and for what a start replays. Should be at "
             "least 4 times flush_bytes."},
    {.name = "election_timeout_ms",
     .type = BASE_SETTINGS_DURATION,
     .min = 50,
     .max = 60000,
     .preset = "300ms",
     .offset = AT(election_timeout_ms),
     .help = "How long a replica waits without hearing from its leader before it stands for "
             "election. After each change of leader, it draws a time of up to a third more."},
    {.name = "heartbeat_interval_ms",
     .type = BASE_SETTINGS_DURATION,
     .min = 10,
     .max = 10000,
     .preset = "50ms",
     .offset = AT(heartbeat_interval_ms),
     .help = "Time between two heartbeats of a leader. At most a third of election_timeout_ms."},
    {.name = "retransmit_timeout_ms",
     .type = BASE_SETTINGS_DURATION,
     .min = 10,
     .max = 60000,
     .preset = "200ms",
     .offset = AT(retransmit_timeout_ms),
     .help = "A leader sends entries again that a replica has not acknowledged for so long."},
    {.name = "greeting_timeout_ms",
     .type = BASE_SETTINGS_DURATION,
     .min = 0,
     .max = 60000,
     .preset = "1s",
     .offset = AT(greeting_timeout_ms),
     .help = "How long a start waits for the other nodes to say how much of this node's log they "
             "know of. It finds out this way whether its disk is an older copy."},
    {.name = "request_time_max_ms",
     .type = BASE_SETTINGS_DURATION,
     .min = 1000,
     .max = 3600000,
     .preset = "60s",
     .offset = AT(request_time_max_ms),
     .help = "Longest deadline of a request. The node remembers a request as long, so that a retry "
             "is not done twice."},
    {.name = "records_bytes_max",
     .type = BASE_SETTINGS_SIZE,
     .min = 1 << 20,
     .max = UINT64_C(1) << 40,
     .preset = "256MiB",
     .offset = AT(records_bytes_max),
     .help = "Memory for what is remembered of the requests of one group; past it, the node "
             "refuses requests as busy."},
    {.name = "state.cache_size",
     .type = BASE_SETTINGS_SIZE,
     .min = 1 << 20,
     .max = UINT64_C(1) << 40,
     .preset = "128MiB",
     .offset = AT(state_cache_bytes),
     .help = "Memory for blocks of the state that were read from disk."},
    {.name = "state.row_cache_size",
     .type = BASE_SETTINGS_SIZE,
     .min = 4096,
     .max = UINT64_C(1) << 40,
     .preset = "384MiB",
     .offset = AT(state_row_cache_bytes),
     .help = "Memory for the keys and values that clients read or wrote last. A quarter more goes "
             "into its index."},
    {.name = "state.write_buffer_size",
     .type = BASE_SETTINGS_SIZE,
     .min = 1 << 20,
     .max = UINT64_C(1) << 40,
     .preset = "64MiB",
     .offset = AT(state_write_buffer_bytes),
     .help = "Memory for changes of the state before they are written to disk; up to twice as much "
             "is in use. Nodes add up to 7/16, by their number, so that replicas do not write at "
             "the same time."},
    {.name = "state.free_size_min",
     .type = BASE_SETTINGS_STRING,
     .preset = "auto",
     .offset = AT(state_free_size_min),
     .check = check_free_size,
     .help =
         "With less free on its disk the node counts as full, and leads no shard while another "
         "node has room. With too many full nodes a shard takes no writes that add data. A size "
         "such as 2GiB; 0: never full; auto: a tenth of the disk, at most 2GiB."},
};

struct base_settings *shard_driver_settings(struct shard_driver_config *config)
{
    return base_settings_new(items, sizeof(items) / sizeof(items[0]), config);
}
