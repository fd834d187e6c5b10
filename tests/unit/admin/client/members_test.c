/* The map has the voters 1, 2 and 3 of group 0, and the learner 4. Each is on the node with its number. */
#include "admin/client/members.h"

#include <criterion/criterion.h>
#include <string.h>

#include "paxos/consensus.h"
#include "tests/unit/admin/blank.h"

enum { NODES = 4 };

static struct admin_status status = {.count = NODES};
static struct admin_node_report reports[NODES];
static struct admin_replica_report reported[NODES];
static struct cluster_map_group group;
static struct cluster_map map;

static void start(void)
{
    group.order = 1;

    group.replica_count = NODES;
    map.groups = &group;
    map.group_count = 1;
    status.map = &map;
    for (uint32_t i = 0; i < NODES; i++) {
        group.replicas[i] =
            (struct cluster_map_replica){.id = i + 1, .node = i + 1, .voter = i < 3};
        reported[i] = admin_unreported;
        blank_node(&reports[i]);
        reports[i].node = i + 1;
        reports[i].replicas = &reported[i];
        reports[i].replica_count = 1;
        status.nodes[i] =
            (struct admin_status_node){.report = &reports[i], .id = i + 1, .reason = "is down"};
    }
}

TestSuite(admin_members, .init = start);

/* The node's log has the first nodes as voters, and the others as learners. */
static void report(uint32_t node, uint32_t voters, uint64_t decided)
{
    for (uint32_t i = 0; i < NODES; i++)
        reported[node - 1].members.list[i] = (struct consensus_member){i + 1, i + 1, i < voters};
    reported[node - 1].members.count = NODES;
    reported[node - 1].decided = decided;
}

static void expect(uint32_t present, uint32_t voters)
{
    struct consensus_tally tally = admin_members_tally(&status, &group);
    cr_assert(tally.present == present && tally.voters == voters, "%u of %u", tally.present,
              tally.voters);
}

/* The map counts only until a replica reports members, and a leader's word counts most. */
Test(admin_members, the_newest_log_says_who_votes)
{
    expect(3, 3);
    report(1, 3, 5);
    report(2, NODES, 6);
    expect(4, 4);
    reported[0].role = CONSENSUS_LEADER;
    reported[0].serving = true;
    expect(3, 3);
}

/* Two of four voters are a quorum if the two others are the ends of a swap. */
Test(admin_members, a_swap_counts_by_its_weaker_set)
{
    status.nodes[2].report = status.nodes[3].report = NULL;
    report(1, NODES, 5);
    expect(2, 4);
    cr_assert_not(admin_members_allow_repair(&status, 3));
    reported[0].members.swap = (struct consensus_swap){.joining = 4, .leaving = 3};
    expect(2, 3);
    cr_assert_str_empty(admin_members_swap_note(&status, 0 /* group */, 1));
    cr_assert_not_null(strstr(admin_members_swap_note(&status, 0 /* group */, 3), "swapped out"));
    cr_assert_not_null(strstr(admin_members_swap_note(&status, 0 /* group */, 4), "joins"));
    cr_assert(admin_members_allow_repair(&status, 3));
    reported[0].members.swap.leaving = 2;
    expect(1, 3);
}
