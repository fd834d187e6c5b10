/*
 * router/command/slowlog -- SLOWLOG: a ring with the newest slow commands.
 *
 * Long commands are cut as in Redis, to 32 words of 128 bytes. That limits the size of an entry.
 */
#ifndef TORC_ROUTER_COMMAND_SLOWLOG_H
#define TORC_ROUTER_COMMAND_SLOWLOG_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/alloc.h"
#include "lib/base/bytes.h"
#include "lib/base/builder.h"
#include "lib/wire/waits.h"

struct router_slowlog_entry {
    uint64_t id, unix_us, took_us;
    struct base_builder text; /* Words, address and name, as SLOWLOG GET replies them. */
    struct wire_waits waits;
};

/* Open, so that it can be embedded. */
struct router_slowlog {
    const struct base_allocator *allocator;
    int64_t slower_than_us; /* Commands that take so long are kept; below 0: none. */
    size_t entries_max;     /* 0: none. */
    struct router_slowlog_entry *entries;
    size_t first, count; /* The index of the oldest entry, and the number of entries. */
    uint64_t next_id;
};

void router_slowlog_init(struct router_slowlog *slowlog, const struct base_allocator *allocator,
                         int64_t slower_than_us, size_t entries_max);
/* Changes the number of entries that fit. Keeps the newest. */
void router_slowlog_resize(struct router_slowlog *slowlog, size_t entries_max);
void router_slowlog_fini(struct router_slowlog *slowlog);
/* Whether SLOWLOG is on. Only then the words of commands are needed. */
bool router_slowlog_on(const struct router_slowlog *slowlog);
/* Whether a command that took so long is slow enough. */
static inline bool router_slowlog_keeps(const struct router_slowlog *slowlog, uint64_t took_us)
{
    return took_us >= (uint64_t)slowlog->slower_than_us && slowlog->entries_max > 0;
}
/* Appends the words of a command, cut if necessary, in the form for router_slowlog_add. */
void router_slowlog_words(const struct base_bytes *args, size_t arg_count,
                          struct base_builder *out);
/* Adds a remark as a further word to such words, unless they are empty. */
void router_slowlog_words_add(struct base_builder *words, const char *text);

struct router_slowlog_command {
    uint64_t unix_us, took_us;
    struct base_bytes words;   /* From router_slowlog_words. Empty: the command is not recorded. */
    struct base_bytes address; /* The address of the client, and its CLIENT SETNAME. */
    struct base_bytes name;
    const struct wire_waits *waits; /* NULL: it has not waited. */
    bool is_notable;                /* It is recorded however quick it was. */
};
/* Records the command if it was slow enough. Replaces the oldest entry if there is no room. Returns whether it did record. */
bool router_slowlog_add(struct router_slowlog *slowlog,
                        const struct router_slowlog_command *command);
/* Removes all entries. Their ids are not used again. */
void router_slowlog_clear(struct router_slowlog *slowlog);
/* The entry behind so many newer ones. It must exist. */
const struct router_slowlog_entry *router_slowlog_at(const struct router_slowlog *slowlog,
                                                     size_t index);
/* Replies an entry. With a `protocol` other than 0 it has three more fields: its shard, its node, and a map from its
 * causes to their microseconds, the longest first. */
void router_slowlog_reply(const struct router_slowlog_entry *entry, unsigned protocol,
                          struct base_builder *out);
/* Aborts unless the causes of each entry add up to its time. */
void router_slowlog_check(const struct router_slowlog *slowlog);

#endif /* TORC_ROUTER_COMMAND_SLOWLOG_H */
