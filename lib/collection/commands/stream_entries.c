/*
 * lib/collection/commands/stream_entries -- commands that add, list and remove the entries of a stream.
 */
#include "lib/collection/commands/streams_int.h"

/* With "~", Redis removes whole blocks, which have 100 entries, or fewer if the entries are large. That also
 * saves most XADDs the write of a page. */
enum { BLOCK_COUNT_MAX = 100, BLOCK_SIZE_MAX = 8 << 10, TRIM_LIMIT = 100 * BLOCK_COUNT_MAX };
enum { FIELDS_SIZE_USUAL = 256 }; /* A buffer that began empty would move at each doubling. */

enum strategy { TRIM_NONE, TRIM_BY_LENGTH, TRIM_BY_ID };

struct trim {
    enum strategy strategy;
    bool is_rough, has_limit, needs_stream;
    int64_t length, limit;
    struct collection_id least;
    enum collection_policy policy;
    size_t producer, message; /* The words behind IDMP. IDMPAUTO has no second one. */
};

/* The sets of options that a command may take. */
enum {
    ADDING = 1,     /* NOMKSTREAM. */
    KEEPING = 2,    /* KEEPREF. */
    PRODUCING = 4,  /* IDMP and IDMPAUTO. */
    REFERENCES = 8, /* DELREF and ACKED. */
};

/* An entry of a log must do the same on nodes of all versions. So on a shard the numbers of XADD and XTRIM keep
 * the options of Redis 7.0. A trial changes nothing. */
static unsigned newer_options(const struct collection_run *run, unsigned options)
{
    return run->is_call && !run->is_trial ? 0 : options;
}

/* Every option begins with a letter, and no id does. */
static bool may_be_option(struct base_bytes word)
{
    return word.size > 0 && word.data[0] >= 'A';
}

enum collection_command_id collection_stream_call(enum collection_command_id id,
                                                  const struct base_bytes *args, size_t arg_count)
{
    enum collection_command_id call = id;
    for (size_t i = 2; i < arg_count && may_be_option(args[i]); i++) {
        if (base_word_is(args[i], "MAXLEN") || base_word_is(args[i], "MINID")) {
            i += i + 1 < arg_count &&
                         (base_word_is(args[i + 1], "~") || base_word_is(args[i + 1], "="))
                     ? 2
                     : 1;
        } else if (base_word_is(args[i], "LIMIT")) {
            i++;
        } else if (id == COLLECTION_XTRIM || collection_policy_of(args[i]) > COLLECTION_KEEPREF) {
            return COLLECTION_NO_COMMAND;
        } else if (!base_word_is(args[i], "NOMKSTREAM")) {
            i += base_word_is(args[i], "IDMP") ? 2 : base_word_is(args[i], "IDMPAUTO");
            call = COLLECTION_XADD_IDMP;
        }
    }
    return call;
}

/* ---- Trimming ---- */

/* Reads MAXLEN or MINID with what follows. Returns the last word that it has read. */
static size_t strategy_read(struct collection_run *run, size_t word, struct trim *trim)
{
    if (trim->strategy != TRIM_NONE)
        (void)collection_fail(
            run, "ERR syntax error, MAXLEN and MINID options at the same time are not compatible");
    trim->strategy = collection_word_is(run, word++, "MAXLEN") ? TRIM_BY_LENGTH : TRIM_BY_ID;
    trim->is_rough = word + 1 < run->arg_count && collection_word_is(run, word, "~");
    word += trim->is_rough || (word + 1 < run->arg_count && collection_word_is(run, word, "="));
    if (trim->strategy == TRIM_BY_ID)
        (void)collection_id_read(run, word, &trim->least);
    else if (collection_integer(run, word, &trim->length) && trim->length < 0)
        (void)collection_fail(run, "ERR The MAXLEN argument must be >= 0.");
    return word;
}

/* Reads IDMP or IDMPAUTO with what follows. Returns the last word that it has read. */
static size_t producer_read(struct collection_run *run, size_t word, struct trim *trim)
{
    bool has_message = collection_word_is(run, word, "IDMP");
    if (trim->producer != 0)
        (void)collection_fail(run, "ERR syntax error, IDMP/IDMPAUTO specified multiple times");
    trim->producer = ++word;
    if (run->args[word].size == 0)
        (void)collection_fail(
            run, has_message ? "ERR syntax error, IDMP requires a non-empty producer ID"
                             : "ERR syntax error, IDMPAUTO requires a non-empty producer ID");
    if (!collection_name_check(run, word) || !has_message)
        return word;
    trim->message = ++word;
    if (run->args[word].size == 0)
        (void)collection_fail(run, "ERR syntax error, IDMP requires a non-empty idempotent ID");
    (void)collection_name_check(run, word);
    return word;
}

