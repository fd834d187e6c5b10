/*
 * lib/collection/commands/hash_expiry -- the commands that name their fields behind the word FIELDS. They set and show
 * the expiries of fields, or read, write or remove fields on the way.
 */
#include "lib/collection/commands/commands_int.h"

#include "lib/base/hlc.h"
#include "lib/base/number.h"
#include "lib/base/word.h"
#include "lib/collection/commands/call.h"

/* The last time that caps_expiry accepts. It is in the year 10889, so it covers 9999, which programs use for "never". */
#define CAPPED_MS_MAX ((UINT64_C(1) << 48) - 1)

/* The replies for one field. */
enum { ABSENT = -2, PERSISTENT = -1, UNMET = 0, CHANGED = 1, DELETED = 2 };

/* The units in which a word gives a time. */
enum { MS = 0, SECONDS = 1, UNIX = 2, NO_UNIT = 4 };

enum {
    IF_NX = 1,
    IF_XX = 2,
    IF_GT = 4,
    IF_LT = 8,
};

enum lifetime { AS_USUAL, EXPIRES, PERSISTS, KEEPS };

struct request {
    const char *name;
    struct collection *hash;
    size_t first, count; /* The word of the first field, and the number of fields. */
    enum lifetime lifetime;
    uint64_t expiry_ms; /* For EXPIRES, by the shard's clock. */
    unsigned fields_if, key_if;
};

/* ---- Times ---- */

static uint64_t now_of(const struct collection *hash)
{
    const struct collection_clock *clock = hash->config.clock;
    return clock != NULL && clock->now_ms > hash->config.now_ms ? clock->now_ms
                                                                : hash->config.now_ms;
}

static uint64_t ahead_of(const struct collection *hash)
{
    return hash->config.clock != NULL ? hash->config.clock->ahead_ms : 0;
}

static unsigned unit_of(struct base_bytes option)
{
    static const char *const units[NO_UNIT] = {
        [MS] = "PX", [SECONDS] = "EX", [UNIX | MS] = "PXAT", [UNIX | SECONDS] = "EXAT"};
    unsigned unit = 0;
    while (unit < NO_UNIT && !base_word_is(option, units[unit]))
        unit++;
    return unit;
}

/* The shard's clock is unknown here, so this leaves room for any clock. */
static bool may_be_far(struct base_bytes word, bool is_seconds)
{
    const int64_t near_ms_max = (int64_t)(COLLECTION_EXPIRY_MS_MAX - BASE_HLC_MS_MAX);
    int64_t time;
    return base_number_read(word, &time) && time > near_ms_max / (is_seconds ? 1000 : 1);
}

/* A field that is named like an option can give a needless true, which only costs time. */
bool collection_call_has_far_expiry(enum collection_command_id id, const struct base_bytes *args,
                                    size_t arg_count)
{
    if (id != COLLECTION_HGETEX && id != COLLECTION_HSETEX)
        return may_be_far(args[2], id == COLLECTION_HEXPIRE || id == COLLECTION_HEXPIREAT);
    for (size_t i = 2; i + 1 < arg_count; i++) {
        unsigned unit = unit_of(args[i]);
        if (unit != NO_UNIT && may_be_far(args[i + 1], (unit & SECONDS) != 0))
            return true;
    }
    return false;
}

static bool expiry_read(struct collection_run *run, size_t word, unsigned unit,
                        struct request *request)
{
    uint64_t factor = (unit & SECONDS) != 0 ? 1000 : 1;
    uint64_t from_ms = (unit & UNIX) != 0 ? 0 : now_of(request->hash);
    const struct collection_clock *clock = request->hash->config.clock;
    uint64_t last_ms =
        clock != NULL && clock->caps_expiry ? CAPPED_MS_MAX : COLLECTION_EXPIRY_MS_MAX;
    int64_t time;
    if (!collection_integer(run, word, &time))
        return false;
    if (time < 0)
        return collection_fail(run, "ERR invalid expire time, must be >= 0");
    if ((uint64_t)time > (last_ms - from_ms) / factor)
        return collection_fail_with(run, "ERR invalid expire time in '%' command",
                                    base_bytes_text(request->name), base_bytes_of(NULL, 0));
    request->lifetime = EXPIRES;
    uint64_t expiry_ms = from_ms + (uint64_t)time * factor;
    request->expiry_ms =
        (expiry_ms < COLLECTION_EXPIRY_MS_MAX ? expiry_ms : COLLECTION_EXPIRY_MS_MAX) +
        ((unit & UNIX) != 0 ? ahead_of(request->hash) : 0);
    return true;
}

