/*
 * The reads of an import without PSYNC. The keys of a page share their round trips, each with its next read.
 */
#include <inttypes.h>

#include "admin/cli/report.h"
#include "admin/data/source/keys.h"
#include "admin/services/follow/applier.h"
#include "admin/services/follow/copier_int.h"
#include "admin/services/follow/effect.h"
#include "admin/services/follow/scope.h"
#include "lib/base/key.h"
#include "lib/base/slice.h"

enum {
    PAGE_KEYS = 1000,
    ROUND_SIZE_MAX = 2 << 20, /* Replies count towards the source's maxmemory. */
    BATCH_SIZE_MAX = 1 << 20,
    COMMIT_MS = 1000, /* `--finish` takes commits for a sign of life. */
    READ_COST = 32,   /* The throttle counts so many bytes for each read, beside its reply. */
    NAP_MS = 50,
};

struct page {
    struct copier_primary *primary;
    uint32_t database;
    struct admin_key_copy copies[PAGE_KEYS];
    size_t count;
};

enum admin_follow_outcome admin_copier_link_fail(struct copier_primary *primary,
                                                 enum torc_status status)
{
    struct admin_follow_site *site = primary->copier->site;
    ADMIN_FAIL_INTO(&site->trouble, "%s", admin_source_link_error(primary->link).text);
    return status == TORC_DENIED || status == TORC_UNSUPPORTED || status == TORC_TOO_LARGE
               ? ADMIN_FOLLOW_STOPPED
               : ADMIN_FOLLOW_AGAIN;
}

static enum admin_follow_outcome key_refuse(struct copier *copier, struct admin_set_key key,
                                            enum wire_trouble code)
{
    admin_fail_because(
        &copier->site->trouble, 0 /* kind */,
        wire_reason_of(code, "%s %u", admin_source_show(key.name).text, key.database));
    return ADMIN_FOLLOW_STOPPED;
}

/* Waits until the bytes that were read are within the rate. Idle time is saved up for one nap only. */
static void throttle(struct copier *copier, uint64_t size)
{
    const uint64_t now_us = admin_now_ms() * 1000;
    if (copier->free_at_us + NAP_MS * UINT64_C(1000) < now_us)
        copier->free_at_us = now_us - NAP_MS * UINT64_C(1000);
    copier->free_at_us += size * 1000000 / copier->follower->wish->throttle;
    for (uint64_t now_ms; (now_ms = admin_now_ms()) < copier->free_at_us / 1000;) {
        admin_copier_listen(copier);
        if (!admin_wait_delay(base_earlier(copier->free_at_us / 1000 - now_ms, NAP_MS)))
            break;
    }
}

/* ---- Pages ---- */

static enum admin_follow_outcome reply_take(struct page *page, struct admin_key_copy *copy,
                                            uint64_t *size, bool *ret_is_open)
{
    struct copier_primary *primary = page->primary;
    struct copier *copier = primary->copier;
    const struct admin_set_key key = {page->database, copy->key};
    struct admin_source_reply reply = {.type = ADMIN_SOURCE_NULL};
    enum torc_status status = admin_source_receive(primary->link, &reply);
    if (status != TORC_OK && reply.type != ADMIN_SOURCE_ERROR)
        return admin_copier_link_fail(primary, status);
    *size += READ_COST + reply.text.size + reply.items.size;
    enum admin_copy_verdict verdict =
        admin_key_copy_take(copy, &primary->rules, reply, &copier->batch);
    *ret_is_open = verdict == ADMIN_COPY_OPEN;
    if (verdict == ADMIN_COPY_UNFIT)
        return key_refuse(copier, key, WIRE_TROUBLE_KEY_OF_MODULE);
    if (verdict == ADMIN_COPY_FAILED)
        return status == TORC_OK ? key_refuse(copier, key, WIRE_TROUBLE_KEY_UNREADABLE)
                                 : admin_copier_link_fail(primary, status);
    copier->key_count += verdict == ADMIN_COPY_DONE;
    if (verdict == ADMIN_COPY_DONE && copy->is_stream)
        admin_key_set_add(&primary->streams, key);
    return ADMIN_FOLLOW_DONE;
}

