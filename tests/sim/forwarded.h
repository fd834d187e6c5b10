/*
 * tests/sim/forwarded -- shows the checkers a message that travels through a proxy as if it went directly.
 */
#ifndef TORC_TESTS_SIM_FORWARDED_H
#define TORC_TESTS_SIM_FORWARDED_H

#include "lib/wire/envelope.h"
#include "tests/sim/network.h"

/* Returns the message that the sender of `envelope` has made. That is the inner one of a FORWARD, unless the sender
 * is only the proxy. For an inner answer, `head` gets the origin as its receiver. `head` may be NULL. The result
 * borrows from `envelope`. */
struct wire_envelope forwarded_original(struct sim *sim, const struct wire_envelope *envelope,
                                        struct sim_head *head);

#endif /* TORC_TESTS_SIM_FORWARDED_H */