/* ---- Words ---- */

static bool fail_unknown(struct collection_run *run, size_t word)
{
    return collection_fail_with(run, "ERR unknown argument: %", run->args[word],
                                base_bytes_of(NULL, 0));
}

/* Reads the count behind FIELDS, and moves *word to the last word of the fields. */
static bool fields_read(struct collection_run *run, size_t *word, size_t words_per_field,
                        const char *bad_count, struct request *request)
{
    int64_t count;
    if (request->count > 0)
        return collection_fail(run, "ERR FIELDS keyword specified multiple times");
    if (*word + 1 == run->arg_count)
        return collection_fail_arity(run, request->name);
    if (!collection_at_least(run, *word + 1, 1, bad_count, &count))
        return false;
    if (count > INT32_MAX)
        return collection_fail(run, bad_count);
    request->first = *word + 2;
    request->count = (size_t)count;
    if (request->count * words_per_field > run->arg_count - request->first)
        return collection_fail(run, "ERR wrong number of arguments");
    *word += 1 + request->count * words_per_field;
    return true;
}

/* For the commands that have nothing but a key and fields. */
static bool plain_read(struct collection_run *run, struct request *request)
{
    int64_t count;
    *request = (struct request){.hash = collection_key(run, 1, BASE_TYPE_HASH), .first = 4};
    if (request->hash == NULL)
        return false;
    if (!collection_word_is(run, 2, "FIELDS"))
        return collection_fail(
            run, "ERR Mandatory argument FIELDS is missing or not at the right position");
    if (!collection_at_least(run, 3, 1, "ERR Number of fields must be a positive integer", &count))
        return false;
    request->count = (size_t)count;
    return request->count == run->arg_count - request->first ||
           collection_fail(run, "ERR The `numfields` parameter must match the number of arguments");
}

static unsigned condition_of(const struct collection_run *run, size_t word)
{
    return collection_word_is(run, word, "NX")   ? IF_NX
           : collection_word_is(run, word, "XX") ? IF_XX
           : collection_word_is(run, word, "GT") ? IF_GT
           : collection_word_is(run, word, "LT") ? IF_LT
                                                 : 0;
}

/* For HEXPIRE and its three siblings. */
static bool expire_read(struct collection_run *run, unsigned unit, struct request *request)
{
    request->hash = collection_key(run, 1, BASE_TYPE_HASH);
    if (request->hash == NULL || !expiry_read(run, 2, unit, request))
        return false;
    for (size_t i = 3; i < run->arg_count && !run->has_failed; i++) {
        if (condition_of(run, i) != 0)
            request->fields_if |= condition_of(run, i);
        else if (!collection_word_is(run, i, "FIELDS"))
            (void)fail_unknown(run, i);
        else if (request->count == 0 && i + 2 >= run->arg_count)
            (void)collection_fail(run,
                                  "ERR FIELDS requires at least numfields and one field argument");
        else
            (void)fields_read(run, &i, 1, "ERR Parameter `numFields` should be greater than 0",
                              request);
    }
    if (request->count == 0)
        (void)collection_fail(run, "ERR missing FIELDS argument");
    if ((request->fields_if & (request->fields_if - 1)) != 0)
        (void)collection_fail(run, "ERR Multiple condition flags specified");
    return !run->has_failed;
}

/* Reads an option of HGETEX or HSETEX that says how long the fields live. False: the word is none. */
static bool lifetime_read(struct collection_run *run, size_t *word, bool sets,
                          struct request *request)
{
    const char *without_time = sets ? "KEEPTTL" : "PERSIST";
    unsigned unit = unit_of(run->args[*word]);
    if (unit == NO_UNIT && !collection_word_is(run, *word, without_time))
        return false;
    if (request->lifetime != AS_USUAL)
        (void)collection_fail_with(
            run, "ERR Only one of EX, PX, EXAT, PXAT or % arguments can be specified",
            base_bytes_text(without_time), base_bytes_of(NULL, 0));
    else if (unit == NO_UNIT)
        request->lifetime = sets ? KEEPS : PERSISTS;
    else if (++*word == run->arg_count)
        (void)collection_fail(run, "ERR missing expire time");
    else
        (void)expiry_read(run, *word, unit, request);
    return true;
}