static bool policy_read(struct base_bytes word, unsigned options, struct trim *trim)
{
    enum collection_policy policy = collection_policy_of(word);
    if (policy == COLLECTION_NO_POLICY || trim->policy != COLLECTION_NO_POLICY ||
        (options & (policy == COLLECTION_KEEPREF ? KEEPING : REFERENCES)) == 0)
        return false;
    trim->policy = policy;
    return true;
}

/* Returns the first word that is no option. */
static size_t options_read(struct collection_run *run, unsigned options, struct trim *trim)
{
    size_t word = 2;
    for (; word < run->arg_count && !run->has_failed && may_be_option(run->args[word]); word++) {
        bool has_next = word + 1 < run->arg_count;
        if (has_next &&
            (collection_word_is(run, word, "MAXLEN") || collection_word_is(run, word, "MINID"))) {
            word = strategy_read(run, word, trim);
        } else if (has_next && collection_word_is(run, word, "LIMIT")) {
            trim->has_limit = collection_integer(run, ++word, &trim->limit);
            if (trim->has_limit && trim->limit < 0)
                (void)collection_fail(run, "ERR The LIMIT argument must be >= 0.");
        } else if ((options & ADDING) != 0 && collection_word_is(run, word, "NOMKSTREAM")) {
            trim->needs_stream = true;
        } else if ((options & PRODUCING) != 0 &&
                   ((has_next && collection_word_is(run, word, "IDMPAUTO")) ||
                    (word + 2 < run->arg_count && collection_word_is(run, word, "IDMP")))) {
            word = producer_read(run, word, trim);
        } else if (!policy_read(run->args[word], options, trim)) {
            break;
        }
    }
    return word;
}

static bool options_check(struct collection_run *run, bool adds, const struct trim *trim)
{
    if (trim->limit != 0 && trim->strategy == TRIM_NONE)
        return collection_fail(
            run, "ERR syntax error, LIMIT cannot be used without specifying a trimming strategy");
    if (!adds && trim->strategy == TRIM_NONE)
        return collection_fail(run,
                               "ERR syntax error, XTRIM must be called with a trimming strategy");
    if (trim->has_limit && !trim->is_rough)
        return collection_fail(
            run, "ERR syntax error, LIMIT cannot be used without the special ~ option");
    return !run->has_failed;
}

/* The number of average entries in a block. The stream must not be empty. */
static uint64_t block_count(const struct collection *stream)
{
    uint64_t entry_size = stream->roots[0].page.total_size / collection_count(stream);
    uint64_t count = 1 + BLOCK_SIZE_MAX / (entry_size + 1);
    return count < BLOCK_COUNT_MAX ? count : BLOCK_COUNT_MAX;
}

static uint64_t trim_run(struct collection_run *run, struct collection *stream,
                         const struct trim *trim)
{
    uint64_t total = collection_count(stream), count = 0;
    uint64_t limit = trim->has_limit ? (uint64_t)trim->limit : TRIM_LIMIT;
    if (trim->strategy == TRIM_BY_LENGTH && total > (uint64_t)trim->length)
        count = total - (uint64_t)trim->length;
    if (trim->strategy == TRIM_BY_ID)
        count = collection_entries(stream, trim->least, COLLECTION_ID_MAX).first;
    uint64_t end = trim->strategy == TRIM_BY_ID ? count : total;
    if (trim->is_rough && limit != 0 && count > limit)
        count = limit;
    if (trim->is_rough && count < total) { /* The blocks begin at the first entry ever added. */
        uint64_t rest = (collection_stream_get(stream).added - total + count) % block_count(stream);
        count -= rest < count ? rest : count;
    }
    bool may_stop = trim->is_rough && !trim->has_limit; /* The client has left the effort to us. */
    if (count > 0 && trim->policy == COLLECTION_DELREF)
        return collection_trim_with_references(run, stream, count, may_stop);
    if (count > 0 && trim->policy == COLLECTION_ACKED)
        return collection_trim_acknowledged(run, stream, count, end, may_stop);
    collection_tree_remove(collection_first_tree(stream), 0, count);
    return count;
}

void collection_xtrim(struct collection_run *run)
{
    struct trim trim = {.strategy = TRIM_NONE};
    if (options_read(run, newer_options(run, KEEPING | REFERENCES), &trim) < run->arg_count)
        (void)collection_fail(run, COLLECTION_SYNTAX_ERROR);
    struct collection *stream = options_check(run, false /* adds */, &trim)
                                    ? collection_key(run, 1, BASE_TYPE_STREAM)
                                    : NULL;
    if (stream != NULL)
        collection_reply_count(run, trim_run(run, stream, &trim));
}

