/*
 * tests/cluster/lib/known_later -- how Redis 8 and Valkey 9 have changed the replies of Redis 7.0's commands. torc keeps
 * these old replies, since programs rely on them. docs/use/clients.md#versions-of-redis-and-valkey has the same list for users.
 */
#ifndef TORC_TESTS_CLUSTER_LIB_KNOWN_LATER_H
#define TORC_TESTS_CLUSTER_LIB_KNOWN_LATER_H

#include "lib/base/builder.h"
#include "tests/cluster/lib/known.h"

extern const struct known_part known_later;

/* Returns a reply of torc or of the server in a spelling that both have in common. `out` holds the result. Replies
 * beside Redis 7.0 stay as they are, apart from the long integers of ZSCAN. */
struct base_bytes known_later_spelled(const struct grammar_command *command,
                                      struct base_bytes reply, struct base_builder *out);

/* Whether the server reads the command's words otherwise than Redis 7.0 does, or may hang, so that the command is not worth sending.
 * `is_in_script`: a script calls it in RESP3. */
bool known_later_differs(const struct grammar_command *command, bool is_in_script);

#endif /* TORC_TESTS_CLUSTER_LIB_KNOWN_LATER_H */
