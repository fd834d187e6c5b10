/*
 * The command `history feed`.
 */
#include <errno.h>
#include <inttypes.h>

#include "admin/cli/options.h"
#include "admin/cli/report.h"
#include "admin/cli/wait.h"
#include "admin/data/history/commands/commands.h"
#include "admin/data/history/commands/events.h"
#include "admin/data/history/commands/source.h"
#include "lib/base/glob.h"
#include "router/resp/empty_key.h"
#include "shard/machine/format/flush_marks.h"

enum { POLL_MS_MIN = 20, POLL_MS_MAX = 1000, LIST_EVERY_MS = 5000, RETRY_MS = 2000 };

struct feed {
    struct admin_history_source source;
    struct admin_texts patterns;
    bool follows;
    uint64_t number; /* The last point that was printed or passed over. */
    /* False: the program lacks changes before that point, so the next complete one is a `resync`. */
    bool is_in_step;
    bool has_cut; /* `cut` is that of the point at which the program has begun, or begun anew. */
    uint64_t cut;
    bool has_table; /* `table` is that of the point. */
    struct shard_database_table table, next_table;
    uint64_t checksum; /* That of the point. It is known whenever the table is. */
    uint64_t interval_ms, listed_ms;
    bool is_replaced; /* The archive no longer has the points that were printed. */
    bool has_bad_table;
    /* The marks of flushes that the point has written, and those that the next point has written so far. */
    struct shard_flush_marks marks, next_marks;
    bool is_flushed[BASE_ALL_DATABASES + 1]; /* By the next point, for each stored database. */
};

/* ---- The table of databases ---- */

static bool table_take(void *context, uint32_t, const struct move_row *row)
{
    struct feed *feed = context;
    if (base_key_read(row->key).kind != BASE_KEY_TABLE)
        return true;
    feed->next_table = (struct shard_database_table){.count = 0};
    feed->has_bad_table =
        row->present && shard_database_table_read(row->value, &feed->next_table) != TORC_OK;
    return !feed->has_bad_table;
}

/* Every vnode has the table. The one with the newest image has the fewest changes to read. */
static enum torc_status table_read(struct feed *feed, const struct admin_history_state *state)
{
    const struct admin_history_visitor visitor = {.row = table_take, .context = feed};
    bool *wanted = base_alloc_zero(state->allocator, state->vnode_count);
    size_t best = 0;
    for (size_t i = 1; i < state->vnode_count; i++)
        best = state->vnodes[i].image.point > state->vnodes[best].image.point ? i : best;
    wanted[best] = true;
    feed->next_table = (struct shard_database_table){.count = 0};
    enum torc_status status = admin_history_read_rows(feed->source.reader, state, wanted, &visitor);
    base_free(state->allocator, wanted, state->vnode_count);
    feed->table = feed->next_table;
    feed->has_table = status == TORC_OK;
    return status;
}

/* ---- Flushes ---- */

/* A point repeats the marks of a flush that some shards had only prepared at the point before. A second event would
 * delete the keys that the other shards had got since the flush. */
static bool mark_take(void *context, uint32_t vnode, const struct move_row *row)
{
    struct feed *feed = context;
    if (!base_key_is_flush(row->key) || !row->present)
        return true;
    uint16_t database = base_key_flush_database(row->key);
    feed->is_flushed[database] |=
        shard_flush_marks_find(&feed->marks, vnode, database) != row->version;
    return shard_flush_marks_take(&feed->next_marks, vnode, row->key, row->version);
}

static void marks_pass(struct feed *feed)
{
    shard_flush_marks_fini(&feed->marks);
    feed->marks = feed->next_marks;
    feed->next_marks = (struct shard_flush_marks){.allocator = feed->marks.allocator};
}

static enum torc_status marks_read(struct feed *feed)
{
    const struct admin_history_visitor visitor = {.row = mark_take, .context = feed};
    shard_flush_marks_fini(&feed->next_marks);
    enum torc_status status =
        admin_history_read_changes(feed->source.reader, feed->number, feed->number, &visitor);
    marks_pass(feed);
    return status;
}

