/*
 * tests/lib/history/model -- the sequential specification of a key: what each operation does and
 * answers if operations run one after another. The checker compares a history with it.
 */
#ifndef TORC_TESTS_LIB_HISTORY_MODEL_H
#define TORC_TESTS_LIB_HISTORY_MODEL_H

#include <stdint.h>

#include "tests/lib/history/history.h"

/* The whole state of a key. Equal states must be equal in each field. */
struct history_state {
    uint32_t value;   /* HISTORY_ABSENT at the start. */
    uint64_t version; /* 0: the key is absent, or no answer contained the version. */
};

enum {
    HISTORY_ANY = UINT32_MAX,      /* Any value is possible. */
    HISTORY_SAME = UINT32_MAX - 1, /* The operation keeps the value. */
};

enum history_order { HISTORY_BY_NOTHING = 0, HISTORY_BY_NUMBER, HISTORY_BY_SIZE, HISTORY_ORDERS };

/*
 * Properties of an operation that hold in every state. They make the search fast. A profile may claim
 * less than the truth, never more.
 */
struct history_profile {
    /* The operation fits only this value. An UNKNOWN operation changes something only at this
     * value. HISTORY_ANY: no restriction. */
    uint32_t needs;
    /* Value after the operation, if it changes anything. May be HISTORY_SAME or HISTORY_ANY. */
    uint32_t produces;
    /* The value alone decides: the operation fits every state with the value `requires`, and the
     * state after it depends only on `produces`. */
    bool plain;
    /* If the operation changes the value, the new value is larger in this order. */
    enum history_order grows;
};

struct history_model {
    void (*profile)(struct history_values *values, const struct history_op *op,
                    struct history_profile *ret_profile);
    /* Returns true if the operation can have got its answer in this state, and the state after it.
     * An UNKNOWN operation fits every state. If it does nothing, the state after it is equal to the
     * state before. */
    bool (*step)(struct history_values *values, const struct history_state *state,
                 const struct history_op *op, struct history_state *ret_state);
    /* For an operation that produces HISTORY_ANY: returns true if it could leave this value. */
    bool (*may_produce)(const struct history_values *values, const struct history_op *op,
                        uint32_t value);
    /* Returns true if operations that grow in this order could lead from one value to the other. */
    bool (*may_grow)(const struct history_values *values, enum history_order order, uint32_t from,
                     uint32_t to);
};

/*
 * Model of torc's strings: get, put with conditions, delete, add, append and set range. It checks
 * versions if the answers contain them. A read must return the version of the last write, and a
 * write must have a higher version than the one before. An absent key has the version of its vnode,
 * which the history of one key does not show, so a condition on that version may hold or fail.
 */
extern const struct history_model history_string_model;

#endif /* TORC_TESTS_LIB_HISTORY_MODEL_H */
