/*
 * tests/sim/owned_model -- what each operation does to a key, written again from what Redis says of
 * its commands. It shares no code with shard/machine, so a mistake there shows as a different
 * answer.
 */
#ifndef TORC_TESTS_SIM_OWNED_MODEL_H
#define TORC_TESTS_SIM_OWNED_MODEL_H

#include "tests/sim/keys.h"
#include "lib/wire/op.h"

/* Texts consist of these letters. No number contains one of them. */
#define OWNED_LETTERS "klmopqrst"
enum { OWNED_DECIMAL_SIZE_MAX = 24 };

/* The answer that an operation must get. */
struct owned_answer {
    enum wire_result_kind kind;
    enum wire_error error;
    bool wrote;
    int64_t number;
    uint8_t bytes[SIM_OWNED_SIZE_MAX];
    size_t size;
};

/* Executes an operation at a time of the group, and returns its answer. `size_max`: the limit on
 * values. */
void owned_apply(struct sim_owned *owned, const struct wire_op *op, uint64_t now_ms,
                 size_t size_max, struct owned_answer *ret_answer);
/* Removes the value if it has expired at this time of the group. */
void owned_expire(struct sim_owned *owned, uint64_t now_ms);
bool owned_condition_holds(const struct sim_owned *owned, const struct wire_op *op);

enum owned_number { OWNED_NO_NUMBER, OWNED_INTEGER, OWNED_DECIMAL, OWNED_UNSURE };
/* Reads the value as a number. OWNED_UNSURE: it may be one, but it is not written as these keys'
 * numbers are. */
enum owned_number owned_number_of(const struct sim_owned *owned, int64_t *ret_integer,
                                  int64_t *ret_hundredths);
/* Writes a number with up to two decimals. Returns the length. */
size_t owned_write_hundredths(int64_t hundredths, char *text, size_t room);

#endif /* TORC_TESTS_SIM_OWNED_MODEL_H */
