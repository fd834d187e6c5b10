/*
 * router/transaction/code/catalog -- the scripts and functions that the cluster stores, and this router's copy
 * of them. docs/understand/scripts.md#stored-code gives the reasons. They are rows of code (lib/base/key.h) with these names:
 *
 *     {code}functions     all libraries (router/rdb/library.h)
 *     {code}generation    u64 generation. SCRIPT FLUSH raises it
 *     {code}loaded        the SHA-1s of the scripts without an expiry, the oldest first
 *     a SHA-1             u64 generation, the script. It is flushed if its generation is lower
 *
 * Numbers are little-endian, and a SHA-1 is 40 digits in lower case. These forms must never change.
 *
 * A call reads none of these rows. The router *checks* the first two, and its copy then serves the commands
 * that come within a lease from the sending of the check. A change holds back its reply for longer than a lease.
 */
#ifndef TORC_ROUTER_TRANSACTION_CODE_CATALOG_H
#define TORC_ROUTER_TRANSACTION_CODE_CATALOG_H

#include "router/transaction/state/batch.h"
#include "router/transaction/code/libraries.h"

#define ROUTER_ROW_GENERATION "{code}generation"
#define ROUTER_ROW_LOADED     "{code}loaded"

enum {
    ROUTER_GENERATION_SIZE = 8,
    ROUTER_CODE_KEY_SIZE = BASE_KEY_HEAD_SIZE + ROUTER_SCRIPT_SHA_SIZE
};

struct router_catalog *router_catalog_new(const struct base_allocator *allocator);
void router_catalog_free(struct router_catalog *catalog);

/* ---- Rows ---- */

/* Returns a row of code of the batch. If it has to be read first, batch->space.wanted is set. */
struct router_row *router_code_row(struct router_batch *batch, struct base_bytes name,
                                   enum router_depth depth);
/* NULL: the batch does not know the row's value. */
const struct router_row *router_code_row_if_known(const struct router_batch *batch,
                                                  const char *name);
/* The generation at the beginning of a row's value. An absent row has 0. */
uint64_t router_code_generation(struct base_bytes value);
void router_code_script_write(struct base_builder *out, uint64_t generation,
                              struct base_bytes text);
/* An operation that lets a script's row live for a week from now. */
struct wire_op router_code_expire(enum wire_condition condition);

/* ---- The copy ---- */

uint64_t router_catalog_generation(const struct router *router);
const struct router_libraries *router_catalog_libraries(const struct router *router);
/* Loads the libraries of a row that a batch has. Valid until the next call, and the caller may change them. */
struct router_libraries *router_catalog_draft(struct router *router, struct base_bytes row);

/* For a waiting transaction with code_needs. False: it must wait on. If it still has code_needs after
 * true, it must end with router_catalog_failure. */
bool router_catalog_admits(struct router *router, struct router_transaction *transaction);
struct router_outcome router_catalog_failure(const struct router *router);

/* ---- Scripts ---- */

/* An EVAL has brought this script. Stores it beside the batch, if that is due and the budget allows it. */
void router_catalog_store(struct router_batch *batch, struct router_script *script,
                          struct base_bytes text);
/* Keeps a script that is in use from expiring. */
void router_catalog_renew(struct router *router, struct router_script *script);
/* Notes that the script needs no renewal for a while. */
void router_catalog_note_renewed(const struct router *router, struct router_script *script);

/* ---- The turn ---- */

/* A command has found the row of functions as it wants it. That may be the work of a change which is still
 * held, so its reply waits until this router has known the row's version for as long. */
void router_catalog_await(struct router_batch *batch, const struct router_row *row);
/* The batch has committed. True: its replies have to wait, and it will be ready again. */
bool router_catalog_holds(struct router_batch *batch);
/* Makes held batches ready, and has the scheduler ask again for transactions that may go on. */
void router_catalog_release(struct router *router);
/* Sends a check if one is due. Returns when the next turn is due. */
uint64_t router_catalog_turn(struct router *router);

/* Asserts the invariants of the copy and of the scripts that are being stored. */
void router_catalog_check(const struct router *router);

#endif /* TORC_ROUTER_TRANSACTION_CODE_CATALOG_H */
