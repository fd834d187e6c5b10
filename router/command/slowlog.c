#include "router/command/slowlog.h"

#include <stdio.h>
#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/number.h"
#include "router/resp/reply.h"

enum { WORDS_MAX = 32, WORD_SIZE_MAX = 128 };

void router_slowlog_init(struct router_slowlog *slowlog, const struct base_allocator *allocator,
                         int64_t slower_than_us, size_t entries_max)
{
    *slowlog = (struct router_slowlog){
        .allocator = allocator, .slower_than_us = slower_than_us, .entries_max = entries_max};
    if (entries_max == 0)
        return;
    slowlog->entries = base_alloc_zero(allocator, entries_max * sizeof(*slowlog->entries));
    for (size_t i = 0; i < entries_max; i++)
        slowlog->entries[i].text = base_builder_empty(allocator);
}

void router_slowlog_fini(struct router_slowlog *slowlog)
{
    if (slowlog->entries_max == 0)
        return;
    for (size_t i = 0; i < slowlog->entries_max; i++)
        base_builder_fini(&slowlog->entries[i].text);
    base_free(slowlog->allocator, slowlog->entries,
              slowlog->entries_max * sizeof(*slowlog->entries));
}

void router_slowlog_resize(struct router_slowlog *slowlog, size_t entries_max)
{
    struct router_slowlog old = *slowlog;
    router_slowlog_init(slowlog, old.allocator, old.slower_than_us, entries_max);
    slowlog->next_id = old.next_id;
    size_t kept = old.count < entries_max ? old.count : entries_max;
    for (size_t i = old.count - kept; i < old.count; i++) {
        struct router_slowlog_entry *entry = &old.entries[(old.first + i) % old.entries_max];
        slowlog->entries[slowlog->count++] = *entry;
        entry->text = base_builder_empty(old.allocator);
    }
    router_slowlog_fini(&old);
}

bool router_slowlog_on(const struct router_slowlog *slowlog)
{
    return slowlog->entries_max > 0 && slowlog->slower_than_us >= 0;
}

/* Appends a word, cut if it is too long. Runs for every command while SLOWLOG is on, so it avoids
 * printf, which would take most of the time. */
static void append_word(struct base_bytes word, struct base_builder *out)
{
    static const char before[] = "... (", after[] = " more bytes)";
    char text[WORD_SIZE_MAX + sizeof(before) + BASE_NUMBER_SIZE_MAX + sizeof(after)];
    if (word.size <= WORD_SIZE_MAX) {
        router_reply_bulk(out, word);
        return;
    }
    size_t size = WORD_SIZE_MAX;
    memcpy(text, word.data, WORD_SIZE_MAX);
    memcpy(text + size, before, sizeof(before) - 1);
    size += sizeof(before) - 1;
    size += base_number_write((int64_t)(word.size - WORD_SIZE_MAX), text + size);
    memcpy(text + size, after, sizeof(after) - 1);
    size += sizeof(after) - 1;
    router_reply_bulk(out, base_bytes_of(text, size));
}

void router_slowlog_words(const struct base_bytes *args, size_t arg_count, struct base_builder *out)
{
    size_t shown = arg_count <= WORDS_MAX ? arg_count : WORDS_MAX - 1;
    router_reply_array(out, arg_count <= WORDS_MAX ? arg_count : WORDS_MAX);
    for (size_t i = 0; i < shown; i++)
        append_word(args[i], out);
    if (shown < arg_count) {
        char text[64];
        (void)snprintf(text, sizeof(text), "... (%zu more arguments)", arg_count - shown);
        router_reply_bulk_text(out, text);
    }
}

void router_slowlog_words_add(struct base_builder *words, const char *text)
{
    if (words->size == 0)
        return;
    struct base_builder old = *words;
    size_t count = 0, at = 1;
    for (; old.data[at] != '\r'; at++)
        count = count * 10 + (size_t)(old.data[at] - '0');
    *words = base_builder_empty(old.allocator);
    router_reply_array(words, count + 1);
    base_builder_append(words, base_bytes_of(old.data + at + 2, old.size - at - 2));
    router_reply_bulk_text(words, text);
    base_builder_fini(&old);
}

bool router_slowlog_add(struct router_slowlog *slowlog,
                        const struct router_slowlog_command *command)
{
    if (!router_slowlog_keeps(slowlog, command->is_notable ? INT64_MAX : command->took_us))
        return false;
    if (command->words.size == 0)
        return false; /* SLOWLOG was off when the command began. */
    if (slowlog->count == slowlog->entries_max) {
        slowlog->first = (slowlog->first + 1) % slowlog->entries_max;
        slowlog->count--;
    }
    struct router_slowlog_entry *entry =
        &slowlog->entries[(slowlog->first + slowlog->count++) % slowlog->entries_max];
    entry->id = slowlog->next_id++;
    entry->unix_us = command->unix_us;
    entry->took_us = command->took_us;
    entry->waits = command->waits != NULL ? *command->waits : (struct wire_waits){0};
    base_builder_clear(&entry->text);
    base_builder_append(&entry->text, command->words);
    router_reply_bulk(&entry->text, command->address);
    router_reply_bulk(&entry->text, command->name);
    return true;
}

void router_slowlog_clear(struct router_slowlog *slowlog)
{
    for (size_t i = 0; i < slowlog->entries_max; i++)
        base_builder_fini(&slowlog->entries[i].text);
    slowlog->count = 0;
}

void router_slowlog_check(const struct router_slowlog *slowlog)
{
    for (size_t i = 0; i < slowlog->count; i++) {
        const struct router_slowlog_entry *entry =
            &slowlog->entries[(slowlog->first + i) % slowlog->entries_max];
        TORC_ASSERT(wire_waits_total_us(&entry->waits) == entry->took_us);
    }
}

static void reply_causes(struct wire_waits waits, unsigned protocol, struct base_builder *out)
{
    size_t count = 0;
    for (size_t i = 0; i < WIRE_CAUSE_COUNT; i++)
        count += waits.us[i] > 0;
    router_reply_integer(out, waits.group);
    router_reply_integer(out, waits.node);
    router_reply_map(out, protocol, count);
    for (; count > 0; count--) {
        enum wire_cause cause = wire_waits_longest(&waits);
        router_reply_bulk_text(out, wire_cause_name(cause));
        router_reply_integer(out, (int64_t)waits.us[cause]);
        waits.us[cause] = 0;
    }
}

const struct router_slowlog_entry *router_slowlog_at(const struct router_slowlog *slowlog,
                                                     size_t index)
{
    TORC_ASSERT(index < slowlog->count);
    return &slowlog->entries[(slowlog->first + slowlog->count - 1 - index) % slowlog->entries_max];
}

void router_slowlog_reply(const struct router_slowlog_entry *entry, unsigned protocol,
                          struct base_builder *out)
{
    router_reply_array(out, protocol == 0 ? 6 : 9);
    router_reply_integer(out, (int64_t)entry->id);
    router_reply_integer(out, (int64_t)(entry->unix_us / 1000000));
    router_reply_integer(out, (int64_t)entry->took_us);
    base_builder_append(out, base_builder_bytes(&entry->text));
    if (protocol != 0)
        reply_causes(entry->waits, protocol, out);
}
