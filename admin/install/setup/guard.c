#include "admin/install/setup/guard.h"

#include <errno.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "admin/cli/frame.h"
#include "admin/cli/report.h"
#include "admin/client/level.h"
#include "admin/client/name_wait.h"
#include "admin/install/cluster/review.h"
#include "admin/install/setup/data.h"
#include "admin/install/setup/host.h"
#include "admin/install/setup/run.h"
#include "admin/inspect/stop/check.h"
#include "lib/base/deadline.h"

enum { ADDRESSES_SIZE = (NET_CLUSTER_SEEDS_MAX + 1) * NET_CLUSTER_SEED_SIZE };
enum { CALLS = 5, CALLS_WITH_WAIT = 20 }; /* Each waits for ADMIN_STATUS_TIMEOUT_MS. */

struct stop {
    const struct admin_setup_machine *machine;
    const struct admin_setup_guard *guard;
    const struct admin_setup_process *running[ADMIN_SETUP_PROCESSES_MAX];
    size_t count;
    struct admin_view view;
    struct admin_stop_subject subject;
    struct admin_stop_verdict verdict;
};

/* Setups in network namespaces, or on several loopback addresses, share the name of their machine. */
static bool has_router(const void *context, const struct admin_router *router)
{
    const struct stop *stop = context;
    const struct admin_router_report *report = router->report;
    char name[NET_ADDRESS_HOST_SIZE] = "";
    (void)gethostname(name, sizeof(name) - 1);
    if (strcmp(report->host, name) != 0 ||
        (router->peer[0] != '\0' && admin_setup_host_rank(router->peer) == 0))
        return false;
    for (size_t i = 0; i < stop->count; i++) {
        const struct admin_setup_process *process = stop->running[i];
        if (process->kind != ADMIN_SETUP_ROUTER)
            continue;
        const struct admin_text listen = admin_setup_setting(process, "resp.tls_listen"),
                                id = admin_setup_setting(process, "id");
        bool is_elsewhere = net_address_is_loopback(listen.text) &&
                            !net_address_equal(listen.text, report->tls_listen);
        if (!is_elsewhere && (id.text[0] == '\0' || strcmp(id.text, report->id) == 0))
            return true;
    }
    return false;
}

/* A node's number in the cluster is not its number on the machine. Its disk tells which one it is. */
static void subject_find(struct stop *stop)
{
    const struct cluster_map *map = &stop->view.map;
    struct admin_stop_subject *subject = &stop->subject;
    subject->settle_ms = ADMIN_STOP_SETTLE_MS;
    subject->context = stop;
    for (size_t i = 0; i < stop->count; i++) {
        const struct admin_setup_process *process = stop->running[i];
        struct wire_id storage;
        if (process->kind == ADMIN_SETUP_ROUTER) {
            subject->has_router = has_router;
            continue;
        }
        bool has_storage =
            admin_setup_data_storage(admin_setup_setting(process, "dir").text, storage.bytes);
        const struct admin_text address = admin_setup_setting(process, "advertise");
        for (uint32_t at = 0; at < map->node_count; at++) {
            const struct cluster_map_node *node = &map->nodes[at];
            bool is_it = has_storage ? memcmp(&node->storage, &storage, sizeof(storage)) == 0
                                     : net_address_equal(node->address, address.text);
            if (is_it && !admin_stop_has_node(subject, node->id))
                subject->nodes[subject->node_count++] = node->id;
        }
    }
}

/* All seeds may have left the cluster since the invite, so a node of this machine is asked too. */
static const char *addresses_of(const struct stop *stop, char list[ADDRESSES_SIZE])
{
    const struct net_cluster_file *file = &admin_keys()->file;
    struct admin_text own = {""};
    if (stop->running[0]->kind == ADMIN_SETUP_NODE)
        own = admin_setup_setting(stop->running[0], "advertise");
    admin_store(list, ADDRESSES_SIZE, "%s", net_address_is_peer(own.text) ? own.text : "");
    for (size_t i = 0; i < file->seed_count; i++) {
        if (strcmp(file->seeds[i], own.text) != 0)
            admin_append(list, ADDRESSES_SIZE, "%s%s", list[0] != '\0' ? "," : "", file->seeds[i]);
    }
    return list;
}

/* Pauses, and returns true, if a later lookup may bring a map. The first address is that of this machine's node, if it
 * has one. If that node answers without a map, then it serves nothing. */
static bool awaits_name(const struct stop *stop, struct admin_wait *wait)
{
    const struct admin_status *status = &stop->view.status;
    for (size_t i = 0; i < status->count && status->nodes[0].report == NULL; i++) {
        const struct admin_status_node *node = &status->nodes[i];
        if (node->reason == NULL || !admin_name_may_cure(node->address, node->failure) ||
            admin_wait_is_over(wait))
            continue;
        admin_wait_say(wait, "waiting for the node at %s, which %s", node->address, node->reason);
        return admin_wait_next(wait);
    }
    return false;
}

enum reach { REACHED, NO_CLUSTER, OLD_CLUSTER, NO_ANSWER };

