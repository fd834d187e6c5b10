#include "admin/client/machines.h"

#include <criterion/criterion.h>
#include <string.h>

#include "admin/cli/text.h"
#include "admin/client/call.h"
#include "admin/client/names.h"
#include "tests/unit/admin/site.h"

static char said[4096];

static const char *shown(void)
{
    json_t *json = admin_machines_json(&site.status);
    said[json_dumpb(json, said, sizeof(said) - 1, JSON_COMPACT)] = '\0';
    json_decref(json);
    for (char *at = said; (at = strchr(at, '"')) != NULL;)
        *at = '\'';
    return said;
}

#define SAYS(words) cr_assert_not_null(strstr(shown(), words), "%s", said)

Test(machines, a_machine_is_down_when_nothing_there_answers)
{
    site_make(4, 2, 3);
    SAYS("[{'machine':'db1','zone':'a','state':'up','nodes':[1,5],'nodes_up':2,"
         "'routers':['00000001'],'routers_up':1},{'machine':'db4','zone':'a'");
    site_stop_node(3);
    site_stop_node(7);
    SAYS("'db3','zone':'c','state':'partial','nodes':[3,7],'nodes_up':0");
    site_stop_router(3);
    SAYS("'db3','zone':'c','state':'down'");
    site.routers[2].state = WIRE_ROUTER_STOPPED;
    SAYS("'state':'down','nodes':[3,7],'nodes_up':0,'routers':[]");
    site.status.nodes[2].reason = net_refusal_text(NET_REFUSAL_STRANGER);
    site.status.nodes[2].failure = ADMIN_FAILURE_STRANGER;
    SAYS("'db3','zone':'c','state':'partial'");
}

Test(machines, a_router_is_found_by_its_address_its_host_or_its_peer)
{
    site_make(3, 1, 3);
    ADMIN_STORE(site.nodes[2].address, "%s", "tcp://[fd00::3]:7401");
    site.status.nodes[2].address = site.nodes[2].address;
    site_add_router("balancer:7379", "db2", 0);
    site_add_router("balancer:7380", "pod", 0)->peer = "fd00::3";
    site_add_router("balancer:7381", "app", 0);
    SAYS("'nodes':[2],'nodes_up':1,'routers':['00000004','00000002']");
    SAYS("'nodes':[3],'nodes_up':1,'routers':['00000005','00000003']");
    SAYS(
        "{'machine':'app','zone':null,'state':'up','nodes':[],'nodes_up':0,'routers':['00000006']");
}

Test(machines, a_stray_address_is_no_machine_and_a_node_that_has_moved_counts_once)
{
    site_make(3, 1, 3);
    site_stop_node(3);
    site.status.nodes[site.status.count++] = (struct admin_status_node){
        .address = "tcp://gone:7401", .reason = "does not answer", .failure = ADMIN_FAILURE_SILENT};
    site.status.nodes[site.status.count++] =
        (struct admin_status_node){.address = "tcp://new:7401", .report = &site.reports[2]};
    cr_assert_null(strstr(shown(), "gone"));
    SAYS("'db3','zone':'c','state':'up','nodes':[3],'nodes_up':1");
}

/* `replace` would take running nodes out too, if the name stood for them. */
Test(machines, advice_names_a_machine_only_if_that_means_no_other_node)
{
    site_make(3, 2, 3);
    site_stop_node(3);
    cr_assert(strcmp(admin_names_dead(&site.status, 3).text, "3") == 0);
    site_stop_node(6);
    cr_assert(strcmp(admin_names_dead(&site.status, 3).text, "db3") == 0);
    ADMIN_STORE(site.nodes[0].address, "%s", "tcp://db3:7409");
    cr_assert_not(admin_names_dead(&site.status, 3).is_machine);
    ADMIN_STORE(site.nodes[2].host, "2");
    ADMIN_STORE(site.nodes[5].host, "2");
    cr_assert_not(admin_names_dead(&site.status, 3).is_machine);
}
