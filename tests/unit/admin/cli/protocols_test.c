#include "admin/cli/protocols.h"

#include <criterion/criterion.h>
#include <criterion/redirect.h>

#include "ring/cluster/map.h"

static struct admin_protocols protocols;

static int take(const char *consensus, const char *commit, bool experimental)
{
    return admin_protocol_options(&(struct admin_protocol_options){consensus, commit, experimental},
                                  &protocols);
}

/* --experimental allows three phases, and does not choose them. */
Test(protocols, three_phases_need_both_options, .init = cr_redirect_stderr)
{
    cr_assert_eq(take(NULL, NULL, true), 0);
    cr_assert_eq(protocols.commit, CLUSTER_COMMIT_TWO_PHASE);
    cr_assert_eq(take(NULL, "3pc", false), 2);
    cr_assert_eq(take(NULL, "3pc", true), 0);
    cr_assert_eq(protocols.commit, CLUSTER_COMMIT_THREE_PHASE);
}

/* A protocol of a newer version is shown as unknown, and that word chooses nothing. */
Test(protocols, only_known_names_are_taken, .init = cr_redirect_stderr)
{
    cr_assert_eq(take("raft", "2pc", false), 0);
    cr_assert_eq(protocols.consensus, CLUSTER_CONSENSUS_RAFT);
    cr_assert_eq(take(admin_consensus_name(CLUSTER_CONSENSUS_RAFT + 1), NULL, false), 2);
    cr_assert_eq(take(NULL, admin_commit_name(CLUSTER_COMMIT_THREE_PHASE + 1), true), 2);
}