/* ---- Adding ---- */

struct wanted_id {
    struct collection_id id;
    bool has_ms, has_sequence;
};

static bool wanted_read(struct collection_run *run, size_t word, struct wanted_id *wanted)
{
    struct base_bytes text = run->args[word];
    wanted->has_ms = !collection_word_is(run, word, "*");
    wanted->has_sequence = wanted->has_ms && (text.size < 2 || text.data[text.size - 1] != '*' ||
                                              text.data[text.size - 2] != '-');
    if (wanted->has_sequence)
        return collection_id_read(run, word, &wanted->id);
    return !wanted->has_ms ||
           base_number_read_unsigned(base_bytes_of(text.data, text.size - 2), &wanted->id.ms) ||
           collection_fail(run, COLLECTION_BAD_ID);
}

/* Makes *last the id of the new entry. */
static bool id_choose(struct collection_run *run, struct wanted_id wanted, uint64_t now_ms,
                      struct collection_id *last)
{
    struct collection_id next = *last;
    if (!collection_id_step(&next))
        return collection_fail(
            run, "ERR The stream has exhausted the last possible ID, unable to add more items");
    if (!wanted.has_ms)
        wanted.id = now_ms > last->ms ? (struct collection_id){now_ms, 0} : next;
    else if (!wanted.has_sequence && wanted.id.ms == next.ms)
        wanted.id = next;
    if (collection_id_compare(wanted.id, next) < 0)
        return collection_fail(run, "ERR The ID specified in XADD is equal or smaller than the "
                                    "target stream top item");
    *last = wanted.id;
    return true;
}

/* Looks for the message among those that its producer has sent. False: the stream has got it before, and the
 * reply is written. Otherwise the message is noted with the id that its entry gets. */
static bool message_admit(struct collection_run *run, struct collection *stream,
                          const struct trim *trim, size_t first_field, struct collection_id id,
                          bool is_given)
{
    uint8_t bytes[COLLECTION_CONTENT_ID_SIZE];
    struct collection_producers all = collection_producers_get(stream);
    struct collection_message message = {trim->message != 0
                                             ? run->args[trim->message]
                                             : collection_content_id(run, first_field, bytes),
                                         id};
    /* The Redis that has given the id may have forgotten the message sooner. */
    bool is_new =
        collection_message_note(stream, &all, run->args[trim->producer], &message) || is_given;
    all.duplicates += !is_new;
    collection_producers_put(stream, all);
    run->is_quiet = !is_new;
    if (!is_new)
        collection_reply_id(run, message.id);
    return is_new;
}

static void add_run(struct collection_run *run, unsigned options)
{
    struct trim trim = {.strategy = TRIM_NONE};
    struct wanted_id wanted = {.has_ms = false};
    size_t word = options_read(run, ADDING | options, &trim);
    /* A Redis sends its replicas the id that it has chosen for a producer's message. */
    if (word < run->arg_count && wanted_read(run, word, &wanted) && wanted.has_ms &&
        trim.producer != 0 && !collection_follows_redis(run->open(run->context, run->args[1])))
        (void)collection_fail(
            run, "ERR syntax error, IDMP/IDMPAUTO can be used only with auto-generated IDs");
    if (!options_check(run, true /* adds */, &trim))
        return;
    if (word + 3 > run->arg_count || (run->arg_count - word) % 2 == 0)
        (void)collection_fail_arity(run, "xadd");
    if (wanted.has_sequence && collection_id_compare(wanted.id, COLLECTION_ID_MIN) == 0)
        (void)collection_fail(run, "ERR The ID specified in XADD must be greater than 0-0");
    struct collection *stream =
        run->has_failed ? NULL
                        : (trim.needs_stream ? collection_key
                                             : collection_key_to_fill)(run, 1, BASE_TYPE_STREAM);
    if (stream == NULL || !collection_exists(stream)) {
        collection_reply(run, COLLECTION_NULL);
        return;
    }
    struct collection_stream state = collection_stream_get(stream);
    if (!id_choose(run, wanted, stream->config.now_ms, &state.last))
        return;
    if (stream->head.is_extended)
        collection_producers_sweep(stream);
    if (trim.producer != 0 &&
        !message_admit(run, stream, &trim, word + 1, state.last, wanted.has_ms))
        return;

    struct base_builder fields = base_builder_empty(run->allocator);
    base_builder_reserve(&fields, FIELDS_SIZE_USUAL);
    while (++word < run->arg_count)
        collection_word_append(&fields, run->args[word]);
    collection_entry_put(stream,
                         (struct collection_entry){state.last, base_builder_bytes(&fields)});
    base_builder_fini(&fields);
    state.added++;
    collection_stream_put(stream, state);
    run->has_trimmed = trim_run(run, stream, &trim) > 0;
    collection_reply_id(run, state.last);
}

