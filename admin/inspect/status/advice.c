#include "admin/inspect/status/advice.h"

#include <stdlib.h>
#include <string.h>

#include "admin/cli/report.h"
#include "admin/client/keys.h"
#include "admin/client/names.h"

enum { HOSTS_SIZE = 280, PATH_SIZE = 128 };

#define LIST_PODS "`kubectl get pods --output wide --namespace %s`"

static struct admin_target advised; /* A copy, since its owner may later ask other nodes. */

void admin_advice_set_target(const struct admin_target *target)
{
    advised = *target;
}

bool admin_advice_is_for_dev(void)
{
    return advised.dev;
}

size_t admin_advice_dev_process(const char *address)
{
    for (size_t i = 0; advised.dev && i < advised.count; i++) {
        if (strcmp(advised.addresses[i], address) == 0)
            return i + 1;
    }
    return 0;
}

static unsigned long port_of(const char *address)
{
    const char *colon = strrchr(address, ':');
    return colon == NULL ? 0 : strtoul(colon + 1, NULL, 10);
}

/* The router of a dev cluster has the port before that of its first node. */
static bool is_dev_router(const char *address)
{
    return advised.dev && port_of(address) + 1 == port_of(advised.addresses[0]);
}

/* Routers have no names of pods, so the name of the first node tells where the whole cluster runs. */
static bool is_in_pods(struct admin_pod *ret_first)
{
    return advised.count > 0 && admin_names_pod(advised.addresses[0], ret_first);
}

/* Returns the host of the address. Empty: the operator has no profile, or ssh should not get that name. */
static struct admin_text ssh_host(const char *address)
{
    const struct admin_text host = admin_address_host(address);
    return admin_keys_profile() != NULL && admin_names_is_plain(host.text) ? host : admin_text("");
}

/* Returns the profile's directory as a shell takes it. */
static struct admin_text profile_word(void)
{
    const struct admin_text word = admin_word(admin_keys_profile());
    return strlen(word.text) < PATH_SIZE - 1 ? word : admin_text("PROFILE");
}

struct admin_text admin_advice_start(const char *address)
{
    const struct admin_text host = ssh_host(address);
    struct admin_pod pod;
    const size_t process = admin_advice_dev_process(address);
    if (is_dev_router(address))
        return admin_text("run %s", ADMIN_COMMAND("dev restart r1"));
    if (process != 0)
        return admin_text("run %s", ADMIN_COMMAND("dev restart s%zu", process));
    if (admin_names_pod(address, &pod))
        return admin_text("run `kubectl describe pod %s --namespace %s`", pod.name, pod.namespace);
    if (is_in_pods(&pod))
        return admin_text("find its pod with " LIST_PODS, pod.namespace);
    if (host.text[0] == '\0')
        return admin_text("start it again");
    return admin_text("run `ssh %s sudo torc-setup start`", host.text);
}

struct admin_text admin_advice_start_router(const struct admin_machines *machines)
{
    struct admin_pod pod;
    if (advised.dev)
        return admin_text("start a router with %s", ADMIN_COMMAND("dev restart r1"));
    if (is_in_pods(&pod))
        return admin_text("look at the routers' pods with " LIST_PODS, pod.namespace);
    const struct admin_text host =
        machines->routers.count == 0 ? admin_text("") : ssh_host(machines->routers.list[0].address);
    if (host.text[0] == '\0')
        return admin_text("start a router");
    return admin_text("start a router with `ssh %s sudo torc-setup start`", host.text);
}

/* Without a name the command would forget all routers that are down. */
struct admin_text admin_advice_forget(const struct admin_router *router)
{
    return admin_text("run %s",
                      ADMIN_COMMAND("router forget %s", admin_names_is_plain(router->address)
                                                            ? router->address
                                                            : admin_router_instance(router).text));
}

/* Lists the machines with routers that have nodes too, or those that have none. False: they cannot all be named. */
static bool hosts_write(const struct admin_machines *machines, bool with_nodes,
                        struct admin_text *hosts)
{
    for (const struct admin_machine *machine = machines->list;
         machine < machines->list + machines->count; machine++) {
        size_t at = 0;
        if (machine->routers_up == 0 || (machine->nodes > 0) != with_nodes)
            continue;
        while (machines->of_router[at] != machine)
            at++;
        /* A router may advertise the name of a load balancer, so only a node's address is sure to be the machine's. */
        const char *address = machines->routers.list[at].address;
        for (size_t i = 0; i < machines->status->count; i++)
            address =
                machines->of_node[i] == machine ? machines->status->nodes[i].address : address;
        const struct admin_text host = ssh_host(address);
        if (host.text[0] == '\0' || strlen(hosts->text) + strlen(host.text) + 2 > HOSTS_SIZE)
            return false;
        admin_text_add(hosts, " %s", host.text);
    }
    return true;
}

struct admin_text admin_advice_renew(const struct admin_machines *machines)
{
    struct admin_text hosts[2] = {};
    struct admin_pod pod;
    if (is_in_pods(&pod))
        return admin_text(
            "put a new certificate into the routers' Secret (docs/run/kubernetes.md)");
    if (admin_keys_profile() == NULL || !hosts_write(machines, true /* with_nodes */, &hosts[0]) ||
        !hosts_write(machines, false /* with_nodes */, &hosts[1]))
        return admin_text("run %s, and give the new invite to torc-setup on each machine",
                          ADMIN_COMMAND("cluster cert"));
    struct admin_text text = admin_text("run %s", ADMIN_COMMAND("cluster cert"));
    /* The full invite has the cluster key, which a machine without nodes must never get. */
    for (size_t i = 0; i < 2; i++) {
        if (hosts[i].text[0] != '\0')
            admin_text_add(&text,
                           ", then `for host in%s; do ssh $host sudo torc-setup <%s/%s; done`",
                           hosts[i].text, profile_word().text, i == 0 ? "invite" : "invite-router");
    }
    return text;
}

/* admin_command adds no option to `init`, whose --nodes has another form. */
struct admin_text admin_advice_init(void)
{
    if (admin_keys_profile() == NULL)
        return admin_text("run %s", ADMIN_COMMAND("init"));
    return admin_text("run %s", ADMIN_COMMAND("init --profile %s", profile_word().text));
}
