#include "admin/devcluster/ready.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "admin/cli/interrupt.h"
#include "admin/cli/report.h"
#include "admin/cli/wait.h"
#include "admin/client/level.h"
#include "admin/client/map.h"
#include "admin/client/status.h"
#include "admin/client/target.h"
#include "admin/install/init/init.h"
#include "admin/configure/settings/upgrade.h"
#include "admin/inspect/status/history.h"
#include "lib/base/assert.h"
#include "admin/devcluster/ping.h"
#include "admin/devcluster/run_file.h"
#include "admin/devcluster/secure.h"
#include "admin/devcluster/start.h"
#include "admin/devcluster/supervisor.h"
#include "lib/base/slice.h"
#include "ring/cluster/map.h"

enum {
    VNODE_COUNT = 4096,
    PING_MS = 1000,
    PAUSE_MS = 50,
    ENDING_MS = 2000, /* Time that a process may take to end after it has failed. */
    TAIL_LINES = 8,
    ASK_MS = ADMIN_STOP_MS_MAX + 10000,
};

static void spec_make(const struct admin_dev *dev, struct admin_map_spec *ret_spec)
{
    memset(ret_spec, 0, sizeof(*ret_spec));
    TORC_ASSERT(admin_id_read(dev->cluster, strlen(dev->cluster), &ret_spec->cluster));
    ret_spec->node_count = dev->node_count;
    ret_spec->shard_count = dev->shard_count;
    ret_spec->replica_count = admin_dev_replica_count(dev);
    ret_spec->vnode_count = VNODE_COUNT;
    ret_spec->lease_ms = dev->lease_ms;
    ret_spec->protocols = dev->protocols;
    ret_spec->just_formatted = true;
    for (uint32_t i = 0; i < dev->node_count; i++) {
        struct cluster_map_node *node = &ret_spec->nodes[i];
        node->id = i + 1;
        ADMIN_STORE(node->address, "%s", admin_dev_address(dev, i).text);
        TORC_ASSERT(admin_id_read(dev->storage[i], strlen(dev->storage[i]), &node->storage));
    }
}

/* Returns true if the process has ended, after it has printed the end of its log. */
static bool process_ended(const struct admin_dev *dev, size_t index)
{
    struct admin_run run;
    admin_run_load(dev, &run);
    if (admin_run_alive(dev, &run, index))
        return false;
    struct admin_text log = admin_dev_path(dev, index, ".log");
    admin_fail("%s has exited; the last lines of %s:", admin_dev_name(dev, index).text, log.text);
    admin_process_print_tail(log.text, TAIL_LINES, "    ", stderr);
    return true;
}

/* A node that `recover` has declared lost counts too. `map` may be NULL. */
static bool has_left(const struct cluster_map *map, uint32_t id)
{
    const struct cluster_map_node *node = admin_map_node(map, id);
    return node != NULL ? node->lost : map != NULL && cluster_map_had_node(map, id);
}

/* The user may have deleted the data of a node that has left the cluster, or that was declared dead. */
static bool is_needed(const struct cluster_map *map, uint32_t id)
{
    const struct cluster_map_node *node = admin_map_node(map, id);
    return !has_left(map, id) && (node == NULL || node->state != CLUSTER_NODE_REMOVED);
}

/* Returns true if a process that the cluster needs does not run, after it has printed why. While `map` is NULL, it
 * is unknown whether a node without data is needed. */
static bool any_ended(const struct admin_dev *dev, const struct cluster_map *map, bool with_router)
{
    for (uint32_t i = 0; i < dev->node_count; i++) {
        if (!is_needed(map, admin_dev_node_id(dev, i)))
            continue;
        if (admin_dev_has_data(dev, i) ? process_ended(dev, i)
                                       : map != NULL && admin_dev_lost_data_fail(dev, i) != 0)
            return true;
    }
    return with_router && process_ended(dev, dev->node_count);
}

struct start {
    const struct admin_dev *dev;
    bool reported; /* The end of a process was reported. */
};

/* Returns true if waiting makes no sense any more: a process has ended, or Ctrl-C has come. */
static bool should_give_up(void *context)
{
    struct start *start = context;
    start->reported = start->reported || any_ended(start->dev, NULL, !start->dev->secure);
    return admin_is_interrupted() || start->reported;
}

/* Reports a process that ends shortly after the map was refused. That is often the cause: a process
 * whose port is taken cannot start, for example. Returns 1. */
static int report_failed_process(struct start *start)
{
    struct admin_wait wait = admin_wait_for(ENDING_MS, PAUSE_MS);
    while (!should_give_up(start) && admin_wait_next(&wait))
        continue;
    return 1;
}

