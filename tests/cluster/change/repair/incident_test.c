/*
 * The logs tell the story of an incident. A node is killed, another is cut off until it is replaced, and
 * then the majority is lost. Each fault and its end must be in the logs, and ordinary work
 * must cause no warning.
 */
#include <string.h>

#include "tests/cluster/change/repair/hosts.h"

enum { ROUTER = 0 };

/* Warnings about the start depend on the machine. */
static void expect_no_warning(void)
{
    shell(
        1,
        "cd '%s'; grep -E 'event=(node_silent|group_leaderless|group_unreachable|messages_refused|"
        "replacement_|requests_timed_out|snapshot_failed|clock_wrong)' s?.log",
        hosts_dir());
}

static void ordinary_work(void)
{
    shell(0, "redis-benchmark -p %d -t set -n 1000 -r 1000000 --csv", HOSTS_RESP_PORT);
    shell_admin(0, "rebalance --weight 1=2 --throttle 1kB --yes --detach");
    hosts_await_log(1, "event=rebalancing .* vnodes_left=[1-9]");
    shell_admin(0, "rebalance --pause");
    hosts_await_log(1, "event=moves_paused");
    shell_admin(0, "rebalance --resume --throttle off");
    hosts_await_log(1, "event=moves_resumed");
    hosts_await_log(1, "event=rebalance_ended");
    expect_no_warning();
}

static void a_node_dies(void)
{
    hosts_kill(3);
    hosts_await_log(1, "event=node_silent node=1 node_ids=.3. for_s=[3-9] others_heard=1");
    hosts_await_log(ROUTER, "event=node_silent id=r1 node_ids=.3.");
    hosts_await_log(HOSTS_ANY, "event=group_degraded");
    hosts_await_log(HOSTS_ANY, "event=replacement_blocked .* of_node=3 replicas=4");
    hosts_start(3);
    hosts_await_log(HOSTS_ANY, "event=replacement_unblocked");
    hosts_await_log(HOSTS_ANY, "event=group_whole");
    hosts_await_log(2, "event=node_heard node=2 node_ids=.3. after_s=[1-9]");
    hosts_await_log(ROUTER, "event=node_heard id=r1 node_ids=.3.");
}

static void a_node_is_cut_off_and_replaced(void)
{
    hosts_format(4, 4);
    shell_admin(0, "node add " HOSTS_ADDRESS(4) " --yes");
    hosts_await_log(1, "event=node_changed node=1 of_node=4 change=added");
    hosts_await_log(4, "event=snapshot_begins node=4 .* from_node=[1-3]");
    hosts_await_log(4, "event=snapshot_installed");
    shell_aim("--nodes", HOSTS_ADDRESS(1));
    for (unsigned other = 1; other <= 4; other++) {
        hosts_drop(other, 2);
        hosts_drop(2, other);
    }
    hosts_await_log(2, "event=node_silent .* others_heard=0 .* this node is cut off");
    hosts_await_log(2, "event=group_leaderless .*no majority");
    hosts_await_log(HOSTS_ANY,
                    "event=replacement_ordered .* of_node=2 .* unreachable for replace_after");
    /* A node looks at the map once a second, and may miss the steps of a quick replacement. */
    hosts_await_log(HOSTS_ANY, "event=members_changed .* on_nodes=\"[^2]*\" before=\".*2");
    shell(0,
          "for i in $(seq 600); do '%s' node list --json --nodes " HOSTS_ADDRESS(
              1) " | "
                 "grep -q '\"replicas\":0' && exit; done; false",
          cluster_admin_binary());
    hosts_kill(2);
}

static void the_majority_is_lost(void)
{
    hosts_kill(3);
    hosts_pause(4, true);
    shell(SHELL_ANY, "redis-cli -p %d set a b", HOSTS_RESP_PORT);
    hosts_await_log(1, "event=group_leaderless .* reaches 1 of the 3 voters");
    hosts_await_log(ROUTER, "event=requests_timed_out id=r1 group=[1-3]");
    hosts_await_log(ROUTER, "level=error event=group_unreachable");
    hosts_pause(4, false);
    hosts_await_log(4, "event=process_stalled node=4 for_s=[1-9]");
    hosts_await_log(1, "event=group_has_leader .* after_s=[1-9]");
    SHELL_SAYS(shell(0, "redis-cli -p %d set a b", HOSTS_RESP_PORT), "OK");
    hosts_await_log(ROUTER, "event=group_reached");
}

int main(void)
{
    hosts_begin("replace_after: 6s\n");
    ordinary_work();
    a_node_dies();
    a_node_is_cut_off_and_replaced();
    the_majority_is_lost();
    shell(0, "cd '%s'; sort s?.log", hosts_dir());
    hosts_end();
    return 0;
}