/* Reads a condition of HSETEX. Only Valkey has those on the key. False: the word is none. */
static bool existence_read(struct collection_run *run, size_t word, struct request *request)
{
    unsigned key_if = condition_of(run, word) & (IF_NX | IF_XX);
    unsigned fields_if = collection_word_is(run, word, "FNX")   ? IF_NX
                         : collection_word_is(run, word, "FXX") ? IF_XX
                                                                : 0;
    if (key_if != 0 && request->key_if != 0)
        (void)collection_fail(run, COLLECTION_SYNTAX_ERROR);
    if (fields_if != 0 && request->fields_if != 0)
        (void)collection_fail(run, "ERR Only one of FXX or FNX arguments can be specified");
    request->key_if |= key_if;
    request->fields_if |= fields_if;
    return (key_if | fields_if) != 0;
}

/* For HGETEX, and for HSETEX, which `sets`. */
static bool options_read(struct collection_run *run, bool sets, struct request *request)
{
    for (size_t i = 2; i < run->arg_count && !run->has_failed; i++) {
        if (collection_word_is(run, i, "FIELDS"))
            (void)fields_read(run, &i, sets ? 2 : 1, "ERR invalid number of fields", request);
        else if (!lifetime_read(run, &i, sets, request) &&
                 !(sets && existence_read(run, i, request)))
            (void)fail_unknown(run, i);
    }
    if (request->count == 0)
        (void)collection_fail(run, "ERR missing FIELDS argument");
    return !run->has_failed;
}

/* ---- One field ---- */

/* False: the field does not exist, or has expired. */
static bool expiry_find(struct collection *hash, struct base_bytes name, uint64_t *ret_expiry_ms)
{
    *ret_expiry_ms = collection_field_expiry(hash, name);
    return !collection_expiry_has_passed(hash, *ret_expiry_ms) &&
           (*ret_expiry_ms != 0 ||
            collection_element_find(hash, name, &(struct collection_element){0}));
}

static void field_delete(struct collection_run *run, struct collection *hash,
                         struct base_bytes name)
{
    (void)collection_field_remove(hash, name);
    run->field_events |= COLLECTION_FIELD_DELETED;
}

/* The field must exist. A time that has passed deletes it. */
static int field_expire(struct collection_run *run, const struct request *request,
                        struct base_bytes name)
{
    const struct collection_clock *clock = request->hash->config.clock;
    if (request->expiry_ms <= (clock != NULL && clock->keeps_expired ? 0 : now_of(request->hash))) {
        field_delete(run, request->hash, name);
        return DELETED;
    }
    (void)collection_field_set_expiry(request->hash, name, request->expiry_ms);
    run->field_events |= COLLECTION_FIELD_TIMED;
    return CHANGED;
}

/* The field must exist. */
static int field_persist(struct collection_run *run, struct collection *hash,
                         struct base_bytes name)
{
    if (collection_field_set_expiry(hash, name, 0) == 0)
        return PERSISTENT;
    run->field_events |= COLLECTION_FIELD_PERSISTED;
    return CHANGED;
}

/* Replies the value of a field, and returns whether there is one. */
static bool value_reply(struct collection_run *run, struct collection *hash, struct base_bytes name)
{
    struct collection_element field;
    bool exists = collection_live_element_find(hash, name, &field);
    if (exists)
        collection_reply_bulk(run, field.value);
    else
        collection_reply(run, COLLECTION_NULL);
    return exists;
}

/* ---- Setting expiries ---- */

/* A field without an expiry counts as one that expires infinitely late. */
static bool condition_holds(const struct request *request, uint64_t old_ms)
{
    switch (request->fields_if) {
    case IF_NX:
        return old_ms == 0;
    case IF_XX:
        return old_ms != 0;
    case IF_GT:
        return old_ms != 0 && request->expiry_ms > old_ms;
    case IF_LT:
        return old_ms == 0 || request->expiry_ms < old_ms;
    default:
        return true;
    }
}

static void expire_run(struct collection_run *run, const char *name, unsigned unit)
{
    struct request request = {.name = name};
    uint64_t old_ms;
    if (!expire_read(run, unit, &request))
        return;
    (void)collection_reply_list(run, COLLECTION_ARRAY, request.count);
    for (size_t i = request.first; i < request.first + request.count; i++)
        collection_reply_integer(run, !expiry_find(request.hash, run->args[i], &old_ms) ? ABSENT
                                      : !condition_holds(&request, old_ms)
                                          ? UNMET
                                          : field_expire(run, &request, run->args[i]));
}

void collection_hexpire(struct collection_run *run)
{
    expire_run(run, "hexpire", SECONDS);
}

void collection_hpexpire(struct collection_run *run)
{
    expire_run(run, "hpexpire", MS);
}

void collection_hexpireat(struct collection_run *run)
{
    expire_run(run, "hexpireat", UNIX | SECONDS);
}