static enum reach view_open(struct stop *stop, const char *key_file)
{
    static char cluster_file[PATH_MAX], addresses[ADDRESSES_SIZE];
    struct admin_view *view = &stop->view;
    admin_keys_ignore_environment();
    ADMIN_STORE(cluster_file, "%s/cluster.yaml", stop->machine->etc);
    admin_key_options =
        (struct admin_key_options){.key_file = key_file, .cluster_file = cluster_file};
    if (admin_keys_load(NULL /* dev_dir */) != 0)
        return NO_ANSWER;
    const struct admin_target_options where = {.nodes = addresses_of(stop, addresses)};
    if (admin_target_find(&where, &view->target) != 0)
        return NO_ANSWER;
    /* admin_view_open would report an error before `init`. A busy node may miss one call. */
    bool has_map = false, is_old = false, has_answer = false, goes_on = true;
    const unsigned calls_max = stop->guard->waits ? CALLS_WITH_WAIT : CALLS;
    struct admin_wait wait = admin_name_wait_begin();
    for (unsigned calls = 1; goes_on; calls++) {
        admin_status_discover(&view->target, &view->status);
        has_map = view->status.map != NULL;
        is_old = admin_level_is_old(view->status.map);
        has_answer |= admin_status_has_answer(&view->status);
        goes_on = (!has_map && awaits_name(stop, &wait)) || (!has_answer && calls < calls_max);
        admin_status_free(&view->status);
    }
    if (!has_map)
        return has_answer ? NO_CLUSTER : NO_ANSWER;
    if (is_old)
        return OLD_CLUSTER;
    return admin_view_open(view, &where) == 0 ? REACHED : NO_ANSWER;
}

static uint64_t wait_ms_of(const struct admin_setup_guard *guard)
{
    return !guard->waits ? 0 : guard->timeout_ms == 0 ? BASE_NEVER : guard->timeout_ms;
}

static int ask(const struct stop *stop, const char *harm)
{
    admin_agree_name_cluster(stop->machine->etc, NULL /* id */);
    return admin_review_agree(ADMIN_INTERRUPTS_CLIENTS, stop->guard->question, harm) ? 0 : 1;
}

static int check(struct stop *stop)
{
    const struct admin_setup_guard *guard = stop->guard;
    const struct admin_stop_manner manner = {.wait_ms = wait_ms_of(guard),
                                             .reserves = guard->waits};
    admin_stop_check(&stop->view, &stop->subject, manner, &stop->verdict);
    if (stop->verdict.answer == ADMIN_STOP_YES)
        return 0;
    bool may_pass = stop->verdict.answer == ADMIN_STOP_NOT_NOW;
    if (may_pass && guard->waits)
        return admin_fail(
            "nothing was stopped, since that has not become safe within --timeout: %s",
            stop->verdict.why.text);
    struct admin_text harm =
        admin_text("Clients may be unable to read and write during this stop: %s.%s",
                   stop->verdict.why.text, may_pass ? " --wait waits until the stop is safe." : "");
    return ask(stop, harm.text);
}

static int decide(struct stop *stop, const char *key_file)
{
    static struct net_small_file settings;
    /* Without its settings a node would pass for one outside the cluster, whose stop harms nobody. */
    for (size_t i = 0; i < stop->count; i++) {
        if (net_small_file_read_text(stop->running[i]->settings, admin_why, &settings) == TORC_OK)
            continue;
        return ask(stop, admin_text("This stop cannot be checked: %.400s.", admin_why).text);
    }
    admin_name_wait_allow(wait_ms_of(stop->guard));
    enum reach reach = view_open(stop, key_file);
    if (reach == NO_ANSWER)
        return ask(stop, "No node tells the cluster's state, so this stop cannot be checked.");
    if (reach == OLD_CLUSTER)
        return ask(stop, "This stop cannot be checked, because the cluster's feature level is too "
                         "old. This version serves only after `torc-admin upgrade`, which needs it "
                         "on all machines (docs/run/upgrading.md#clusters-older-than-023).");
    if (reach == NO_CLUSTER)
        return 0;
    subject_find(stop);
    if (stop->subject.node_count == 0 && stop->subject.has_router == NULL)
        return 0;
    int code = check(stop);
    /* The operator has accepted a pause of the only router, which has hidden the state of the shards. */
    if (code == 0 && stop->verdict.answer == ADMIN_STOP_NEVER && stop->subject.node_count > 0 &&
        strcmp(stop->verdict.reason, "last_router") == 0) {
        stop->subject.has_router = NULL;
        code = check(stop);
    }
    return code;
}

int admin_setup_guard(const struct admin_setup_machine *machine,
                      const struct admin_setup_process *processes, size_t count,
                      const struct admin_setup_guard *guard)
{
    static struct stop stop;
    int status;
    stop.machine = machine;
    stop.guard = guard;
    stop.count = 0;
    for (size_t i = 0; i < count; i++) {
        if (admin_setup_runs(machine, &processes[i]))
            stop.running[stop.count++] = &processes[i];
    }
    if (stop.count == 0)
        return 0;
    struct admin_text key_file = admin_path(machine->etc, "cluster.key");
    if (access(key_file.text, F_OK) != 0)
        key_file = admin_path(machine->etc, "router.key"); /* The machine has no nodes. */
    /* The calls start threads. This process must have none, since it forks the servers. */
    fflush(stdout);
    pid_t pid = fork();
    if (pid == 0) {
        (void)prctl(PR_SET_PDEATHSIG, SIGTERM);
        int code = decide(&stop, key_file.text);
        fflush(stdout);
        _exit(code);
    }
    if (pid < 0 || waitpid(pid, &status, 0) != pid)
        return admin_fail("cannot ask the cluster: %s", strerror(errno));
    if (!WIFEXITED(status))
        return admin_fail("the check has got signal %d; nothing was stopped", WTERMSIG(status));
    return WEXITSTATUS(status) != 0;
}
