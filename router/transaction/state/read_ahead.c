#include "router/transaction/state/read_ahead.h"

#include "base/hash.h"
#include "base/key.h"
#include "base/number.h"
#include "router/transaction/state/batch.h"

enum {
    KEPT_US = 10000000,
    KEYS_MAX = 32, /* Only so many declared keys are compared. */
    DIGITS_MAX = 18,
    VALUE_SIZE_MAX = 32 << 10,
    PAUSE_US = 60000000,
};

static bool is_digit(uint8_t byte)
{
    return byte >= '0' && byte <= '9';
}

/* The SHA-1 or the text names the script. Each call may bring a long text, so only its end is hashed. */
static uint64_t script_hash(const struct router_statement *statement)
{
    enum { HASHED_MAX = 256 };
    struct base_bytes word = statement->args[1];
    size_t size = word.size < HASHED_MAX ? word.size : HASHED_MAX;
    return base_hash_seeded(base_bytes_of(word.data + word.size - size, size), word.size);
}

static struct router_suffixes *suffixes_of(const struct router_batch *batch,
                                           const struct router_statement *statement)
{
    uint64_t hash = script_hash(statement), now_us = batch->router->now_us;
    struct router_suffixes *known =
        &router_transactions_of(batch->router)->suffixes[hash % ROUTER_SUFFIXED_SCRIPTS];
    if (known->script_hash != hash || known->until_us <= now_us)
        *known = (struct router_suffixes){.script_hash = hash, .until_us = now_us + KEPT_US};
    return known;
}

static void row_want(struct router_batch *batch, struct router_suffixes *known, uint8_t database,
                     const struct base_builder *name, enum router_depth depth)
{
    size_t count = batch->space.count;
    struct router_row *row = router_batch_row(batch, database, base_builder_bytes(name), depth);
    if (batch->space.count > count)
        row->predicted_for = known;
}

/* Values that no script uses must not fill the workspaces, or their transactions would time out. */
void router_read_ahead_filled(const struct router_batch *batch, const struct router_row *row,
                              size_t size)
{
    if (row->predicted_for == NULL || size <= VALUE_SIZE_MAX)
        return;
    row->predicted_for->is_paused = true;
    row->predicted_for->until_us = batch->router->now_us + PAUSE_US;
}

/* ---- Suffixes ---- */

static void suffix_add(struct router_suffixes *known, size_t key_index, struct base_bytes suffix,
                       enum router_depth depth)
{
    struct router_suffix *at = known->list;
    while (at < known->list + known->count &&
           (at->key_index != key_index ||
            !base_bytes_equal(base_bytes_of(at->bytes, at->size), suffix)))
        at++;
    if (at == known->list + ROUTER_SUFFIXES_MAX)
        return;
    known->count += at == known->list + known->count;
    *at = (struct router_suffix){
        .key_index = (uint32_t)key_index, .depth = (uint8_t)depth, .size = (uint8_t)suffix.size};
    memcpy(at->bytes, suffix.data, suffix.size);
}

/* A suffix with a digit is usually the number of a job, which the next script does not need. */
static bool may_recur(struct base_bytes suffix)
{
    for (size_t i = 0; i < suffix.size; i++) {
        if (is_digit(suffix.data[i]))
            return false;
    }
    return true;
}

static void suffixes_learn(struct router_batch *batch, const struct router_row *row)
{
    const struct router_statement *statement = &batch->current->statements.list[batch->statement];
    struct base_bytes name = base_key_read(row->key).name;
    struct router_key_words keys =
        router_command_keys(statement->command, statement->args, statement->arg_count);
    for (size_t i = 0; i < keys.count && i < KEYS_MAX; i++) {
        struct base_bytes key = statement->args[keys.first + i];
        if (name.size <= key.size || name.size - key.size > ROUTER_SUFFIX_SIZE_MAX ||
            !base_bytes_equal(base_bytes_of(name.data, key.size), key))
            continue;
        struct base_bytes suffix = base_bytes_of(name.data + key.size, name.size - key.size);
        if (may_recur(suffix))
            suffix_add(suffixes_of(batch, statement), i, suffix, row->wanted);
    }
}

void router_read_ahead_begin(struct router_batch *batch, const struct router_statement *statement)
{
    if (batch->count < ROUTER_CROWDED_COUNT)
        return;
    struct router_suffixes *known = suffixes_of(batch, statement);
    if (known->is_paused)
        return;
    struct router_key_words keys =
        router_command_keys(statement->command, statement->args, statement->arg_count);
    struct base_builder name = base_builder_empty(batch->router->allocator);
    for (const struct router_suffix *at = known->list; at < known->list + known->count; at++) {
        if (at->key_index >= keys.count)
            continue;
        name.size = 0;
        base_builder_append(&name, statement->args[keys.first + at->key_index]);
        base_builder_append(&name, base_bytes_of(at->bytes, at->size));
        row_want(batch, known, statement->database, &name, at->depth);
    }
    base_builder_fini(&name);
}

/* ---- Numbers ---- */

struct numbered {
    uint8_t database;
    struct base_bytes prefix;
    int64_t number;
};

/* False: the key's name does not end in a number, or that number has leading zeros. */
static bool numbered_read(struct base_bytes key, struct numbered *ret_numbered)
{
    struct base_key parts = base_key_read(key);
    struct base_bytes name = parts.name;
    size_t at = name.size;
    while (at > 0 && name.size - at < DIGITS_MAX && is_digit(name.data[at - 1]))
        at--;
    *ret_numbered =
        (struct numbered){.database = parts.database, .prefix = base_bytes_of(name.data, at)};
    return at < name.size &&
           base_number_read(base_bytes_of(name.data + at, name.size - at), &ret_numbered->number);
}

/* Wants a further number for each later transaction, if the row follows the one of the last stop. */
static bool numbers_want(struct router_batch *batch, const struct router_row *row)
{
    struct numbered last, now;
    struct router_suffixes *known =
        suffixes_of(batch, &batch->current->statements.list[batch->statement]);
    if (known->is_paused || batch->stopped_at == NULL ||
        !numbered_read(batch->stopped_at->key, &last) || !numbered_read(row->key, &now) ||
        now.number != last.number + 1 || !base_bytes_equal(now.prefix, last.prefix))
        return false;
    struct base_builder name = base_builder_empty(batch->router->allocator);
    for (const struct router_transaction *at = batch->current->next_in_batch; at != NULL;
         at = at->next_in_batch) {
        name.size = 0;
        base_builder_append(&name, now.prefix);
        base_builder_format(&name, "%lld", (long long)++now.number);
        row_want(batch, known, now.database, &name, row->wanted);
    }
    base_builder_fini(&name);
    return true;
}

bool router_read_ahead_at_stop(struct router_batch *batch)
{
    const struct router_row *row = batch->space.wanted;
    if (row == NULL || row->wanted == ROUTER_DEPTH_PAGES || batch->count < ROUTER_CROWDED_COUNT)
        return false;
    suffixes_learn(batch, row);
    /* A script that counts by itself would otherwise stop at each number, instead of guessing. */
    bool reads_ahead =
        batch->guess_count == 0 && batch->stopped_in != batch->current && numbers_want(batch, row);
    batch->stopped_at = row;
    batch->stopped_in = batch->current;
    return reads_ahead;
}
