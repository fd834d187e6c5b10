/*
 * router/command/routers/parts -- each router's part of a reply. The type of the reply says how the parts merge:
 * numbers add up, texts follow each other, and lists are sorted by time.
 */
#include "router/command/routers/routers_int.h"

#include "lib/wire/replies.h"

enum { NUMBER_SIZE = 8 };

/* ---- Running ---- */

bool router_parts_read_command(const struct router *router, struct base_bytes words,
                               struct base_builder *memory, struct router_shared_command *shared)
{
    struct base_builder error = base_builder_empty(router->allocator);
    shared->args = router_remote_args(words, memory, &shared->arg_count);
    shared->command = shared->arg_count == 0
                          ? NULL
                          : router_command_find_words(router_table(router), shared->args,
                                                      shared->arg_count, &error);
    base_builder_fini(&error);
    return shared->command != NULL && (shared->command->flags & ROUTER_FLAG_ALL_ROUTERS) != 0 &&
           router_command_arity_fits(shared->command, shared->arg_count);
}

static void numbered_append(uint64_t number, struct base_bytes bytes, struct base_builder *part)
{
    base_put_le32(base_builder_grow(part, 4), (uint32_t)(NUMBER_SIZE + bytes.size));
    base_put_le64(base_builder_grow(part, NUMBER_SIZE), number);
    base_builder_append(part, bytes);
}

void router_parts_write(struct base_bytes reply, struct base_builder *part)
{
    numbered_append(0, reply, part);
}

uint64_t router_parts_run(struct router *router, const struct router_shared_command *shared,
                          struct base_builder *part)
{
    struct base_builder reply = base_builder_empty(router->allocator);
    struct router_part facts = {.marks = reply, .limit = INT64_MAX, .age_us = shared->age_us};
    struct router_connection stand_in = {.protocol = shared->protocol};
    shared->command->local(&(struct router_local){
        .router = router,
        .connection = shared->connection != NULL ? shared->connection : &stand_in,
        .command = shared->command,
        .args = shared->args,
        .arg_count = shared->arg_count,
        .out = &reply,
        .part = &facts});
    struct router_mark from = {.unix_us = facts.next_id}, next;
    for (size_t at = 0; at <= facts.marks.size; at += sizeof(next), from = next) {
        next = (struct router_mark){.offset = reply.size};
        if (at < facts.marks.size)
            memcpy(&next, facts.marks.data + at, sizeof(next));
        numbered_append(from.unix_us,
                        base_bytes_of(reply.data + from.offset, next.offset - from.offset), part);
    }
    base_builder_fini(&facts.marks);
    base_builder_fini(&reply);
    return facts.limit;
}

/* ---- Reading. Another router's part may be malformed. ---- */

struct piece {
    uint64_t number;
    struct base_bytes reply; /* Empty: the part has no further piece. */
};

static struct piece piece_next(struct base_bytes *part)
{
    struct base_bytes word;
    if (!router_remote_word_next(part, &word) || word.size <= NUMBER_SIZE)
        return (struct piece){0};
    return (struct piece){base_get_le64(word.data),
                          base_bytes_of(word.data + NUMBER_SIZE, word.size - NUMBER_SIZE)};
}

static bool begins_with(struct base_bytes reply, const char *text)
{
    return reply.size >= strlen(text) && memcmp(reply.data, text, strlen(text)) == 0;
}

/* The reply without so many bytes at its start, and without its last line end. */
static struct base_bytes inside(struct base_bytes reply, size_t skipped)
{
    return reply.size < skipped + 2 ? base_bytes_text("")
                                    : base_bytes_of(reply.data + skipped, reply.size - skipped - 2);
}

static size_t line_size(struct base_bytes reply)
{
    const uint8_t *end = reply.size > 0 ? memchr(reply.data, '\n', reply.size) : NULL;
    return end != NULL ? (size_t)(end + 1 - reply.data) : reply.size;
}

