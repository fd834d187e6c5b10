/*
 * shard/machine/rows/pages -- the rows that hold the pages of collections (lib/collection/README.md).
 *
 * A page has a key of its own kind (lib/base/key.h), with the first token of its collection's vnode. So
 * transactions, moves and the expiry index treat it as any other key. But its row is in the key space `c`,
 * where no walk meets it. It is reached only through its head, whose lock guards it.
 *
 * Each page has exactly one owner: a head, or a *garbage row*. That is a page row with references to
 * subtrees which a command has cut off. It has an expiry, so the leader finds it in the expiry index, and
 * each REMOVE_EXPIRED that names it deletes some of its pages. A reference with the count 0 stands for its
 * page alone. The key of a page does not name that of its head, so a head may move within its vnode
 * (WIRE_OP_MOVES_PAGES).
 *
 * From feature level 14 on, that expiry lies beyond all times (SHARD_GARBAGE_MS). So garbage has a range of the
 * index to itself, where it is due at once, and keys that expire do not queue behind it.
 *
 * Only clients' operations and expiry make garbage. A commit and a move write rows as they are given.
 */
#ifndef TORC_SHARD_MACHINE_ROWS_PAGES_H
#define TORC_SHARD_MACHINE_ROWS_PAGES_H

#include "lib/collection/bundle.h"
#include "shard/machine/rows/rows_int.h"

/* Gets a page. Release *ret_held if it has a handle. TORC_NOT_FOUND, TORC_DAMAGED, TORC_IO. */
enum torc_status shard_page_get(struct shard_run *run, struct shard_pages pages, uint64_t number,
                                struct store_value *ret_held,
                                struct base_bytes *ret_page) TORC_MUST_CHECK;

/* The same before an entry is applied. False: the page is not in memory, or does not exist. */
bool shard_page_name(struct shard_needs *needs, struct shard_pages pages, uint64_t number,
                     struct store_value *ret_held, struct base_bytes *ret_page);

/* Writes and deletes the pages of a bundle, and stores its garbage. */
void shard_pages_write(struct shard_run *run, struct shard_pages pages,
                       const struct collection_bundle *bundle);

/* False: no key of the token's vnode has pages, so a write need not look at the row that it replaces. */
bool shard_pages_may_exist(const struct shard_run *run, uint64_t token);

/* The pages of a row that is about to be replaced or deleted. A write may move the row's bytes, so this
 * takes two steps: note the pages before it, and discard them after it, or only finish the note. */
struct shard_discard {
    struct shard_pages pages;
    struct base_builder references;
};

struct shard_discard shard_discard_note(const struct shard_run *run, uint64_t token,
                                        const struct shard_row *row);
void shard_discard_end(struct shard_run *run, struct shard_discard *discard, bool is_replaced);

/* Deletes some pages of a garbage row whose index row has this expiry. TORC_OK, TORC_DAMAGED. */
enum torc_status shard_garbage_free(struct shard_run *run, struct base_bytes key,
                                    uint64_t expiry_ms) TORC_MUST_CHECK;

/* Returns how many more pages or expired fields the entry may free, and how many more bytes it may read for that. */
struct shard_freed shard_freed_room(const struct shard_machine *machine,
                                    const struct shard_freed *freed);
/* Returns true if the entry has freed all that it may. */
bool shard_freed_is_spent(const struct shard_machine *machine, const struct shard_freed *freed);

/* Names the rows that shard_garbage_free will read. */
void shard_garbage_name(struct shard_needs *needs, struct base_bytes key);

#endif /* TORC_SHARD_MACHINE_ROWS_PAGES_H */
