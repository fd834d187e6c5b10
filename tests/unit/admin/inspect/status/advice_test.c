#include "admin/inspect/status/advice.h"

#include <criterion/criterion.h>
#include <string.h>

#include "admin/client/keys.h"
#include "admin/inspect/status/health.h"
#include "lib/wire/troubles.h"
#include "tests/unit/admin/blank.h"
#include "tests/unit/admin/site.h"

static struct admin_text text;

static const char *renewal(void)
{
    struct admin_machines machines;
    admin_machines_find(&site.status, &machines);
    text = admin_advice_renew(&machines);
    admin_machines_free(&machines);
    return text.text;
}

Test(advice, a_machine_without_nodes_never_gets_the_cluster_key)
{
    site_make(3, 1, 3);
    site_add_router("app:7379", "app", 0);
    admin_key_options.profile = "my prod";
    cr_assert_str_eq(
        renewal(), "run `torc-admin cluster cert`, then `for host in db1 db2 db3; do ssh $host "
                   "sudo torc-setup "
                   "<'my prod'/invite; done`, then `for host in app; do ssh $host sudo torc-setup "
                   "<'my prod'/invite-router; done`");
}

Test(advice, a_name_that_a_shell_would_interpret_is_not_printed)
{
    site_make(3, 1, 3);
    admin_key_options.profile = "prod";
    cr_assert_str_eq(admin_advice_start("tcp://[fd00::1]:7401").text,
                     "run `ssh fd00::1 sudo torc-setup start`");
    cr_assert_str_eq(admin_advice_start("a;b:7379").text, "start it again");
    cr_assert_str_eq(admin_advice_start("-v:7379").text, "start it again");
    const struct admin_router router = {.instance = 7, .address = "[fd00::1]:7379"};
    cr_assert_str_eq(admin_advice_forget(&router).text, "run `torc-admin router forget 00000007`");
    site_add_router("-v:7379", "app", 0);
    cr_assert_null(strstr(renewal(), "ssh"));
}

Test(advice, a_cluster_in_pods_gets_the_commands_of_kubectl)
{
    static struct admin_target target = {
        .addresses = {"tcp://torc-node-0.torc-nodes.shop.svc:7401"}, .count = 1};
    struct admin_machines machines;
    site_make(3, 1, 3);
    site_add_router("10.1.0.7:7379", "app", 0);
    admin_key_options.profile = "/profile";
    admin_advice_set_target(&target);
    cr_assert_str_eq(admin_advice_start("tcp://torc-node-2.torc-nodes.shop.svc:7401").text,
                     "run `kubectl describe pod torc-node-2 --namespace shop`");
    cr_assert_str_eq(admin_advice_start("10.1.0.7:7379").text,
                     "find its pod with `kubectl get pods --output wide --namespace shop`");
    cr_assert_null(strstr(admin_advice_start("tcp://a;b.torc-nodes.shop.svc:7401").text, "a;b"));
    admin_machines_find(&site.status, &machines);
    cr_assert_not_null(strstr(admin_advice_start_router(&machines).text, "kubectl get pods"));
    admin_machines_free(&machines);
    cr_assert_not_null(strstr(renewal(), "the routers' Secret"));
}

Test(advice, a_development_cluster_that_is_down_gets_the_command_that_starts_it)
{
    static struct admin_health health;
    static const struct admin_target target = {
        .addresses = {"tcp://db1:7401"}, .count = 1, .dev = true};
    site_make(3, 1, 3);
    for (uint32_t node = 1; node <= 3; node++)
        site_stop_node(node);
    site.status.map = NULL;
    admin_advice_set_target(&target);
    admin_health_judge(&site.status, &health);
    cr_assert_not_null(strstr(health.problems[0].text, "`torc-admin dev up --detach`"), "%s",
                       health.problems[0].text);
}

Test(advice, a_dead_machine_and_a_new_one_get_the_same_command)
{
    static struct admin_health health;
    struct admin_node_report fresh = BLANK_NODE;
    site_make(3, 1, 3);
    site.status.nodes[site.status.count++] =
        (struct admin_status_node){.address = "tcp://db4:7401", .report = &fresh};
    admin_health_judge(&site.status, &health);
    cr_assert_str_eq(health.problems[0].text, "the node at tcp://db4:7401 is new: `torc-admin grow "
                                              "tcp://db4:7401` takes it in");
    site_stop_node(3);
    admin_health_judge(&site.status, &health);
    for (size_t i = 0; i < 2; i++)
        cr_assert_not_null(
            strstr(health.problems[i].text, "`torc-admin replace db3 --with tcp://db4:7401`"), "%s",
            health.problems[i].text);
}

Test(advice, the_command_in_the_trouble_of_a_replica_gets_its_numbers)
{
    static struct admin_health health;
    site_make(3, 1, 3);
    site_replica(3, 1)->lost = true;
    WIRE_TROUBLE_SET(site_replica(3, 1), trouble, WIRE_TROUBLE_DATA_LOST);
    admin_health_judge(&site.status, &health);
    cr_assert_not_null(strstr(health.problems[0].text, "; `torc-admin replica replace 1 3` gives"),
                       "%s", health.problems[0].text);
}