struct base_bytes router_parts_error(struct base_bytes part)
{
    struct base_bytes reply = piece_next(&part).reply;
    const enum wire_reply code = wire_reply_decode(inside(reply, 1));
    /* A router that finds nothing to kill has not failed, as long as another one finds something. */
    bool has_failed =
        begins_with(reply, "-") && code != WIRE_REPLY_NO_SUCH_CLIENT && code != WIRE_REPLY_NOT_BUSY;
    return has_failed ? inside(reply, 1) : base_bytes_text("");
}

/* ---- Merging ---- */

static void numbers_merge(struct base_bytes *parts, size_t count, uint64_t limit,
                          struct base_builder *out)
{
    uint64_t sum = 0;
    for (size_t i = 0; i < count; i++) {
        int64_t number;
        if (base_number_read(inside(piece_next(&parts[i]).reply, 1), &number))
            sum += (uint64_t)number;
    }
    router_reply_integer(out, (int64_t)(sum < limit ? sum : limit));
}

static void texts_merge(struct base_bytes *parts, size_t count, unsigned protocol,
                        struct base_builder *out)
{
    struct base_builder text = base_builder_empty(out->allocator);
    const size_t format_size = protocol == ROUTER_PROTOCOL_3 ? strlen("txt:") : 0;
    for (size_t i = 0; i < count; i++) {
        struct base_bytes reply = piece_next(&parts[i]).reply;
        base_builder_append(&text, inside(reply, line_size(reply) + format_size));
    }
    router_reply_verbatim(out, protocol, base_builder_bytes(&text));
    base_builder_fini(&text);
}

/* Takes the newest entry off the parts. */
static struct base_bytes entry_take(struct base_bytes *parts, size_t count)
{
    size_t newest = count;
    uint64_t newest_us = 0;
    for (size_t i = 0; i < count; i++) {
        struct base_bytes rest = parts[i];
        struct piece entry = piece_next(&rest);
        if (entry.reply.size > 0 && (newest == count || entry.number > newest_us)) {
            newest = i;
            newest_us = entry.number;
        }
    }
    return newest < count ? piece_next(&parts[newest]).reply : base_bytes_text("");
}

/* Tools find new entries of SLOWLOG by their ids. So the id of an entry is the number of earlier ones on all routers. */
static void lists_merge(struct base_bytes *parts, size_t count, uint64_t limit,
                        struct base_builder *out)
{
    struct base_builder entries = base_builder_empty(out->allocator);
    struct base_bytes entry;
    uint64_t next_id = 0, taken = 0;
    for (size_t i = 0; i < count; i++)
        next_id += piece_next(&parts[i]).number;
    for (; taken < limit && (entry = entry_take(parts, count)).size > 0; taken++) {
        size_t done = 0;
        if (taken < next_id) {
            done = line_size(entry);
            base_builder_append(&entries, base_bytes_of(entry.data, done));
            router_reply_integer(&entries, (int64_t)(next_id - 1 - taken));
            done += line_size(base_bytes_of(entry.data + done, entry.size - done));
        }
        base_builder_append(&entries, base_bytes_of(entry.data + done, entry.size - done));
    }
    router_reply_array(out, taken);
    base_builder_append(out, base_builder_bytes(&entries));
    base_builder_fini(&entries);
}

/* A command that kills has succeeded if any router has found something to kill. */
static void outcomes_merge(struct base_bytes *parts, size_t count, struct base_builder *out)
{
    struct base_bytes reply = piece_next(&parts[0]).reply;
    for (size_t i = 1; i < count; i++) {
        if (begins_with(piece_next(&parts[i]).reply, "+"))
            reply = base_bytes_text("+OK\r\n");
    }
    base_builder_append(out, reply);
}

void router_parts_merge(struct base_bytes *parts, size_t count, uint64_t limit, unsigned protocol,
                        struct base_builder *out)
{
    struct base_bytes rest = parts[0], own = piece_next(&rest).reply;
    if (begins_with(own, ":"))
        numbers_merge(parts, count, limit, out);
    else if (begins_with(own, "$") || begins_with(own, "="))
        texts_merge(parts, count, protocol, out);
    else if (begins_with(own, "*"))
        lists_merge(parts, count, limit, out);
    else
        outcomes_merge(parts, count, out);
}
