/*
 * admin/client/hot -- asks every node for its busiest keys and shards, and merges the answers. The
 * result is most of `torc-admin hot --json`. docs/run/troubleshooting.md#hot-keys-and-shards says how nodes count.
 */
#ifndef TORC_ADMIN_CLIENT_HOT_H
#define TORC_ADMIN_CLIENT_HOT_H

#include <jansson.h>
#include <stddef.h>

#include "admin/client/status.h"
#include "lib/wire/usage.pb-c.h"

/* All rates are integers, and estimates. Both lists have the highest rate first. */
#define ADMIN_HOT_FIELDS_HELP                                                                      \
    "  operations_per_second  of the whole cluster\n"                                              \
    "  key_count              all keys that stand out, also those past the limit\n"                \
    "  shard_count            all shards with operations, also those past the limit\n"             \
    "  keys[], shards[]       the busiest first:\n"                                                \
    "    operations_per_second, reads_per_second, writes_per_second\n"                             \
    "    shard\n"                                                                                  \
    "    leader               the node that leads the shard now, or null\n"                        \
    "  only in keys[]:\n"                                                                          \
    "    key                  the name; \\xNN for \\, \" and all bytes outside printable ASCII\n"  \
    "    cut                  true: the name is longer than the 128 bytes in `key`\n"              \
    "    size                 of the whole name, in bytes\n"                                       \
    "    database, vnode\n"                                                                        \
    "    error_per_second     the most operations that the nodes' counters may have dropped\n"     \
    "  missing[]              node, address, why: its operations are not in the result\n"

/*
 * Asks the nodes that have answered in `status` (from admin_status_discover), all at once. Waits at
 * most ADMIN_STATUS_TIMEOUT_MS for an answer, prints nothing and cannot fail: a node without an
 * answer is in `missing`, whose `why` follows the words "node N". Lists at most `limit` keys and
 * `limit` shards. The caller releases the result, which has the fields above.
 */
json_t *admin_hot_gather(const struct admin_status *status, size_t limit);

/* Adds up the samples of the nodes. Several nodes may have counted one key: its shard's leader, an earlier leader, and
 * the coordinators of transactions. Returns the fields above but `missing`. The answers may have any numbers. */
json_t *admin_hot_merge(const struct admin_status *status, const Torc__Wire__Hot *const *answers,
                        size_t answer_count, size_t limit);

/* Asks the node for the vnode's busiest key, which is valid until the next question. Empty: no key stands out. */
struct base_bytes admin_hot_key(struct admin_caller *caller, const char *address, uint32_t vnode);

#endif /* TORC_ADMIN_CLIENT_HOT_H */
