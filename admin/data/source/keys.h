/*
 * admin/data/source/keys -- lists the keys of one database of a server.
 */
#ifndef TORC_ADMIN_DATA_SOURCE_KEYS_H
#define TORC_ADMIN_DATA_SOURCE_KEYS_H

#include "admin/data/source/link.h"

/* May use the link, but must leave its database selected. Any other status than TORC_OK ends the walk. */
typedef enum torc_status admin_source_key_taker(void *context, struct base_bytes name);

/* Walks over the selected database with SCAN, so a key may come twice while the server shrinks its table. Returns
 * the status of `take`, or that of the link, which then has the error. */
enum torc_status admin_source_keys_walk(struct admin_source_link *link,
                                        admin_source_key_taker *take,
                                        void *context) TORC_MUST_CHECK;

/* Selects a database unless *selected is that one, since some users may not select. A new link is in database 0. */
enum torc_status admin_source_select(struct admin_source_link *link, uint32_t database,
                                     uint32_t *selected) TORC_MUST_CHECK;

#endif /* TORC_ADMIN_DATA_SOURCE_KEYS_H */
