/*
 * tests/sim/planted/narrow -- lets a wrapper decide in which calls a switch of the product is on.
 *
 * A plain switch often breaks so much that any run fails at once, which says little about the checkers. The condition
 * that makes the bug rare belongs to the tests. After TORC_ONLY_IF(BUG, condition), the switch is off until the end of the
 * block unless the condition holds. The condition is evaluated only while the bug is selected.
 */
#ifndef TORC_TESTS_SIM_PLANTED_NARROW_H
#define TORC_TESTS_SIM_PLANTED_NARROW_H

#include "lib/base/mutant.h"
#include "paxos/mutant.h"

static inline void torc_mutant_restore(const enum torc_mutant *selected)
{
    torc_mutant = *selected;
}

static inline void paxos_mutant_restore(const enum paxos_mutant *selected)
{
    paxos_mutant = *selected;
}

#define NARROW(variable, name, is_selected, condition)                                             \
    __attribute__((cleanup(variable##_restore))) const enum variable before_##name = variable;     \
    if ((is_selected) && !(condition))                                                             \
    (variable) = 0

#define TORC_ONLY_IF(name, condition)  NARROW(torc_mutant, name, TORC_MUTANT(name), condition)
#define PAXOS_ONLY_IF(name, condition) NARROW(paxos_mutant, name, PAXOS_MUTANT(name), condition)

#endif /* TORC_TESTS_SIM_PLANTED_NARROW_H */
