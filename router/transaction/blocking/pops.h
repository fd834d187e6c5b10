/*
 * router/transaction/blocking/pops -- a blocking pop from a list or a sorted set, as operations that a shard runs.
 *
 * Such a try takes one round trip and meets no conflict. It covers the usual case only. For all others, such as a key of
 * another type, it changes nothing, and the router then runs the command itself.
 */
#ifndef TORC_ROUTER_TRANSACTION_BLOCKING_POPS_H
#define TORC_ROUTER_TRANSACTION_BLOCKING_POPS_H

#include "lib/collection/commands/command.h"
#include "router/transaction/state/transaction.h"

enum router_popped_kind { ROUTER_POPPED_ELEMENT, ROUTER_POPPED_NOTHING, ROUTER_POP_NEEDS_ROUTER };

/* Returns the keys for which a pop waits, and fills in `wait`. None: the command reads streams, or has an error or a
 * key that only its run on the router can handle. */
struct router_key_words router_pop_read(struct router *router,
                                        const struct router_statement *statement,
                                        struct collection_wait *wait);

/* Whether a shard can run the transaction's pop now. */
bool router_pop_fits_shard(struct router *router, const struct router_transaction *transaction);

/* Appends the operations that pop from a key, and returns their number. */
size_t router_pop_append(struct router *router, const struct router_statement *statement,
                         struct base_bytes key, struct base_builder *ops);

/* Takes the result of the first such operation. Appends the command's reply if it has an element. */
enum router_popped_kind router_pop_reply(const struct router *router,
                                         const struct router_statement *statement,
                                         struct base_bytes name, const struct wire_result *result,
                                         struct base_builder *out);

#endif /* TORC_ROUTER_TRANSACTION_BLOCKING_POPS_H */
