/*
 * router/transaction/state/receipt -- what a router knows of one receipt of a blocking pop (docs/understand/pops.md#receipts).
 */
#ifndef TORC_ROUTER_TRANSACTION_STATE_RECEIPT_H
#define TORC_ROUTER_TRANSACTION_STATE_RECEIPT_H

#include "router/connection/connection.h"
#include "router/transaction/state/receipt_rows.h"

enum router_receipt_step {
    ROUTER_RECEIPT_STORE,   /* With the pop. */
    ROUTER_RECEIPT_DROP,    /* The client has the elements. */
    ROUTER_RECEIPT_RENEW,   /* The reply is still being written, so the receipt gets a new stamp. */
    ROUTER_RECEIPT_RETURN,  /* The client has not got the elements, so they go back. */
    ROUTER_RECEIPT_RECOVER, /* The same for an overdue receipt, unless its stamp has changed. */
};

/* A transaction owns it while a step is under way, and keeper.c in between. */
struct router_receipt {
    enum router_receipt_step step;
    unsigned index;
    struct router_receipt_entry entry;

    /* The results of the last run. */
    bool is_stored;
    uint64_t content_hash;
    size_t returned_count; /* Elements. */
    bool is_discarded;     /* Its key has another type now. */

    /* For a run. STORE: the reply of the pop. RETURN and RECOVER: the content. */
    struct base_builder bytes;
    struct router_undo undo;

    /* For keeper.c. */
    struct router_connection *connection;
    struct router_link in_connection, in_keeper;
    uint64_t due_us;
    uint64_t heard_us;    /* connection->heard_us when the pop ended. */
    uint64_t write_count; /* The reply is written when connection->write_count has reached this. */
    bool is_pipelined;    /* The client has sent further commands before the reply was written. */
    bool is_repeat;       /* The elements have gone back after a reset before. */
};

struct router_receipt *router_receipt_new(const struct base_allocator *allocator,
                                          enum router_receipt_step step, unsigned index,
                                          struct router_receipt_entry entry);
/* NULL is a no-op. */
void router_receipt_free(const struct base_allocator *allocator, struct router_receipt *receipt);

#endif /* TORC_ROUTER_TRANSACTION_STATE_RECEIPT_H */
