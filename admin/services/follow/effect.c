#include "admin/services/follow/effect.h"

#include "lib/base/assert.h"
#include "lib/base/key.h"
#include "lib/base/number.h"
#include "lib/base/word.h"
#include "lib/collection/head.h"
#include "router/dispatch/commands.h"
#include "router/dispatch/embedded.h"
#include "router/resp/reply.h"
#include "router/resp/resp.h"

enum {
    WORD_HEAD_SIZE_MAX = 16, /* Its length, and two line ends. */
    WORD_HEAD_SIZE_MIN = 6,
    COMMAND_SIZE_MAX =
        64 << 20, /* The router in this process closes its connection at a larger word. */
    DROPPED_MAX = 8,
};

static bool is_among(struct base_bytes word, const char *const *names)
{
    while (*names != NULL && !base_word_is(word, *names))
        names++;
    return *names != NULL;
}

/* A Redis Cluster sends this name for a key that has migrated to it. */
static struct base_bytes name_of(struct base_bytes word)
{
    return base_word_is(word, "restore-asking") ? base_bytes_text("restore") : word;
}

static const struct admin_effect refused = {.kind = ADMIN_EFFECT_REFUSED};

static bool databases_read(const struct base_bytes *words, size_t count, uint64_t limit,
                           struct admin_effect *effect)
{
    for (size_t i = 1; i < count; i++) {
        uint64_t number;
        if (!base_number_read_unsigned(words[i], &number) || number >= limit)
            return false;
        effect->databases[i - 1] = (uint32_t)number;
    }
    return true;
}

struct stream_options { /* The indexes of words. 0: the command has none. */
    size_t limit, producer, id;
    size_t by_groups; /* ACKED or DELREF. */
};

static struct stream_options stream_options_of(const struct base_bytes *words, size_t count)
{
    static const char *const trims[] = {"xadd", "xtrim", NULL};
    static const char *const strategies[] = {"maxlen", "minid", NULL};
    static const char *const flags[] = {"nomkstream", "keepref", NULL};
    static const char *const by_groups[] = {"delref", "acked", NULL};
    struct stream_options options = {0};
    for (size_t i = 2; i < count && options.id == 0 && is_among(words[0], trims);) {
        if (is_among(words[i], by_groups)) {
            options.by_groups = i++;
        } else if (i + 1 == count) {
            break; /* The other options need a word behind them. */
        } else if (base_word_is(words[i], "limit")) {
            options.limit = i;
            i += 2;
        } else if (is_among(words[i], strategies)) {
            i += base_word_is(words[i + 1], "=") || base_word_is(words[i + 1], "~") ? 3 : 2;
        } else if (base_word_is(words[i], "idmp") || base_word_is(words[i], "idmpauto")) {
            options.producer = i;
            i += base_word_is(words[i], "idmp") ? 3 : 2;
        } else if (is_among(words[i], flags)) {
            i++;
        } else {
            options.id = i;
        }
    }
    return options;
}

bool admin_effect_trims_by_groups(const struct base_bytes *words, size_t count)
{
    return stream_options_of(words, count).by_groups != 0;
}

/* Redis also sends the XADD of a message that it had got before. That one added nothing, so it has got no id. */
static bool is_duplicate(const struct base_bytes *words, size_t count)
{
    const struct stream_options options = stream_options_of(words, count);
    return options.producer != 0 && options.id != 0 && base_word_is(words[options.id], "*");
}

static struct admin_effect write_of(const struct base_bytes *words, size_t count,
                                    struct admin_error *error)
{
    static const char *const many_keys[] = {"del", "unlink", "mset", "msetnx", "msetex", NULL};
    struct admin_effect effect = {.kind = ADMIN_EFFECT_WRITE,
                                  .key_count = is_among(words[0], many_keys) ? count : 1,
                                  .size = WORD_HEAD_SIZE_MAX};
    unsigned traits = 0;
    for (size_t i = 0; i < count; i++)
        effect.size += WORD_HEAD_SIZE_MAX + words[i].size;
    if (count > ROUTER_RESP_ARGS_MAX ||
        effect.size - count * (WORD_HEAD_SIZE_MAX - WORD_HEAD_SIZE_MIN) > COMMAND_SIZE_MAX)
        return ADMIN_FAIL_AS(refused, error,
                             "it has more than 1,048,576 words, or more than 64 MiB");
    if (base_word_is(words[0], "function") || base_word_is(words[0], "restore-asking"))
        return effect;
    struct base_builder unshown =
        base_builder_empty(base_allocator_system()); /* It quotes values. */
    enum torc_status status = router_embedded_check(words, count, &unshown, &traits);
    base_builder_fini(&unshown);
    if (status == TORC_INVALID)
        return ADMIN_FAIL_AS(refused, error, "torc has no such command");
    if (status != TORC_OK || (traits & ROUTER_EMBEDDED_WATCHES) != 0)
        return ADMIN_FAIL_AS(refused, error,
                             "it is no write of keys. Scripts must come as their effects, as they "
                             "do from Redis 5 on");
    return effect;
}

