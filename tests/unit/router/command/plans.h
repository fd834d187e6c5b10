/*
 * tests/unit/router/command/plans -- compares the operations and replies of commands on keys, as
 * text.
 */
#ifndef TORC_TESTS_UNIT_ROUTER_COMMAND_PLANS_H
#define TORC_TESTS_UNIT_ROUTER_COMMAND_PLANS_H

#include <stddef.h>

#include "lib/base/bytes.h"
#include "router/command/key/plan.h"
#include "lib/wire/op.h"

enum { PLANS_WORDS_MAX = 32, PLANS_CLOCK_MS = 100000 };

/* Splits a text at single spaces. Returns the number of words. */
size_t plans_split(const char *text, struct base_bytes *words);
/* The row of a command, and the function that plans it. */
const struct router_command *plans_command(const struct base_bytes *words, size_t count,
                                           router_plan_function **ret_function);
/*
 * Fails unless the command becomes these operations, such as "PUT a=v if=absent; PUT b=w", or gets
 * this error. Keys have at most 8 bytes, and values 16. The parts of an operation:
 *
 *     NAME key=value if=CONDITION expiry=EXPIRY a=N b=N flags=NAMES
 *
 * EXPIRY is keep, +MS from now, or @MS in Unix time.
 */
void plans_expect(const char *words, const char *text);
/* Fails unless this is the reply in RESP2 when nodes answer `result` for each key. The node's clock is at
 * PLANS_CLOCK_MS. */
void plans_expect_reply(const char *words, struct wire_result result, const char *text);

#endif /* TORC_TESTS_UNIT_ROUTER_COMMAND_PLANS_H */
