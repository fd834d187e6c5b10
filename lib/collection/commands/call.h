/*
 * lib/collection/commands/call -- a ONE_KEY command as a router sends it to a shard, to be run or tried.
 */
#ifndef TORC_LIB_COLLECTION_COMMANDS_CALL_H
#define TORC_LIB_COLLECTION_COMMANDS_CALL_H

#include <stddef.h>
#include <stdint.h>

#include "lib/collection/commands/command.h"

struct collection_call {
    uint64_t id;             /* enum collection_command_id */
    struct base_bytes words; /* The words behind the key, as a list (words.h). */
    uint64_t seed;
    bool is_trial;
    size_t reply_size_max;
};

/* Appends the words behind the key. */
void collection_call_words_write(const struct base_bytes *args, size_t arg_count,
                                 struct base_builder *out);

/* Whether a command that SETS_EXPIRY may name a time after COLLECTION_EXPIRY_MS_MAX. Shards refuse such a time, so the
 * router runs the command. In hash_expiry.c. */
bool collection_call_has_far_expiry(enum collection_command_id id, const struct base_bytes *args,
                                    size_t arg_count);

/* Writes the words that a shard gets for a ONE_KEY command into the empty `out`, and returns the command that
 * it gets. That is a *stand-in* if the command has one: for a BOUNDED command it has the same effect and
 * reply, and for another it reads some of the same pages. Nodes of all versions know the stand-ins.
 * NO_COMMAND: the words are wrong, and `out` has the text of the error. */
enum collection_command_id collection_call_write(enum collection_command_id id,
                                                 const struct base_bytes *args, size_t arg_count,
                                                 struct base_builder *out);

/*
 * Runs the command on the value of its key. Look at the collection's `trouble` first.
 * TORC_CONDITION: the reply is an error, so drop the changes.
 * TORC_TOO_LARGE: the reply is incomplete.
 * TORC_MALFORMED: there is no such ONE_KEY command, or the words do not fit it.
 */
enum torc_status collection_call_run(const struct collection_call *call,
                                     struct collection *collection, struct base_builder *reply);

/* The value of a FETCH: u32 command or 0, u64 seed, a word with the numbers of pages as u64, then the
 * words of the command. An empty value asks for nothing. */
struct collection_fetch {
    struct base_bytes numbers;
    struct collection_call trial; /* The shard adds the pages that this command reads. */
};

void collection_fetch_write(const struct collection_fetch *fetch, struct base_builder *out);
bool collection_fetch_read(struct base_bytes value, struct collection_fetch *ret_fetch);

/* The answer to a FETCH has no garbage. For a timed head it has this in its place: u64 the time by which the shard
 * has judged the fields, and 8 zeros. A lock may hold that time behind the clock of the answer. */
enum { COLLECTION_FETCH_TIME_SIZE = COLLECTION_REFERENCE_SIZE };

#endif /* TORC_LIB_COLLECTION_COMMANDS_CALL_H */