void collection_hpexpireat(struct collection_run *run)
{
    expire_run(run, "hpexpireat", UNIX | MS);
}

void collection_hpersist(struct collection_run *run)
{
    struct request request;
    if (!plain_read(run, &request))
        return;
    (void)collection_reply_list(run, COLLECTION_ARRAY, request.count);
    for (size_t i = request.first; i < run->arg_count; i++)
        collection_reply_integer(run, expiry_find(request.hash, run->args[i], &(uint64_t){0})
                                          ? field_persist(run, request.hash, run->args[i])
                                          : ABSENT);
}

/* ---- Showing expiries ---- */

/* Seconds are rounded up. A lock may keep a field beyond its expiry; then no time is left. */
static void time_run(struct collection_run *run, unsigned unit)
{
    struct request request;
    uint64_t expiry_ms;
    if (!plain_read(run, &request))
        return;
    uint64_t from_ms = (unit & UNIX) != 0 ? ahead_of(request.hash) : now_of(request.hash);
    (void)collection_reply_list(run, COLLECTION_ARRAY, request.count);
    for (size_t i = request.first; i < run->arg_count; i++) {
        bool exists = expiry_find(request.hash, run->args[i], &expiry_ms);
        uint64_t ms = expiry_ms > from_ms ? expiry_ms - from_ms : 0;
        if (!exists || expiry_ms == 0)
            collection_reply_integer(run, exists ? PERSISTENT : ABSENT);
        else
            collection_reply_count(run, (unit & SECONDS) != 0 ? (ms + 999) / 1000 : ms);
    }
}

void collection_httl(struct collection_run *run)
{
    time_run(run, SECONDS);
}

void collection_hpttl(struct collection_run *run)
{
    time_run(run, MS);
}

void collection_hexpiretime(struct collection_run *run)
{
    time_run(run, UNIX | SECONDS);
}

void collection_hpexpiretime(struct collection_run *run)
{
    time_run(run, UNIX | MS);
}

/* ---- Values ---- */

void collection_hgetdel(struct collection_run *run)
{
    struct request request;
    if (!plain_read(run, &request))
        return;
    (void)collection_reply_list(run, COLLECTION_ARRAY, request.count);
    for (size_t i = request.first; i < run->arg_count; i++) {
        if (value_reply(run, request.hash, run->args[i]))
            field_delete(run, request.hash, run->args[i]);
    }
}

void collection_hgetex(struct collection_run *run)
{
    struct request request = {.name = "hgetex", .hash = collection_key(run, 1, BASE_TYPE_HASH)};
    if (request.hash == NULL || !options_read(run, false /* sets */, &request))
        return;
    (void)collection_reply_list(run, COLLECTION_ARRAY, request.count);
    for (size_t i = request.first; i < request.first + request.count; i++) {
        bool exists = value_reply(run, request.hash, run->args[i]);
        if (exists && request.lifetime == EXPIRES)
            (void)field_expire(run, &request, run->args[i]);
        else if (exists && request.lifetime == PERSISTS)
            (void)field_persist(run, request.hash, run->args[i]);
    }
}

/* It looks at all fields, so that one run names all pages that are missing. */
static bool may_set(const struct collection_run *run, const struct request *request)
{
    bool may = request->key_if != (collection_exists(request->hash) ? IF_NX : IF_XX);
    for (size_t i = 0; i < request->count && request->fields_if != 0; i++) {
        bool exists = expiry_find(request->hash, run->args[request->first + 2 * i], &(uint64_t){0});
        may &= exists == (request->fields_if == IF_XX);
    }
    return may;
}

void collection_hsetex(struct collection_run *run)
{
    /* The words count before the type, but their times need the key's clock. */
    struct request request = {.name = "hsetex", .hash = run->open(run->context, run->args[1])};
    if (!options_read(run, true /* sets */, &request) ||
        collection_key(run, 1, BASE_TYPE_HASH) == NULL)
        return;
    bool may = may_set(run, &request);
    collection_reply_integer(run, may);
    if (!may)
        return;

    (void)collection_key_to_fill(run, 1, BASE_TYPE_HASH);
    run->field_events |= COLLECTION_FIELD_SET;
    for (size_t i = request.first; i < request.first + 2 * request.count; i += 2) {
        (void)(request.lifetime == AS_USUAL ? collection_field_put : collection_field_update)(
            request.hash, run->args[i], run->args[i + 1]);
        if (request.lifetime == EXPIRES)
            (void)field_expire(run, &request, run->args[i]);
    }
}