int admin_dev_initialise(struct admin_dev *dev, uint64_t deadline_ms)
{
    static struct admin_map_spec spec;
    struct base_builder reason = base_builder_empty(base_allocator_system());
    struct start start = {.dev = dev};
    spec_make(dev, &spec);
    const struct admin_sending sending = {
        .deadline_ms = deadline_ms, .stop = should_give_up, .context = &start};
    const int code = admin_init_send(&spec, &sending, &reason);
    if (code != 0)
        admin_fail("the initial configuration was not accepted: %s", admin_long_text(&reason));
    base_builder_fini(&reason);
    if (code != 0)
        return report_failed_process(&start);
    dev->phase = ADMIN_DEV_READY;
    return admin_dev_store(dev);
}

/* Returns true if a node has another storage id than the one formatted here, after it has printed
 * that. */
static bool has_foreign_node(const struct admin_dev *dev, const struct admin_status *status)
{
    for (size_t i = 0; i < dev->node_count; i++) {
        const struct admin_node_report *report = NULL;
        for (size_t j = 0; j < status->count; j++) {
            if (strcmp(status->nodes[j].address, admin_dev_address(dev, i).text) == 0)
                report = status->nodes[j].report;
        }
        if (report == NULL)
            continue;
        struct admin_text storage =
            admin_id_text(report->storage.bytes, report->has_storage ? WIRE_ID_SIZE : 0);
        if (strcmp(storage.text, dev->storage[i]) == 0)
            continue;
        admin_fail("%s holds the data of another node: its storage id is %s, expected is %s; put "
                   "the right directory back",
                   admin_dev_path(dev, i, "").text, storage.text, dev->storage[i]);
        return true;
    }
    return false;
}

/* The result is in static memory. */
static struct admin_target *target_of(const struct admin_dev *dev)
{
    static struct admin_target target;
    memset(&target, 0, sizeof(target));
    TORC_ASSERT(admin_id_read(dev->cluster, strlen(dev->cluster), &target.cluster));
    for (uint32_t i = 0; i < dev->node_count; i++)
        ADMIN_STORE(target.addresses[target.count++], "%s", admin_dev_address(dev, i).text);
    return &target;
}

static bool router_answers(const struct admin_dev *dev)
{
    return dev->secure ? admin_secure_ping(dev, PING_MS) : admin_ping(dev->port, PING_MS);
}

/* A process still exists for a moment after `kill -9`, with that signal pending. */
static bool was_killed(pid_t pid)
{
    static const char field[] = "ShdPnd:";
    char line[256];
    FILE *in = fopen(admin_text("/proc/%d/status", (int)pid).text, "re");
    if (in == NULL)
        return true;
    uint64_t pending = 0;
    while (fgets(line, sizeof(line), in) != NULL) {
        if (base_starts_with(line, field))
            pending = strtoull(line + strlen(field), NULL, 16);
    }
    fclose(in);
    return (pending >> (SIGKILL - 1) & 1) != 0;
}

int admin_dev_ensure_process(const struct admin_dev *dev, size_t index)
{
    struct admin_text reason;
    struct admin_run run;
    admin_run_load(dev, &run);
    if (admin_run_alive(dev, &run, index) && !was_killed(run.processes[index].pid))
        return 0;
    struct admin_text name = admin_dev_name(dev, index);
    if (admin_supervisor_ask(dev, admin_text("restart %s", name.text).text, ASK_MS, &reason) != 0)
        return admin_fail("the supervisor does not start %s: %s", name.text, reason.text);
    return 0;
}

static int secure_router_start(const struct admin_dev *dev)
{
    if (admin_secure_admit_router(dev) != 0)
        return 1;
    return admin_dev_ensure_process(dev, admin_dev_find(dev, "r1"));
}

/* Only the running cluster knows which nodes have left it, so they are started with the others. */
static void former_nodes_stop(const struct admin_dev *dev, const struct cluster_map *map)
{
    struct admin_run run;
    admin_run_load(dev, &run);
    for (uint32_t i = 0; i < dev->node_count; i++) {
        struct admin_text reason;
        if (!has_left(map, admin_dev_node_id(dev, i)) || !admin_run_alive(dev, &run, i))
            continue;
        struct admin_text name = admin_dev_name(dev, i);
        if (admin_supervisor_ask(dev, admin_text("stop %s", name.text).text, ASK_MS, &reason) == 0)
            printf("%s has left the cluster, and stays down\n", name.text);
    }
}

/* Raises the level as far as the nodes allow, and prints that. `flaw` says what is in the way. Returns 0, or 1
 * after it has printed that an attempt has failed.
 * All nodes of one machine run one version. So a node that takes no part can be left out: no older torc will start on it. */
static int level_raise(const struct admin_status *status, uint64_t deadline_ms,
                       struct admin_text *flaw)
{
    struct admin_upgrade_options options = {.deadline_ms = deadline_ms};
    const struct cluster_map *map = status->map;
    for (size_t i = 0; i < map->node_count && options.without_count < ADMIN_UPGRADE_WITHOUT_MAX;
         i++) {
        const uint32_t id = map->nodes[i].id;
        if (!is_needed(map, id) || admin_report_is_in_trouble(admin_status_report(status, id)))
            options.without[options.without_count++] = id;
    }
    struct base_builder obstacles = base_builder_empty(base_allocator_system());
    struct admin_error error = {0};
    const struct admin_upgrade_plan plan = admin_upgrade_judge(status, &options, &obstacles);
    *flaw = admin_text("%s", plan.to == plan.from ? admin_long_text(&obstacles) : "");
    base_builder_fini(&obstacles);
    if (plan.to == plan.from)
        return 0;
    if (!admin_upgrade_raise(status, plan.to, &options, &error))
        return admin_fail("the feature level stays %u: %s; the next start tries again", plan.from,
                          error.text);
    printf("the cluster was made by an older torc, and has feature level %u now: older "
           "versions can no longer start on this data\n",
           plan.to);
    return 0;
}

