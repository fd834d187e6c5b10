/*
 * admin/data/backup/writer -- writes a stream of keys to a cluster. It gathers keys of one shard into a request,
 * keeps many requests under way, and repeats those without a sure answer.
 *
 * Functions that return false or NULL have printed what is wrong.
 */
#ifndef TORC_ADMIN_DATA_BACKUP_WRITER_H
#define TORC_ADMIN_DATA_BACKUP_WRITER_H

#include "admin/data/backup/archive.h"
#include "admin/client/view.h"
#include "lib/wire/op.h"

struct admin_writer;

/* Borrows the view. It writes only while the cluster has the loading mark. */
struct admin_writer *admin_writer_new(const struct admin_view *view);
void admin_writer_free(struct admin_writer *writer);
/* Is an admin_record_taker, with the writer as its context. No key may come twice, except in parts. */
bool admin_writer_put(void *context, const struct admin_record *record);
/* Waits until every key is acknowledged. */
bool admin_writer_flush(struct admin_writer *writer);
/* Does the same, and counts the keys of the cluster. */
bool admin_writer_count(struct admin_writer *writer, uint64_t *ret_count);

/* Makes a STORE of a part ready for the shard that owns its key. A shard converts the expiry of a key to its
 * clock, but not those of fields. The value may be in `scratch` afterwards. */
void admin_writer_convert_fields(const struct admin_view *view, struct wire_op *store,
                                 struct base_builder *scratch);

#endif /* TORC_ADMIN_DATA_BACKUP_WRITER_H */
