/*
 * lib/collection/commands/stream_producers -- XCFGSET, XIDMPRECORD, and the names of idempotent messages.
 */
#include "lib/base/hash.h"
#include "lib/collection/commands/streams_int.h"
#include "lib/wire/replies.h"

/* The sum of the pairs' hashes, twice with different seeds. Unlike XOR, a sum counts a repeated pair. */
struct base_bytes collection_content_id(const struct collection_run *run, size_t word,
                                        uint8_t ret_id[COLLECTION_CONTENT_ID_SIZE])
{
    for (uint64_t half = 0; half < 2; half++) {
        uint64_t sum = 0, seed = UINT64_C(0x9e3779b97f4a7c15) * (half + 1);
        for (size_t i = word; i + 1 < run->arg_count; i += 2)
            sum += base_hash_seeded(run->args[i + 1], base_hash_seeded(run->args[i], seed));
        base_put_le64(ret_id + half * sizeof(sum), sum);
    }
    return base_bytes_of(ret_id, COLLECTION_CONTENT_ID_SIZE);
}

bool collection_name_check(struct collection_run *run, size_t word)
{
    return run->args[word].size <= COLLECTION_IDMP_NAME_SIZE_MAX ||
           collection_fail(run, WIRE_REPLY(LONG_PRODUCER_ID));
}

static struct collection *stream_open(struct collection_run *run)
{
    struct collection *stream = collection_key(run, 1, BASE_TYPE_STREAM);
    return stream == NULL || collection_exists(stream) || collection_fail(run, "ERR no such key")
               ? stream
               : NULL;
}

/* `setting` is 0 until it is read. */
static void setting_read(struct collection_run *run, size_t word, const char *name, int64_t most,
                         const char *range, int64_t *setting)
{
    if (*setting != 0)
        (void)collection_fail_with(run, "ERR % specified multiple times", base_bytes_text(name),
                                   base_bytes_of(NULL, 0));
    else if (collection_integer(run, word, setting) && (*setting < 1 || *setting > most))
        (void)collection_fail_with(run, "ERR % must be between %", base_bytes_text(name),
                                   base_bytes_text(range));
}

void collection_xcfgset(struct collection_run *run)
{
    struct collection *stream = stream_open(run);
    int64_t duration_s = 0, count = 0;
    for (size_t i = 2; i < run->arg_count && !run->has_failed; i += 2) {
        bool has_next = i + 1 < run->arg_count;
        if (has_next && collection_word_is(run, i, "IDMP-DURATION"))
            setting_read(run, i + 1, "IDMP-DURATION", COLLECTION_IDMP_DURATION_S_MAX,
                         "1 and 86400 seconds", &duration_s);
        else if (has_next && collection_word_is(run, i, "IDMP-MAXSIZE"))
            setting_read(run, i + 1, "IDMP-MAXSIZE", COLLECTION_IDMP_COUNT_MAX,
                         "1 and 10000 entries", &count);
        else
            (void)collection_fail(run, COLLECTION_SYNTAX_ERROR);
    }
    if (run->arg_count == 2)
        (void)collection_fail(run, "ERR At least one parameter must be specified");
    if (stream == NULL || run->has_failed)
        return;
    struct collection_producers old = collection_producers_get(stream), all = old;
    all.duration_s = duration_s != 0 ? (uint64_t)duration_s : old.duration_s;
    all.message_count_max = count != 0 ? (uint64_t)count : old.message_count_max;
    if (all.duration_s != old.duration_s || all.message_count_max != old.message_count_max) {
        collection_producers_clear(stream);
        collection_producers_put(stream, all);
    }
    collection_reply_ok(run);
}

void collection_xidmprecord(struct collection_run *run)
{
    enum { PRODUCER = 2, MESSAGE, ID };
    struct collection_entry entry;
    struct collection_id id;
    struct collection *stream = collection_id_read(run, ID, &id) ? stream_open(run) : NULL;
    if (run->args[PRODUCER].size == 0)
        (void)collection_fail(run, "ERR producer ID must be non-empty");
    if (run->args[MESSAGE].size == 0)
        (void)collection_fail(run, "ERR idempotent ID must be non-empty");
    if (stream == NULL || !collection_name_check(run, PRODUCER) ||
        !collection_name_check(run, MESSAGE))
        return;
    if (!collection_entry_find(stream, id, &entry))
        (void)collection_fail(run, "ERR No such message in stream");
    struct collection_message message = {run->args[MESSAGE], id};
    struct collection_producers all = collection_producers_get(stream);
    collection_producers_sweep(stream);
    if (collection_message_note(stream, &all, run->args[PRODUCER], &message))
        collection_producers_put(stream, all);
    else if (collection_id_compare(message.id, id) != 0)
        (void)collection_fail(
            run, "ERR IID already exists for this producer with a different stream ID");
    collection_reply_ok(run);
}
