#include "admin/client/status.h"

#include <criterion/criterion.h>
#include <netinet/in.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "tests/unit/admin/mock.h"
#include "tests/unit/admin/three_nodes.h"

/* If every group has a leader that serves, there is no flaw. */
Test(status, served_when_every_group_has_a_leader, .init = set_up)
{
    lead(0, 0, 2);
    lead(2, 1, 2);
    cr_assert_str_empty(admin_status_flaw(&status, 1).text);
    cr_assert_eq(admin_status_shard(&status, 1).leader, &replicas[2][1]);
    cr_assert_eq(admin_status_shard(&status, 1).leader_report, status.nodes[2].report);
    cr_assert_eq(admin_status_group_max(&status), 1);
}

/* A group is not served if its leader does not serve yet, or if no node reports the group. */
Test(status, a_leader_that_does_not_serve_is_none, .init = set_up)
{
    lead(0, 0, 2);
    lead(2, 1, 2);
    replicas[2][1].serving = 0;
    cr_assert_str_eq(admin_status_flaw(&status, 1).text, "shard 1 has no leader that serves");
    replicas[2][1].serving = 1;
    cr_assert_str_eq(admin_status_flaw(&status, 2).text, "shard 2 has no leader that serves");
}

/* If two replicas claim to lead, the one with the higher generation does. */
Test(status, a_deposed_leader_does_not_count, .init = set_up)
{
    lead(0, 1, 2);
    lead(1, 1, 5);
    lead(2, 1, 3);
    cr_assert_eq(admin_status_shard(&status, 1).leader, &replicas[1][1]);
    cr_assert_eq(admin_status_shard(&status, 1).leader_report, status.nodes[1].report);
}

/* The flaw has the troubles that nodes report. */
Test(status, a_flaw_names_the_troubles, .init = set_up)
{
    static char trouble[] = "needs rebuild";
    lead(0, 0, 2);
    status.nodes[1].report = NULL;
    status.nodes[1].reason = "does not answer";
    reports[0].initialised = 0;
    replicas[2][1].trouble = trouble;
    cr_assert_str_eq(
        admin_status_flaw(&status, 1).text,
        "shard 1 has no leader that serves; the node at tcp://127.0.0.1:7380 has no map "
        "yet; the node at tcp://127.0.0.1:7380 does not answer; node 3, shard 1: needs "
        "rebuild");
}

/* If the cluster is unknown, the first node that answers decides which one is meant. */
Test(status, nodes_are_of_one_cluster)
{
    struct wire_id cluster = {{0}}, one = {{1}}, two = {{2}};
    cr_assert(admin_status_belongs(&cluster, &one));
    cr_assert_eq(memcmp(&cluster, &one, sizeof(one)), 0);
    cr_assert(admin_status_belongs(&cluster, &one));
    cr_assert_not(admin_status_belongs(&cluster, &two));
    cr_assert_eq(memcmp(&cluster, &one, sizeof(one)), 0);
}

/* A removed group is not shown, and not reported as missing. */
Test(status, removed_groups_are_left_out, .init = set_up)
{
    static struct cluster_map_group members[2];
    static struct cluster_map map;
    for (uint32_t i = 0; i < 2; i++) {
        members[i] = (struct cluster_map_group){0};
        members[i].id = 2 * i;
    }
    map.groups = members;
    map.group_count = 2;
    status.map = &map;
    lead(0, 0, 2);
    struct admin_shard shard = admin_status_shard(&status, 0);
    cr_assert(admin_status_visit_shard(&status, &shard) && shard.id == 2);
    cr_assert_not(admin_status_visit_shard(&status, &shard));
    cr_assert_str_eq(admin_status_flaw(&status, 2).text, "shard 2 has no leader that serves");
    map.group_count = 1;
    cr_assert_str_empty(admin_status_flaw(&status, 2).text);
}

/* A node that has moved is listed at its old address too, where it does not answer. */
Test(status, a_node_is_found_where_it_answers, .init = set_up)
{
    uint32_t id = status.nodes[2].report->node;
    status.nodes[0] = (struct admin_status_node){.id = id};
    cr_assert_eq(admin_status_listed(&status, id), &status.nodes[0]);
    cr_assert_eq(admin_status_answering(&status, id), &status.nodes[2]);
    cr_assert_eq(admin_status_report(&status, id), status.nodes[2].report);
    cr_assert(admin_status_listed(&status, 99) == NULL && admin_status_report(&status, 99) == NULL);
}

/* The groups elect leaders while the tool waits for a frozen node. */
Test(status, an_election_during_the_wait_for_a_node_is_seen, .timeout = 60)
{
    static struct mock mock;
    static struct admin_target target = {.count = 2};
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    socklen_t size = sizeof(address);
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    cr_assert(fd >= 0 && bind(fd, (struct sockaddr *)&address, size) == 0 && listen(fd, 8) == 0);
    cr_assert_eq(getsockname(fd, (struct sockaddr *)&address, &size), 0);
    snprintf(target.addresses[1], sizeof(target.addresses[1]), "tcp://127.0.0.1:%u",
             ntohs(address.sin_port));
    bool is_served = false;
    for (int i = 0; i < 5 && !is_served;
         i++) { /* On a busy machine the mock may answer too late. */
        mock_start(&mock, &(struct mock_options){.shards = 2, .leaderless_statuses = 1});
        snprintf(target.addresses[0], sizeof(target.addresses[0]), "%.40s", mock.address);
        admin_status_discover(&target, &status);
        struct admin_text flaw = admin_status_flaw(&status, 2);
        is_served = flaw.text[0] == '\0';
        cr_assert_null(status.nodes[1].report);
        admin_status_free(&status);
        mock_stop(&mock);
    }
    cr_assert(is_served);
    close(fd);
}