/* Gives the first open copies one read each, and drops those that are done. */
static enum admin_follow_outcome round_run(struct page *page, struct admin_key_copy **open,
                                           size_t *open_count)
{
    struct copier_primary *primary = page->primary;
    struct copier *copier = primary->copier;
    const uint64_t size_max = base_earlier(ROUND_SIZE_MAX, copier->follower->wish->throttle / 4);
    enum admin_follow_outcome outcome = ADMIN_FOLLOW_DONE;
    size_t asked = 0, kept = 0;
    uint64_t size = 0;
    for (uint64_t expected = 0; asked < *open_count && expected < size_max; asked++) {
        const struct admin_follow_words read = admin_key_copy_ask(open[asked], &primary->rules);
        admin_source_send(primary->link, read.words, read.count);
        expected += open[asked]->reply_size;
    }
    primary->rules.unix_ms = admin_unix_ms();
    for (size_t i = 0; i < *open_count && outcome == ADMIN_FOLLOW_DONE; i++) {
        bool is_open = true;
        if (i < asked)
            outcome = reply_take(page, open[i], &size, &is_open);
        if (is_open)
            open[kept++] = open[i];
    }
    *open_count = kept;
    if (outcome != ADMIN_FOLLOW_DONE)
        return outcome;
    admin_copier_listen(copier);
    throttle(copier, size);
    return copier->batch.size >= BATCH_SIZE_MAX ||
                   (copier->batch.size > 0 && admin_now_ms() - copier->committed_ms >= COMMIT_MS)
               ? admin_copier_commit(copier, primary)
               : ADMIN_FOLLOW_DONE;
}

static enum admin_follow_outcome database_enter(struct copier_primary *primary, uint32_t database)
{
    struct copier *copier = primary->copier;
    enum admin_follow_outcome outcome = database != copier->database && copier->batch.size > 0
                                            ? admin_copier_commit(copier, NULL /* torn */)
                                            : ADMIN_FOLLOW_DONE;
    copier->database = database;
    if (outcome != ADMIN_FOLLOW_DONE)
        return outcome;
    enum torc_status status = admin_source_select(primary->link, database, &primary->selected);
    return status == TORC_OK ? ADMIN_FOLLOW_DONE : admin_copier_link_fail(primary, status);
}

/* Empties the page, also after a failure. */
static enum admin_follow_outcome page_copy(struct page *page, enum admin_follow_outcome outcome)
{
    struct admin_key_copy *open[PAGE_KEYS];
    size_t open_count = page->count;
    for (size_t i = 0; i < page->count; i++)
        open[i] = &page->copies[i];
    if (outcome == ADMIN_FOLLOW_DONE && open_count > 0)
        outcome = database_enter(page->primary, page->database);
    while (outcome == ADMIN_FOLLOW_DONE && open_count > 0)
        outcome = round_run(page, open, &open_count);
    while (page->count > 0)
        admin_key_copy_fini(&page->copies[--page->count]);
    return outcome;
}

static enum admin_follow_outcome page_add(struct page *page, struct admin_set_key key)
{
    struct copier *copier = page->primary->copier;
    if (key.database >= BASE_DATABASES_MAX)
        return key_refuse(copier, key, WIRE_TROUBLE_KEY_IN_HIGH_DATABASE);
    if (admin_scope_owner(&copier->follower->source.layout, key.name) != page->primary->index)
        return key_refuse(copier, key, WIRE_TROUBLE_KEY_MIGRATED);
    admin_key_copy_init(&page->copies[page->count++], base_allocator_system(), key.name);
    return page->count < PAGE_KEYS ? ADMIN_FOLLOW_DONE : page_copy(page, ADMIN_FOLLOW_DONE);
}

