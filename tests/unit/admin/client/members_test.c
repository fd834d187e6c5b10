/* The map has the voters 1, 2 and 3 of group 0, and the learner 4. Each is on the node with its number. */
#include "admin/client/members.h"

#include <criterion/criterion.h>
#include <string.h>

#include "paxos/consensus.h"

enum { NODES = 4 };

static struct admin_status status = {.count = NODES};
static Torc__Wire__StatusReply replies[NODES];
static Torc__Wire__ReplicaStatus reported[NODES], *pointers[NODES];
static Torc__Wire__Replica logged[NODES], *logged_list[NODES];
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
        logged[i] = (Torc__Wire__Replica){.id = i + 1, .node = i + 1, .voter = true};
        logged_list[i] = &logged[i];
        torc__wire__replica_status__init(pointers[i] = &reported[i]);
        torc__wire__status_reply__init(&replies[i]);
        replies[i].node = i + 1;
        replies[i].replicas = &pointers[i];
        replies[i].n_replicas = 1;
        status.nodes[i] =
            (struct admin_status_node){.reply = &replies[i], .id = i + 1, .reason = "is down"};
    }
}

TestSuite(admin_members, .init = start);

static void report(uint32_t node, Torc__Wire__Replica **members, uint64_t decided)
{
    reported[node - 1].members = members;
    reported[node - 1].n_members = NODES;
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
    report(1,
           (Torc__Wire__Replica *[NODES]){logged_list[0], logged_list[1], logged_list[2],
                                          &(Torc__Wire__Replica){.id = 4, .node = 4}},
           5);
    report(2, logged_list, 6);
    expect(4, 4);
    reported[0].role = CONSENSUS_LEADER;
    reported[0].serving = true;
    expect(3, 3);
}

/* Two of four voters are a quorum if the two others are the ends of a swap. */
Test(admin_members, a_swap_counts_by_its_weaker_set)
{
    status.nodes[2].reply = status.nodes[3].reply = NULL;
    report(1, logged_list, 5);
    expect(2, 4);
    cr_assert_not(admin_members_allow_repair(&status, 3));
    logged[2].leaving = logged[3].joining = true;
    expect(2, 3);
    cr_assert_str_empty(admin_members_swap_note(&status, 0 /* group */, 1));
    cr_assert_not_null(strstr(admin_members_swap_note(&status, 0 /* group */, 3), "swapped out"));
    cr_assert_not_null(strstr(admin_members_swap_note(&status, 0 /* group */, 4), "joins"));
    cr_assert(admin_members_allow_repair(&status, 3));
    logged[2].leaving = false;
    logged[1].leaving = true;
    expect(1, 3);
}
