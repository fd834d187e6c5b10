/*
 * tests/unit/paxos/rule -- a test that runs twice: with its rule, where it must pass, and with the
 * rule switched off, where it must fail. So every run shows that the test can fail.
 */
#ifndef TORC_TESTS_UNIT_PAXOS_RULE_H
#define TORC_TESTS_UNIT_PAXOS_RULE_H

#include <criterion/criterion.h>

#include "paxos/mutant.h"
#include "tests/unit/paxos/rig.h"

/* There is no second run with PAXOS_MUTANT_NONE, or if the environment has switched a bug on. */
static inline void rule_run(enum consensus_protocol protocol, bool (*holds)(struct rig *rig),
                            enum paxos_mutant mutant)
{
    static struct rig rig;
    const char *name = consensus_protocol_type(protocol)->name;
    rig_init(&rig);
    rig.protocol = protocol;
    cr_expect(holds(&rig), "%s: the rule does not hold", name);
    rig_fini(&rig);
    if (mutant == PAXOS_MUTANT_NONE || paxos_mutant != PAXOS_MUTANT_NONE)
        return;
    paxos_mutant = mutant;
    rig_init(&rig);
    rig.protocol = protocol;
    cr_assert(!holds(&rig), "%s: without the rule the test does not fail", name);
    rig_fini(&rig);
    paxos_mutant = PAXOS_MUTANT_NONE;
}

/* Defines Test(suite, name) for the protocols from `first` to `last`. The body follows. */
#define RULE_OF(suite, name, mutant, first, last)                                                  \
    static bool name(struct rig *rig);                                                             \
    Test(suite, name)                                                                              \
    {                                                                                              \
        for (int protocol = (first); protocol <= (last); protocol++)                               \
            rule_run((enum consensus_protocol)protocol, name, PAXOS_MUTANT_##mutant);              \
    }                                                                                              \
    static bool name(struct rig *rig)

#define RAFT_RULE(name, mutant) RULE_OF(raft, name, mutant, CONSENSUS_RAFT, CONSENSUS_RAFT)

#endif /* TORC_TESTS_UNIT_PAXOS_RULE_H */