static void flushes_write(const struct feed *feed)
{
    if (feed->is_flushed[BASE_ALL_DATABASES]) {
        admin_event_flush_write(stdout, feed->number, BASE_ALL_DATABASES);
        return;
    }
    for (unsigned stored = 0; stored < BASE_DATABASES_MAX; stored++) {
        if (feed->is_flushed[stored])
            admin_event_flush_write(stdout, feed->number,
                                    shard_database_given(&feed->table, (uint8_t)stored));
    }
}

static enum torc_status position_load(struct feed *feed)
{
    struct admin_history_state state;
    admin_history_state_init(&state, base_allocator_system());
    enum torc_status status = admin_history_read_state(feed->source.reader, feed->number, &state);
    if (status == TORC_OK && feed->has_cut && state.head.cut != feed->cut)
        feed->is_replaced = true;
    else if (status == TORC_OK && state.head.vnodes_missing > 0)
        feed->is_in_step = false;
    else if (status == TORC_OK && (status = marks_read(feed)) == TORC_OK)
        status = table_read(feed, &state);
    feed->checksum = state.checksum;
    admin_history_state_fini(&state);
    return status;
}

/* ---- Printing ---- */

static bool point_begin(void *context, const struct admin_history_point *point)
{
    struct feed *feed = context;
    feed->interval_ms = point->head.interval_ms;
    feed->next_table = feed->table;
    shard_flush_marks_fini(&feed->next_marks);
    memset(feed->is_flushed, 0, sizeof(feed->is_flushed));
    /* A recorder that could not read the point before has given all vnodes a gap. */
    feed->is_replaced = point->head.previous != 0 && point->head.previous != feed->checksum;
    feed->is_in_step = !feed->is_replaced && point->head.vnodes_missing == 0 &&
                       point->head.last_gap <= feed->number;
    return feed->is_in_step;
}

/* A key gets the number that its database had before the point, and the swaps follow. So one pass is enough. */
static bool row_take(void *context, uint32_t vnode, const struct move_row *row)
{
    struct feed *feed = context;
    const struct base_key key = base_key_read(row->key);
    if (key.kind == BASE_KEY_FLUSH)
        return mark_take(feed, vnode, row);
    if (key.kind != BASE_KEY_NAMED)
        return vnode != 0 || table_take(feed, vnode, row);
    struct base_bytes name = router_key_given(key.name);
    bool matches = feed->patterns.count == 0;
    for (size_t i = 0; i < feed->patterns.count && !matches; i++)
        matches = base_glob_match(base_bytes_text(feed->patterns.items[i]), name);
    const struct move_row deleted = {.key = row->key};
    if (shard_flush_marks_hide(&feed->next_marks, vnode, row->key, row->version))
        row = &deleted;
    if (matches)
        admin_event_key_write(stdout, feed->number + 1,
                              shard_database_given(&feed->table, key.database), name, row);
    return !ferror(stdout);
}

static bool point_end(void *context, const struct admin_history_point *point)
{
    struct feed *feed = context;
    feed->number = point->head.number;
    feed->checksum = point->checksum;
    flushes_write(feed);
    marks_pass(feed);
    admin_event_swaps_write(stdout, feed->number, feed->table, &feed->next_table);
    feed->table = feed->next_table;
    admin_event_point_write(stdout, "end", &point->head);
    return fflush(stdout) == 0;
}

/* Goes to the next complete point, or else to the newest one. */
static enum torc_status resync(struct feed *feed)
{
    struct admin_history_summary next;
    struct admin_history_head head;
    enum torc_status status = admin_history_next_complete(&feed->source, feed->number + 1, &next);
    if (status == TORC_OK && next.number == 0)
        feed->number = feed->source.span.newest;
    if (status != TORC_OK || next.number == 0)
        return status;
    status = admin_history_read_head(feed->source.reader, next.number, &head);
    if (status != TORC_OK)
        return status;
    admin_event_point_write(stdout, "resync", &head);
    feed->number = head.number;
    feed->cut = head.cut;
    feed->has_cut = true;
    feed->is_in_step = true;
    feed->has_table = false;
    return fflush(stdout) == 0 ? TORC_OK : TORC_CLOSED;
}

