/*
 * router/transaction/state/read_ahead -- reads the undeclared keys that the scripts of a crowded batch will probably use.
 *
 * To find such keys by guesses takes each batch a whole run (scout.c). The scripts of queues follow two patterns,
 * which need no such run:
 *
 *   - A script declares the key of a job, and reads `KEYS[12] .. ":lock"`. The router remembers such suffixes.
 *   - One script after the other reads the key of the next job, which ends in the next number.
 *
 * A wrong prediction costs a read. It changes no result, because the commit checks only the keys that a command
 * has used. A prediction that brings a large value ends the predictions for its script for a minute.
 */
#ifndef TORC_ROUTER_TRANSACTION_STATE_READ_AHEAD_H
#define TORC_ROUTER_TRANSACTION_STATE_READ_AHEAD_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { ROUTER_SUFFIXED_SCRIPTS = 64, ROUTER_SUFFIXES_MAX = 8, ROUTER_SUFFIX_SIZE_MAX = 24 };

struct router_batch;
struct router_row;
struct router_statement;

/* The suffixes of one script. All zero: none. */
struct router_suffixes {
    uint64_t script_hash;
    /* The router forgets the entry at this time, since the script may need other suffixes by then. */
    uint64_t until_us;
    bool is_paused; /* The router reads nothing ahead for the script before until_us. */
    uint32_t count;
    struct router_suffix {
        uint32_t key_index;
        uint8_t depth; /* An enum router_depth. */
        uint8_t size;
        uint8_t bytes[ROUTER_SUFFIX_SIZE_MAX];
    } list[ROUTER_SUFFIXES_MAX];
};

/* Wants the keys that a statement of a script will probably make. */
void router_read_ahead_begin(struct router_batch *batch, const struct router_statement *statement);
/* Call it when a script stops for the wanted rows. True: the keys of the next scripts are wanted too now. */
bool router_read_ahead_at_stop(struct router_batch *batch);
/* Call it for each answer to a read, with the size of the answer. A large one pauses the predictions. */
void router_read_ahead_filled(const struct router_batch *batch, const struct router_row *row,
                              size_t size);

#endif /* TORC_ROUTER_TRANSACTION_STATE_READ_AHEAD_H */
