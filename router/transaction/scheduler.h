/*
 * router/transaction/scheduler -- decides which transactions begin, and which of them together.
 *
 * Transactions on a common key would only make each other run again, or wait for locks. So each one
 * claims its keys, and waits while an earlier one has claimed any of them. All that have waited for the
 * same keys then begin as one batch. The more clients want a key, the more each commit carries.
 *
 * Each transaction also claims its connection, which keeps the order of a pipeline. Claims on keys are
 * not needed for correctness, so they lapse when a batch is stuck. Those on patterns stay.
 */
#ifndef TORC_ROUTER_TRANSACTION_SCHEDULER_H
#define TORC_ROUTER_TRANSACTION_SCHEDULER_H

#include "router/command/command_int.h"

struct router_transactions *router_transactions_new(const struct base_allocator *allocator);
void router_transactions_free(const struct base_allocator *allocator,
                              struct router_transactions *all);

/* Begins a transaction of connection->queued and connection->watches. */
void router_transaction_of_exec(struct router *router, struct router_connection *connection,
                                const struct router_command *command);
/* Begins a transaction of one command, which has been admitted. */
router_begin_function router_transaction_of_command;
/* The same for a single operation or a LOCAL command that must keep its place in a pipeline. */
router_begin_function router_transaction_of_pipeline;
/* The same for a blocking command that must not wait, since later commands share its batch. */
router_begin_function router_transaction_without_wait;
/* Whether the connection's blocking command will probably find an element, which no other client waits for. */
bool router_transactions_expect_element(struct router *router,
                                        const struct router_connection *connection,
                                        const struct router_command *command);

/* Whether a batch may be reading the key, here or at its home. A plain write of a collection should then go as a transaction. */
bool router_transactions_use(struct router *router, uint8_t database, struct base_bytes name);

/* Whether the command must go as a transaction, because it may have keyspace notifications. */
bool router_transactions_notify(const struct router *router, const struct router_command *command);

/* For the courier's sink. */
void router_transactions_wake(void *router, uint64_t token, uint64_t waited_ms);

/* Returns the name of the reason with this index (retry.c), and how often it has made a batch run again. NULL:
 * there is no such reason. */
const char *router_transactions_retries(const struct router *router, size_t index,
                                        uint64_t *ret_count);

/* For the dispatcher's `look`. */
void router_transactions_look(struct router *router, struct router_connection *connection);
/* For the dispatcher's `take`. */
void router_transactions_take(struct router *router, const struct router_remote *message);
/* Whether the router holds no receipt, and has no step of one to begin. */
bool router_transactions_are_drained(const struct router *router);

/* Goes on with the transactions that have their answers, and with long scripts. Once in a turn. */
void router_transactions_resume(struct router *router);
/* Begins the transactions that need not wait any more. Returns when the next turn is due. */
uint64_t router_transactions_start(struct router *router);

/* Whether so many connections write to several shards that their plain writes go in rounds. */
bool router_transactions_form_rounds(const struct router *router);
/* Whether that holds, and the connection has begun a pipeline that is still short and waits for its round. */
bool router_transactions_gather(const struct router *router,
                                const struct router_connection *connection);

#endif /* TORC_ROUTER_TRANSACTION_SCHEDULER_H */