/* Goes to just before the newest complete point, which then is the `resync`. */
static enum torc_status newest_seek(struct feed *feed)
{
    struct admin_history_source *source = &feed->source;
    struct admin_history_head head = {.number = 0};
    enum torc_status status = admin_history_read_span(source->reader, &source->span);
    if (status == TORC_OK && source->span.newest > 0)
        status = admin_history_read_head(source->reader, source->span.newest, &head);
    if (status != TORC_OK)
        return status;
    feed->number = head.last_complete > 0 ? head.last_complete - 1 : head.number;
    feed->is_in_step = feed->is_replaced = false;
    return TORC_OK;
}

/* Follows a read that has failed with `status`. A missing object is no damage if the recorder has pruned it. */
static enum torc_status pruning_overtake(struct feed *feed, enum torc_status status)
{
    struct admin_history_source *source = &feed->source;
    const struct admin_history_object culprit = admin_history_reader_culprit(source->reader);
    enum torc_status listed = admin_history_read_span(source->reader, &source->span);
    if (listed != TORC_OK)
        return listed;
    return admin_history_is_pruned(source->span.kept, &culprit) ? newest_seek(feed) : status;
}

static enum torc_status catch_up(struct feed *feed)
{
    const struct admin_history_visitor visitor = {
        .begin = point_begin, .row = row_take, .end = point_end, .context = feed};
    enum torc_status status = TORC_OK;
    while (status == TORC_OK && (feed->is_replaced || feed->number < feed->source.span.newest)) {
        if (feed->is_replaced) {
            status = newest_seek(feed);
        } else if (!feed->is_in_step) {
            status = resync(feed);
        } else if (!feed->has_table) {
            status = position_load(feed);
        } else {
            status = admin_history_read_changes(feed->source.reader, feed->number + 1,
                                                feed->source.span.newest, &visitor);
            status = status == TORC_CLOSED && !feed->is_in_step ? TORC_OK : status;
        }
        if (status == TORC_NOT_FOUND)
            status = pruning_overtake(feed, status);
    }
    return status;
}

/* A get is cheaper than a list. But only a list finds the points behind a missing one, or an archive that has begun
 * again. */
static enum torc_status points_await(struct feed *feed)
{
    struct admin_history_span *span = &feed->source.span;
    struct admin_history_head head;
    uint64_t pause_ms = feed->interval_ms / 4;
    enum torc_status status = admin_history_read_head(feed->source.reader, span->newest + 1, &head);
    if (status == TORC_NOT_FOUND && admin_now_ms() - feed->listed_ms < LIST_EVERY_MS) {
        admin_wait_delay(pause_ms < POLL_MS_MIN   ? POLL_MS_MIN
                         : pause_ms > POLL_MS_MAX ? POLL_MS_MAX
                                                  : pause_ms);
        return TORC_OK;
    }
    if (status != TORC_OK && status != TORC_NOT_FOUND)
        return status;
    feed->interval_ms = status == TORC_OK ? head.interval_ms : feed->interval_ms;
    feed->listed_ms = admin_now_ms();
    if (status == TORC_OK)
        return admin_history_poll_newest(feed->source.reader, span->newest + 1, &span->newest);
    struct admin_history_span now;
    status = admin_history_read_span(feed->source.reader, &now);
    if (status == TORC_OK && now.newest > 0) { /* An empty directory may only lack its disk. */
        feed->is_replaced = now.newest < span->newest;
        *span = now;
    }
    return status;
}

static int run(struct feed *feed)
{
    for (;;) {
        enum torc_status status = catch_up(feed);
        if (status == TORC_OK && !feed->follows)
            return 0;
        if (status == TORC_OK)
            status = points_await(feed);
        if (status == TORC_CLOSED && feed->has_bad_table)
            return admin_fail("a table of databases does not decode; use the torc-admin of the "
                              "nodes' version");
        if (status == TORC_CLOSED)
            return admin_fail("the output cannot be written: %s", strerror(errno));
        if (status == TORC_IO && feed->follows) {
            fprintf(stderr, "warning: %s; trying again.\n",
                    admin_history_reader_failure(feed->source.reader));
            admin_wait_delay(RETRY_MS);
        } else if (status != TORC_OK) {
            return admin_history_source_fail(&feed->source, status);
        }
    }
}