/* An old cluster gets no leaders until it is raised. Returns as level_raise does. */
static int old_level_leave(const struct admin_status *status, bool keeps_level,
                           uint64_t deadline_ms, struct admin_text *flaw)
{
    if (keeps_level)
        return admin_fail("the data has feature level %u, and this version serves only from level "
                          "%d on. Without --keep-level the level is raised, and no older torc can "
                          "start on the data afterwards",
                          status->map->feature_level, TORC_LEVEL_SERVED);
    return level_raise(status, deadline_ms, flaw);
}

int admin_dev_wait_all(const struct admin_dev *dev, bool keeps_level, uint64_t deadline_ms)
{
    static struct admin_status status;
    struct admin_wait wait = admin_wait_until(deadline_ms, PAUSE_MS);
    for (bool has_router = !dev->secure;;) {
        /* Shards may have been added or removed since the cluster was made, so the map counts. */
        admin_status_discover(target_of(dev), &status);
        bool failed = any_ended(dev, status.map, has_router) || has_foreign_node(dev, &status);
        uint32_t shards = status.map == NULL ? dev->shard_count : admin_status_group_max(&status);
        struct admin_text flaw = admin_status_flaw(&status, shards);
        bool served = flaw.text[0] == '\0';
        if (!failed && admin_level_is_old(status.map)) {
            failed = old_level_leave(&status, keeps_level, deadline_ms, &flaw) != 0;
            served = false;
        }
        if (served && !failed)
            former_nodes_stop(dev, status.map);
        admin_status_free(&status);
        if (failed)
            return 1;
        if (served && !has_router && secure_router_start(dev) != 0)
            return 1;
        has_router = has_router || served;
        if (served && router_answers(dev))
            return 0;
        if (admin_is_interrupted())
            return admin_fail("interrupted before the cluster served");
        if (!admin_wait_next(&wait))
            return admin_fail("the cluster does not serve in time: %s",
                              served ? "the router does not answer PING" : flaw.text);
    }
}

void admin_dev_raise_level(const struct admin_dev *dev, uint64_t deadline_ms)
{
    static struct admin_status status;
    struct admin_text flaw;
    admin_status_discover(target_of(dev), &status);
    if (status.map != NULL)
        (void)level_raise(&status, deadline_ms, &flaw);
    admin_status_free(&status);
}

bool admin_dev_has_history(const struct admin_dev *dev)
{
    static struct admin_status status;
    admin_status_discover(target_of(dev), &status);
    bool is_on = admin_map_has_history(status.map);
    admin_status_free(&status);
    return is_on;
}

/* The first point of a large cluster takes as long as a backup, so a recorder without one has not failed. */
static int recorder_wait(const struct admin_dev *dev, size_t index, uint64_t deadline_ms)
{
    static struct admin_status status;
    const uint64_t began_ms = admin_unix_ms();
    struct admin_wait wait = admin_wait_until(deadline_ms, PAUSE_MS);
    while (!process_ended(dev, index)) {
        admin_status_gather(target_of(dev), &status);
        bool has_point = admin_history_point_ms(&status) >= began_ms;
        admin_status_free(&status);
        if (has_point)
            return 0;
        if (!admin_wait_next(&wait)) {
            printf("the recorder has no new point yet; %s shows its progress\n",
                   ADMIN_COMMAND("dev status"));
            return 0;
        }
    }
    return 1;
}

int admin_dev_wait_process(const struct admin_dev *dev, size_t index, uint64_t deadline_ms)
{
    static struct admin_status status;
    if (admin_dev_is_recorder(dev, index))
        return recorder_wait(dev, index, deadline_ms);
    struct admin_target *target = target_of(dev);
    if (!admin_dev_is_router(dev, index)) {
        memmove(target->addresses[0], target->addresses[index], sizeof(target->addresses[0]));
        target->count = 1;
    }
    struct admin_wait wait = admin_wait_until(deadline_ms, PAUSE_MS);
    for (;;) {
        bool answers;
        if (process_ended(dev, index))
            return 1;
        if (admin_dev_is_router(dev, index)) {
            answers = router_answers(dev);
        } else {
            admin_status_gather(target, &status);
            answers = status.nodes[0].report != NULL;
            admin_status_free(&status);
        }
        if (answers)
            return 0;
        if (!admin_wait_next(&wait))
            return admin_fail("%s runs and does not answer", admin_dev_name(dev, index).text);
    }
}
