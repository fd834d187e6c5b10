/*
 * lib/collection/commands/commands_int -- declares the functions that commands.def names, and what they are
 * made of. A command checks its words and the types of its keys in the order of Redis, since that order
 * decides which of several errors a client gets.
 */
#ifndef TORC_LIB_COLLECTION_COMMANDS_COMMANDS_INT_H
#define TORC_LIB_COLLECTION_COMMANDS_COMMANDS_INT_H

#include <stdint.h>

#include "lib/base/number.h"
#include "lib/base/word.h"
#include "lib/collection/commands/command.h"
#include "lib/collection/fields.h"
#include "lib/collection/reply.h"
#include "lib/collection/words.h"

#define CALL(name, number, function, arity, effect, traits)                                        \
    void function(struct collection_run *run);
#include "lib/collection/commands/commands.def"
#undef CALL

#define COLLECTION_SYNTAX_ERROR "ERR syntax error"
#define COLLECTION_NO_INTEGER   "ERR value is not an integer or out of range"
#define COLLECTION_NO_FLOAT     "ERR value is not a valid float"
#define COLLECTION_NOT_POSITIVE "ERR value is out of range, must be positive"

/* Counts work (pace.h), and may pause. False: the command is stopped, or its reply is too large. */
static inline bool collection_goes_on(struct collection_run *run, uint64_t work)
{
    if (!collection_pace_spend(run->pace, work))
        run->is_too_large = true;
    return !run->is_too_large;
}

/* ---- replies.c. After an error, nothing more is added to the reply. ---- */

/* These two replace the reply, and return false. */
bool collection_fail(struct collection_run *run, const char *text);
bool collection_fail_arity(struct collection_run *run, const char *name);

/* The same for a text with up to two words, which stand for the first and the second `%`. */
bool collection_fail_with(struct collection_run *run, const char *text, struct base_bytes first,
                          struct base_bytes second);

void collection_reply(struct collection_run *run, enum collection_part_kind kind);
void collection_reply_ok(struct collection_run *run);
void collection_reply_integer(struct collection_run *run, int64_t number);
void collection_reply_count(struct collection_run *run, uint64_t count); /* As an integer. */
void collection_reply_score(struct collection_run *run, double score);
void collection_reply_bulk(struct collection_run *run, struct base_bytes bytes);
void collection_reply_text(struct collection_run *run, const char *text);
void collection_reply_part(struct collection_run *run, struct collection_part part);

/* Begins an array or the like. Returns its place, for collection_reply_recount. */
size_t collection_reply_list(struct collection_run *run, enum collection_part_kind kind,
                             uint64_t count);
void collection_reply_recount(struct collection_run *run, size_t place, uint64_t count);

/* These flags choose the parts of each element in a reply. */
enum collection_shown {
    COLLECTION_NAMES = 1,
    COLLECTION_VALUES = 2,
    COLLECTION_SCORES = 4,
    COLLECTION_PAIRED = 8,  /* The list is PAIRS. */
    COLLECTION_NESTED = 16, /* Each element is an array. */
};

void collection_reply_element(struct collection_run *run, struct collection_element element,
                              unsigned shown);

/* Ranks. */
struct collection_range {
    uint64_t first, count;
    bool is_reverse; /* The reply begins with the last one. */
};

static inline uint64_t collection_range_rank(struct collection_range range, uint64_t i)
{
    return range.first + (range.is_reverse ? range.count - 1 - i : i);
}

/* Begins the list for so many elements: PAIRS or an ARRAY. */
void collection_reply_elements(struct collection_run *run, uint64_t count, unsigned shown);

/* Replies the elements of a range, without the beginning of their list. */
void collection_reply_range(struct collection_run *run, struct collection *collection,
                            struct collection_range range, unsigned shown);

/* Replies all fields of a timed hash that have not expired, without the beginning of their list. */
void collection_reply_live(struct collection_run *run, struct collection *hash, unsigned shown);

/* ---- arguments.c. False or NULL: the run has failed. ---- */

bool collection_word_is(const struct collection_run *run, size_t word, const char *text);
bool collection_integer(struct collection_run *run, size_t word, int64_t *ret_number);

/* Reads an integer that is at least `least`. `error` is for all that can be wrong. */
bool collection_at_least(struct collection_run *run, size_t word, int64_t least, const char *error,
                         int64_t *ret_number);

/* Reads an integer that can be negated. */
bool collection_signed(struct collection_run *run, size_t word, int64_t *ret_number);

/* Opens the key that a word names. It has this type, or does not exist. */
struct collection *collection_key(struct collection_run *run, size_t word, enum base_type type);

/* The same, but starts the collection if the key does not exist. */
struct collection *collection_key_to_fill(struct collection_run *run, size_t word,
                                          enum base_type type);
bool collection_fail_type(struct collection_run *run);

static inline bool collection_exists(const struct collection *collection)
{
    return collection->head.type != BASE_TYPE_NONE;
}

/* Clips positions as LRANGE does. Negative ones count from the end. */
struct collection_range collection_range_of(int64_t first, int64_t last, uint64_t count);

/* Begins a collection that belongs to no key. Finish it, or give it to collection_store. */
void collection_result_init(const struct collection_run *run, const struct collection *like,
                            enum base_type type, struct collection *result);

/* Gives the result to the key that a word names, and replies its size. */
void collection_store(struct collection_run *run, size_t word, struct collection *result);

/* ---- pops.c: commands that take from the first of several keys that has elements ---- */

struct collection_pop {
    enum base_type type;
    size_t first_key, key_count;
    bool is_from_end;
    int64_t count;
    bool is_multiple; /* LMPOP or ZMPOP. */
    bool blocks;
};

/* Reads a timeout in seconds. */
bool collection_timeout(struct collection_run *run, size_t word);

/* Says that the command would wait now, and replies as after a timeout. */
void collection_block(struct collection_run *run);

/* Opens a key for which a command may wait. NULL, without a failure: the key has got another type
 * meanwhile, and the command goes on waiting. */
struct collection *collection_awaited_key(struct collection_run *run, size_t word,
                                          enum base_type type);

/* Replies up to `count` elements from one end, without the beginning of their list, and removes them. */
void collection_pop_range(struct collection_run *run, struct collection *collection,
                          bool is_from_end, uint64_t count, unsigned shown);

/* ---- samples.c ---- */

/* Replies `count` different elements that are drawn at random, which must be fewer than all. Then removes
 * them, if asked to. */
void collection_reply_sample(struct collection_run *run, struct collection *collection,
                             uint64_t count, unsigned shown, bool removes);

#endif /* TORC_LIB_COLLECTION_COMMANDS_COMMANDS_INT_H */