void collection_xadd(struct collection_run *run)
{
    add_run(run, newer_options(run, KEEPING | PRODUCING | REFERENCES));
}

void collection_xadd_idmp(struct collection_run *run)
{
    add_run(run, KEEPING | PRODUCING);
}

/* ---- Listing and deleting ---- */

static void range_run(struct collection_run *run, bool is_reverse)
{
    struct collection_id low, high;
    int64_t count = INT64_MAX;
    if (!collection_bound_read(run, is_reverse ? 3 : 2, false /* is_high */, &low) ||
        !collection_bound_read(run, is_reverse ? 2 : 3, true /* is_high */, &high))
        return;
    for (size_t i = 4; i < run->arg_count && !run->has_failed; i += 2) {
        if (i + 1 < run->arg_count && collection_word_is(run, i, "COUNT"))
            (void)collection_integer(run, i + 1, &count);
        else
            (void)collection_fail(run, COLLECTION_SYNTAX_ERROR);
    }
    struct collection *stream = run->has_failed ? NULL : collection_key(run, 1, BASE_TYPE_STREAM);
    if (stream == NULL || (collection_exists(stream) && count <= 0))
        collection_reply(run, COLLECTION_NULL_ARRAY);
    else
        collection_reply_entries(run, stream, collection_entries(stream, low, high),
                                 (uint64_t)count, is_reverse);
}

void collection_xrange(struct collection_run *run)
{
    range_run(run, false /* is_reverse */);
}

void collection_xrevrange(struct collection_run *run)
{
    range_run(run, true /* is_reverse */);
}

void collection_xdel(struct collection_run *run)
{
    struct collection *stream = collection_key(run, 1, BASE_TYPE_STREAM);
    struct collection_id id;
    uint64_t count = 0;
    if (stream == NULL)
        return;
    struct collection_stream state = collection_stream_get(stream);
    for (size_t i = 2;
         i < run->arg_count && collection_exists(stream) && collection_id_read(run, i, &id); i++) {
        if (!collection_entry_remove(stream, id))
            continue;
        state.deleted = collection_id_compare(id, state.deleted) > 0 ? id : state.deleted;
        count++;
    }
    if (count > 0)
        collection_stream_put(stream, state);
    collection_reply_count(run, count);
}

/* ---- XSETID ---- */

/* Reads the last id, and the options into the fields that they name. */
static bool state_read(struct collection_run *run, struct collection_stream *given, int64_t *added)
{
    (void)collection_id_read(run, 2, &given->last);
    for (size_t i = 3; i < run->arg_count && !run->has_failed; i += 2) {
        bool has_next = i + 1 < run->arg_count;
        if (has_next && collection_word_is(run, i, "ENTRIESADDED")) {
            if (collection_integer(run, i + 1, added) && *added < 0)
                (void)collection_fail(run, "ERR entries_added must be positive");
        } else if (!has_next || !collection_word_is(run, i, "MAXDELETEDID")) {
            (void)collection_fail(run, COLLECTION_SYNTAX_ERROR);
        } else if (collection_id_read(run, i + 1, &given->deleted) &&
                   collection_id_compare(given->last, given->deleted) < 0) {
            (void)collection_fail(run,
                                  "ERR The ID specified in XSETID is smaller than the provided "
                                  "max_deleted_entry_id");
        }
    }
    return !run->has_failed;
}

void collection_xsetid(struct collection_run *run)
{
    struct collection_stream given = {.added = 0};
    struct collection_entry top;
    int64_t added = -1;
    struct collection *stream =
        state_read(run, &given, &added) ? collection_key(run, 1, BASE_TYPE_STREAM) : NULL;
    if (stream == NULL)
        return;
    struct collection_stream state = collection_stream_get(stream);
    if (!collection_exists(stream))
        (void)collection_fail(run, "ERR no such key");
    if (collection_entry_at(stream, collection_count(stream) - 1, &top) &&
        collection_id_compare(given.last, top.id) < 0)
        (void)collection_fail(
            run, "ERR The ID specified in XSETID is smaller than the target stream top item");
    if ((uint64_t)added < collection_count(stream))
        (void)collection_fail(run, "ERR The entries_added specified in XSETID is smaller than the "
                                   "target stream length");
    state.last = given.last;
    state.added = added < 0 ? state.added : (uint64_t)added;
    if (collection_id_compare(given.deleted, COLLECTION_ID_MIN) > 0)
        state.deleted = given.deleted;
    collection_stream_put(stream, state);
    collection_reply_ok(run);
}
