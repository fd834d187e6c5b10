#include "lib/collection/commands/call.h"

#include "lib/base/assert.h"
#include "lib/collection/commands/geo_int.h"
#include "lib/collection/words.h"

enum { FIRST_WORD = 2, WORDS_USUAL_MAX = 16, FETCH_HEAD_SIZE = 12 };

void collection_call_words_write(const struct base_bytes *args, size_t arg_count,
                                 struct base_builder *out)
{
    for (size_t i = FIRST_WORD; i < arg_count; i++)
        collection_word_append(out, args[i]);
}

static enum collection_command_id
stand_in_write(struct collection_run *run, enum collection_command_id id, struct base_builder *out)
{
    switch (id) {
    case COLLECTION_GEOADD:
        (void)collection_geoadd_words(run, out);
        return COLLECTION_ZADD;
    case COLLECTION_GEOPOS:
    case COLLECTION_GEOHASH:
    case COLLECTION_GEODIST:
        collection_call_words_write(run->args, id == COLLECTION_GEODIST ? 4 : run->arg_count, out);
        return COLLECTION_ZMSCORE;
    default:
        return collection_search_stand_in(run, id, out);
    }
}

enum collection_command_id collection_call_write(enum collection_command_id id,
                                                 const struct base_bytes *args, size_t arg_count,
                                                 struct base_builder *out)
{
    TORC_ASSERT(out->size == 0);
    if (!collection_command_is(collection_command(id), COLLECTION_HAS_STAND_IN)) {
        collection_call_words_write(args, arg_count, out);
        return id == COLLECTION_XADD &&
                       collection_stream_call(id, args, arg_count) == COLLECTION_XADD_IDMP
                   ? COLLECTION_XADD_IDMP
                   : id;
    }
    struct base_builder reply = base_builder_empty(out->allocator);
    struct collection_run run = {
        .allocator = out->allocator, .args = args, .arg_count = arg_count, .reply = &reply};
    struct collection_part error;
    id = stand_in_write(&run, id, out);
    if (collection_part_next(base_builder_bytes(&reply), &(size_t){0}, &error)) {
        out->size = 0;
        base_builder_append(out, error.text);
        id = COLLECTION_NO_COMMAND;
    }
    base_builder_fini(&reply);
    return id;
}

static struct collection *only_key(void *context, struct base_bytes name)
{
    (void)name;
    return context;
}

enum torc_status collection_call_run(const struct collection_call *call,
                                     struct collection *collection, struct base_builder *reply)
{
    const struct collection_command *command = collection_command(call->id);
    const struct base_allocator *allocator = collection->config.allocator;
    struct base_bytes usual[WORDS_USUAL_MAX], word;
    size_t count = FIRST_WORD, at = 0;
    while (collection_word_next(call->words, &at, &word))
        count++;
    if (command == NULL || !collection_command_is(command, COLLECTION_ONE_KEY) ||
        collection_command_is(command, COLLECTION_HAS_STAND_IN) || at != call->words.size ||
        !collection_command_takes(command, count))
        return TORC_MALFORMED;

    struct base_bytes *args =
        count <= WORDS_USUAL_MAX ? usual : base_alloc(allocator, count * sizeof(*args));
    args[0] = args[1] = base_bytes_text("");
    at = 0;
    for (size_t i = FIRST_WORD; i < count; i++)
        (void)collection_word_next(call->words, &at, &args[i]);
    struct collection_run run = {.allocator = allocator,
                                 .args = args,
                                 .arg_count = count,
                                 .open = only_key,
                                 .context = collection,
                                 .seed = call->seed,
                                 .is_trial = call->is_trial,
                                 .is_call = true,
                                 .reply = reply,
                                 .reply_size_max = call->reply_size_max};
    collection_command_run(command, &run);
    if (args != usual)
        base_free(allocator, args, count * sizeof(*args));
    return run.has_failed ? TORC_CONDITION : run.is_too_large ? TORC_TOO_LARGE : TORC_OK;
}

void collection_fetch_write(const struct collection_fetch *fetch, struct base_builder *out)
{
    if (fetch->trial.id == 0 && fetch->numbers.size == 0)
        return;
    uint8_t *at = base_builder_grow(out, FETCH_HEAD_SIZE);
    base_put_le32(at, (uint32_t)fetch->trial.id);
    base_put_le64(at + 4, fetch->trial.seed);
    collection_word_append(out, fetch->numbers);
    base_builder_append(out, fetch->trial.words);
}

bool collection_fetch_read(struct base_bytes value, struct collection_fetch *ret_fetch)
{
    struct base_bytes numbers;
    size_t at = FETCH_HEAD_SIZE;
    if (value.size < FETCH_HEAD_SIZE || !collection_word_next(value, &at, &numbers))
        return false;
    *ret_fetch = (struct collection_fetch){
        .numbers = numbers,
        .trial = {.id = base_get_le32(value.data),
                  .words = base_bytes_of(value.data + at, value.size - at),
                  .seed = base_get_le64(value.data + 4),
                  .is_trial = true},
    };
    return true;
}