/* One database after the other, since a page and a batch have only one. */
enum admin_follow_outcome admin_copier_keys_copy(struct copier_primary *primary,
                                                 const struct admin_key_set *keys)
{
    static struct page page;
    enum admin_follow_outcome outcome = ADMIN_FOLLOW_DONE;
    struct admin_set_key key;
    page.primary = primary;
    for (uint64_t next = 0; next != UINT64_MAX && outcome == ADMIN_FOLLOW_DONE;) {
        page.database = (uint32_t)next;
        next = UINT64_MAX;
        for (size_t at = 0; outcome == ADMIN_FOLLOW_DONE && admin_key_set_next(keys, &at, &key);) {
            if (key.database == page.database)
                outcome = page_add(&page, key);
            else if (key.database > page.database)
                next = base_earlier(next, key.database);
        }
        outcome = page_copy(&page, outcome);
    }
    return outcome;
}

/* ---- The scan ---- */

/* A database that gets its first key later is covered by the notifications, or by the next pass. */
enum admin_follow_outcome admin_copier_page_copy(struct copier_primary *primary,
                                                 bool *ret_has_ended)
{
    struct copier *copier = primary->copier;
    struct admin_follow_stream *stream = &copier->next.streams[primary->index];
    struct admin_source_reply reply, next, names, name;
    uint64_t cursor;
    enum admin_follow_outcome outcome = database_enter(primary, stream->database);
    if (outcome != ADMIN_FOLLOW_DONE)
        return outcome;
    enum torc_status status = admin_source_ask(primary->link, &reply, "SCAN %" PRIu64 " COUNT %d",
                                               stream->offset, PAGE_KEYS - PAGE_KEYS / 10);
    if (status == TORC_OK &&
        (!admin_source_reply_next(&reply, &next) || !admin_source_reply_next(&reply, &names) ||
         !base_number_read_unsigned(next.text, &cursor)))
        status = ADMIN_FAIL_AS(TORC_UNSUPPORTED, admin_source_link_failure(primary->link),
                               "answers SCAN without a cursor and keys");
    if (status != TORC_OK)
        return admin_copier_link_fail(primary, status);
    const uint64_t count = (uint64_t)names.number, size = names.items.size;
    struct admin_key_set keys = admin_key_set_empty(base_allocator_system(), SIZE_MAX);
    while (admin_source_reply_next(&names, &name)) {
        if (!admin_exclusions_have_key(&copier->next.exclusions, stream->database, name.text))
            admin_key_set_add(&keys, (struct admin_set_key){stream->database, name.text});
    }
    throttle(copier, READ_COST + size);
    outcome = admin_copier_keys_copy(primary, &keys);
    admin_key_set_clear(&keys);
    if (outcome != ADMIN_FOLLOW_DONE)
        return outcome;
    copier->next.kept_keys += count;
    stream->offset = cursor;
    if (cursor == 0) {
        do
            stream->database++;
        while (stream->database < BASE_DATABASES_MAX &&
               primary->keyspace.keys[stream->database] == 0);
    }
    *ret_has_ended = stream->database == BASE_DATABASES_MAX;
    return ADMIN_FOLLOW_DONE;
}

/* ---- Functions ---- */

enum admin_follow_outcome admin_copier_functions_copy(struct copier_primary *primary)
{
    struct base_builder *batch = &primary->copier->batch;
    struct admin_source_reply libraries = {.type = ADMIN_SOURCE_NULL}, library, name, value;
    struct base_bytes words[] = {base_bytes_text("FUNCTION"), base_bytes_text("FLUSH"), {NULL, 0}};
    enum torc_status status = primary->libraries == 0 ? TORC_OK
                                                      : admin_source_ask(primary->link, &libraries,
                                                                         "FUNCTION LIST WITHCODE");
    if (primary->libraries == UINT64_MAX ? !admin_source_is_answered(status) : status != TORC_OK)
        return admin_copier_link_fail(primary, status);
    admin_effect_write(words, 2, batch);
    words[1] = base_bytes_text("LOAD");
    while (admin_source_reply_next(&libraries, &library)) {
        while (admin_source_reply_next(&library, &name) &&
               admin_source_reply_next(&library, &value)) {
            words[2] = value.text;
            if (base_slice_is(name.text, "library_code"))
                admin_effect_write(words, 3, batch);
        }
    }
    return ADMIN_FOLLOW_DONE;
}
