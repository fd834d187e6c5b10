/*
 * lib/collection/bundle -- a head and some pages in one string of bytes: the answer to a FETCH, the changes
 * of a command, and the value of a STORE.
 *
 *     u32 size, the head; u32 size, the garbage; then for each page u64 number, u32 size, the page
 *
 * A page without bytes is deleted. The garbage is a list of references (page.h) to subtrees that were
 * cut off without being read.
 */
#ifndef TORC_LIB_COLLECTION_BUNDLE_H
#define TORC_LIB_COLLECTION_BUNDLE_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/builder.h"

enum { COLLECTION_BUNDLE_PAGE_HEAD_SIZE = 12 };

/* All parts are borrowed. */
struct collection_bundle {
    struct base_bytes head, garbage, pages;
};

void collection_bundle_begin(struct base_builder *out, struct base_bytes head,
                             struct base_bytes garbage);
void collection_bundle_add(struct base_builder *out, uint64_t number, struct base_bytes page);

/* Checks all sizes and numbers, and the fixed fields of the head. Does not look into pages. */
bool collection_bundle_read(struct base_bytes bytes, struct collection_bundle *ret_bundle);

/* The same without checks, for a bundle that this process has just written. */
struct collection_bundle collection_bundle_reread(struct base_bytes bytes);

/* Walks over the pages of a bundle that was read, from *cursor = 0 on. False: the end. */
bool collection_bundle_next(const struct collection_bundle *bundle, size_t *cursor,
                            uint64_t *ret_number, struct base_bytes *ret_page);

#endif /* TORC_LIB_COLLECTION_BUNDLE_H */