static int start_find(struct feed *feed, const struct admin_history_moment *after)
{
    const struct admin_history_span *span = &feed->source.span;
    uint64_t number;
    int code = admin_history_locate(&feed->source, after, &number);
    if (code != 0 || (after->kind == ADMIN_MOMENT_POINT && number == 0))
        return code;
    if (number > span->newest && !feed->has_cut)
        return admin_refuse("there is no point %" PRIu64 ": the newest one is %" PRIu64
                            ". Is this the archive that the number came from?",
                            number, span->newest);
    /* The oldest point would be pruned too before the program has extracted it. */
    if (after->kind == ADMIN_MOMENT_LATEST || number > span->newest ||
        (number < span->kept.oldest && span->kept.oldest > 1)) {
        enum torc_status status = newest_seek(feed);
        return status == TORC_OK ? 0 : admin_history_source_fail(&feed->source, status);
    }
    feed->number = number;
    feed->is_in_step = number > 0;
    if (!feed->has_cut)
        return 0;
    struct admin_history_head head;
    enum torc_status status = admin_history_read_head(feed->source.reader, number, &head);
    if (status != TORC_OK)
        return admin_history_source_fail(&feed->source, status);
    feed->is_replaced = head.cut != feed->cut;
    return 0;
}

static const struct admin_usage usage = {
    "torc-admin history feed ARCHIVE [OPTIONS]",
    "Prints the changes of each point as lines of JSON. It needs no cluster. The field `event` is\n"
    "  set     database, key, type, expiry_ms, and for a string its value\n"
    "  delete  database, key\n"
    "  flush   database, or null for all: only the keys that this point has set are left\n"
    "  swap    databases: these two have changed places\n"
    "  end     time, time_ms, cursor: the point is whole. Store the cursor for --after\n"
    "  resync  the same fields: changes are lacking. Begin anew from an extract of this point\n"
    "Each line also has `point`. A key or value that is not UTF-8 text, or has a zero byte, comes\n"
    "as key_base64 or value_base64. docs/use/feed.md has the details.\n"
    "\n"
    "Without --after, the feed begins with a resync at the oldest point.\n" ADMIN_EXIT_HELP,
    "  torc-admin history feed /archive --after 81234\n"
    "  torc-admin history feed s3://bucket/prod --after latest --follow --match 'user:*'\n",
    1, 1};

int admin_history_feed_main(int argc, char **argv)
{
    struct feed feed = {.marks.allocator = base_allocator_system(),
                        .next_marks.allocator = base_allocator_system()};
    const char *after_text = "0", *cluster;
    bool json;
    const struct admin_option options[] = {
        ADMIN_TEXT_OPTION("--after", "N", "begin behind this cursor, point or TIME, or at latest",
                          &after_text),
        ADMIN_FLAG_OPTION("--follow", "wait for new points", &feed.follows),
        ADMIN_TEXTS_OPTION("--match", "PATTERN",
                           "only keys that match, as in KEYS; may be repeated", &feed.patterns),
        ADMIN_FLAG_OPTION("--json", "also print a failure as a last line of JSON", &json),
        ADMIN_HISTORY_CLUSTER_OPTIONS(cluster),
    };
    struct admin_history_moment after = {.kind = ADMIN_MOMENT_POINT};
    int code = admin_options_read(&usage, ADMIN_OPTIONS(options), argc, argv, NULL);
    if (code >= 0)
        return code;
    feed.has_cut = admin_event_cursor_read(after_text, &after.point, &feed.cut);
    if (!feed.has_cut && admin_history_option_read("--after", after_text, &after) != 0)
        return 2;
    code = admin_history_source_open(&feed.source, argv[1], feed.follows /* may_be_empty */);
    if (code == 0)
        code = start_find(&feed, &after);
    if (code == 0)
        code = run(&feed);
    admin_history_source_close(&feed.source);
    shard_flush_marks_fini(&feed.marks);
    shard_flush_marks_fini(&feed.next_marks);
    return code;
}
