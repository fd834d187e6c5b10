/*
 * router/command/computed/bitop -- BITOP combines the bits of several values. Each is combined
 * with the result at once, so the router never holds more than three values.
 */
#ifndef TORC_ROUTER_COMMAND_COMPUTED_BITOP_H
#define TORC_ROUTER_COMMAND_COMPUTED_BITOP_H

#include <stddef.h>

#include "lib/base/bytes.h"
#include "lib/base/builder.h"

enum router_bitop {
    ROUTER_BITOP_AND = 1,
    ROUTER_BITOP_OR,
    ROUTER_BITOP_XOR,
    ROUTER_BITOP_NOT,
    ROUTER_BITOP_DIFF,  /* The bits of the first source that no other has. */
    ROUTER_BITOP_DIFF1, /* The bits of the other sources that the first lacks. */
    ROUTER_BITOP_ANDOR, /* The bits of the first source that some other has. */
    ROUTER_BITOP_ONE,   /* The bits that exactly one source has. */
};

/* Whether the words are right. Else Redis's error was appended to `error`. */
bool router_bitop_check(const struct base_bytes *args, size_t arg_count,
                        struct base_builder *error);
/* The operation in the words, which must be right. */
enum router_bitop router_bitop_of(const struct base_bytes *args);
/* Combines one more value with the result. Both count as if zeros followed, and the result may lack its last zeros, so
 * that a short value costs only its own size. For DIFF, DIFF1 and ANDOR the value is the first source, and the result is the OR of the others. Not for ONE. */
void router_bitop_combine(enum router_bitop bitop, bool is_first, struct base_bytes value,
                          struct base_builder *result);

#endif /* TORC_ROUTER_COMMAND_COMPUTED_BITOP_H */
