/*
 * router/transaction/state/statements -- commands that are kept to run later. A connection's input does
 * not outlive the turn, so their words are copied into a buffer, one command after the other.
 */
#ifndef TORC_ROUTER_TRANSACTION_STATE_STATEMENTS_H
#define TORC_ROUTER_TRANSACTION_STATE_STATEMENTS_H

#include <stddef.h>
#include <stdint.h>

#include "router/command/command.h"

struct router_statement {
    const struct router_command *command;
    const struct base_bytes *args;
    size_t arg_count;
    uint8_t database;
    uint8_t protocol; /* For the caller: the version of RESP that its reply has. */
    size_t reply_end; /* For the caller: where its reply ends among those of the list. */
};

/* All zero: empty. */
struct router_statements {
    struct base_builder bytes;
    struct router_statement *list;
    size_t count;
    size_t list_size; /* Bytes of `list` and of all `args`. */
};

void router_statement_append(const struct router_command_table *table, struct base_builder *bytes,
                             const struct router_statement *statement);
/* Makes a list of what was appended to `bytes`, and takes its memory. `bytes` is empty afterwards. */
struct router_statements router_statements_take(const struct router_command_table *table,
                                                struct base_builder *bytes);
void router_statements_fini(struct router_statements *statements);
/* Reads the next appended statement, with at most `words_max` of its words. `*cursor` is 0 at first. */
bool router_statement_peek(const struct router_command_table *table,
                           const struct base_builder *bytes, size_t *cursor,
                           struct base_bytes *words, size_t words_max,
                           struct router_statement *ret_statement);

#endif /* TORC_ROUTER_TRANSACTION_STATE_STATEMENTS_H */