struct admin_effect admin_effect_of(const struct base_bytes *words, size_t count,
                                    struct admin_error *error)
{
    /* No client sees the cluster, so a MULTI may be spread over batches, and a message has no receiver. */
    static const char *const idle[] = {"ping",    "replconf", "multi",  "exec",
                                       "publish", "spublish", "script", NULL};
    struct admin_effect effect = {.kind = ADMIN_EFFECT_NONE};
    TORC_ASSERT(count > 0);
    if (is_among(words[0], idle) || is_duplicate(words, count))
        return effect;
    if (base_word_is(words[0], "flushdb"))
        return (struct admin_effect){.kind = ADMIN_EFFECT_FLUSHDB};
    if (base_word_is(words[0], "flushall"))
        return (struct admin_effect){.kind = ADMIN_EFFECT_FLUSHALL};
    if (base_word_is(words[0], "select")) {
        effect.kind = ADMIN_EFFECT_SELECT;
        return count == 2 && databases_read(words, count, UINT32_MAX, &effect)
                   ? effect
                   : ADMIN_FAIL_AS(refused, error, "it names no database");
    }
    if (!base_word_is(words[0], "swapdb"))
        return write_of(words, count, error);
    if (count != 3 || !databases_read(words, count, BASE_DATABASES_MAX, &effect))
        return ADMIN_FAIL_AS(refused, error, "torc has only the databases 0 to 255");
    if (effect.databases[0] != effect.databases[1])
        effect.kind = ADMIN_EFFECT_SWAPDB;
    return effect;
}

/* Returns the index at which the options begin, if the command has options of expiry. Otherwise returns `count`. */
static size_t options_find(const struct base_bytes *words, size_t count)
{
    static const char *const after_key[] = {"getex", "hgetex", "hsetex", NULL};
    uint64_t pairs;
    if (base_word_is(words[0], "set"))
        return 3;
    if (is_among(words[0], after_key))
        return 2;
    return base_word_is(words[0], "msetex") && count > 1 &&
                   base_number_read_unsigned(words[1], &pairs) && pairs < count
               ? 2 + 2 * pairs
               : count;
}

struct rewording {
    size_t dropped[DROPPED_MAX], dropped_count; /* Ascending. Each is an option with one value. */
    size_t expiry;                              /* 0: no word is the expiry of fields. */
    int64_t expiry_max;
};

/*
 * Redis sends two kinds of options that are errors from a client. It makes a trimming with `~` exact, but leaves its
 * LIMIT in. And it makes only the last of several expiries absolute, which is the one that counts.
 */
static struct rewording rewording_of(const struct base_bytes *words, size_t count)
{
    static const char *const of_fields[] = {"hpexpireat", "hgetex", "hsetex", NULL};
    static const char *const units[] = {"pxat", "exat", "px", "ex", NULL};
    static const char *const comparisons[] = {"ifeq", "ifne", "ifdeq", "ifdne", NULL};
    struct rewording rewording = {.dropped = {stream_options_of(words, count).limit}};
    size_t option = 0;
    rewording.dropped_count = rewording.dropped[0] != 0;
    for (size_t i = options_find(words, count); i + 1 < count && !base_word_is(words[i], "fields");
         i++) {
        if (is_among(words[i], units)) {
            if (option != 0 && rewording.dropped_count < DROPPED_MAX)
                rewording.dropped[rewording.dropped_count++] = option;
            option = i++;
        } else {
            i += is_among(words[i], comparisons);
        }
    }
    if (!is_among(words[0], of_fields))
        return rewording;
    rewording.expiry = base_word_is(words[0], "hpexpireat") ? 2 : option != 0 ? option + 1 : 0;
    rewording.expiry_max = (int64_t)COLLECTION_EXPIRY_MS_MAX /
                           (option != 0 && base_word_is(words[option], "exat") ? 1000 : 1);
    return rewording;
}

void admin_effect_write(const struct base_bytes *words, size_t count, struct base_builder *out)
{
    const struct rewording rewording = rewording_of(words, count);
    router_reply_array(out, count - 2 * rewording.dropped_count);
    router_reply_bulk(out, name_of(words[0]));
    for (size_t i = 1, dropped = 0; i < count; i++) {
        int64_t time;
        if (dropped < rewording.dropped_count && i == rewording.dropped[dropped]) {
            dropped++;
            i++;
        } else if (i == rewording.expiry && base_number_read(words[i], &time) &&
                   time > rewording.expiry_max) {
            /* The times of fields end sooner than in Valkey. The import of the snapshot moves them in the same way. */
            router_reply_bulk(out, ADMIN_NUMBER_WORD(rewording.expiry_max));
        } else {
            router_reply_bulk(out, words[i]);
        }
    }
}

void admin_effect_write_select(uint32_t database, struct base_builder *out)
{
    router_reply_array(out, 2);
    router_reply_bulk(out, base_bytes_text("SELECT"));
    router_reply_bulk(out, ADMIN_NUMBER_WORD(database));
}

bool admin_effect_is_known(struct base_bytes name)
{
    /* MIGRATE comes as a DEL. The other two have moved slots, which the follower notices by itself. */
    static const char *const moves[] = {"migrate", "trimslots", "cluster|flushslot", NULL};
    if (is_among(name, moves))
        return true;
    const struct router_command *command =
        router_command_find_full(&router_commands, name_of(name));
    return command != NULL && command->refusal == NULL;
}
