/*
 * `dev grow` starts further nodes of a dev cluster, and runs `grow` for them. cluster.json counts these nodes as
 * joining until `grow` has ended. So a repeated command finishes an interrupted one, and adds no further nodes.
 */
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "admin/change/grow/commands.h"
#include "admin/change/rebalance/pace.h"
#include "admin/cli/directory.h"
#include "admin/cli/frame.h"
#include "admin/cli/json.h"
#include "admin/cli/report.h"
#include "admin/client/view.h"
#include "admin/devcluster/dev.h"
#include "admin/devcluster/ready.h"
#include "admin/devcluster/start.h"
#include "admin/devcluster/supervisor.h"

enum { ASK_MS = ADMIN_STOP_MS_MAX + 10000, READY_MS = 60000, OPTION_WORDS_MAX = 8 };

struct growth {
    const char *dir, *throttle;
    uint64_t count;
    struct admin_dev dev;
    uint32_t first_new; /* The nodes from this index on have no data directory yet. */
    uint32_t joiners[ADMIN_DEV_NODES_MAX], joiner_count; /* Indexes. */
};

/* Finds the nodes of an interrupted command, except those that the operator has drained or removed since. */
static void find_unfinished(struct growth *job, const struct cluster_map *map)
{
    const struct admin_dev *dev = &job->dev;
    for (uint32_t i = dev->node_count - dev->joining_count; i < dev->node_count; i++) {
        uint32_t id = admin_dev_node_id(dev, i);
        const struct cluster_map_node *node = cluster_map_find_node(map, id);
        if (node != NULL ? node->state == CLUSTER_NODE_ACTIVE : !cluster_map_had_node(map, id))
            job->joiners[job->joiner_count++] = i;
    }
}

/* Adds the nodes to job->dev, with numbers that neither the directory nor the cluster has used. Writes no file. */
static int plan_new(struct growth *job, const struct cluster_map *map)
{
    struct admin_dev *dev = &job->dev;
    if (dev->node_count + job->count > ADMIN_DEV_NODES_MAX)
        return admin_refuse("a dev cluster has at most %d nodes, and this one has %u",
                            ADMIN_DEV_NODES_MAX, dev->node_count);
    uint32_t id = 0;
    for (uint32_t i = 0; i < dev->node_count; i++)
        id = admin_dev_node_id(dev, i) > id ? admin_dev_node_id(dev, i) : id;
    while (job->joiner_count < job->count) {
        if (cluster_map_had_node(map, ++id))
            continue;
        dev->new_ids[dev->node_count] = id;
        job->joiners[job->joiner_count++] = dev->node_count++;
    }
    dev->added_count += job->joiner_count;
    dev->joining_count = job->joiner_count;
    return admin_dev_check_node_ports(dev, job->first_new);
}

static int plan(struct growth *job)
{
    static struct admin_view view;
    job->first_new = job->dev.node_count;
    int code = admin_view_open(&view, &(struct admin_target_options){.dir = job->dev.dir});
    if (code == 0)
        find_unfinished(job, &view.map);
    if (code == 0 && job->joiner_count == 0)
        code = plan_new(job, &view.map);
    admin_view_close(&view);
    json_t *nodes = json_array();
    for (uint32_t i = 0; i < job->joiner_count && code == 0; i++) {
        uint32_t index = job->joiners[i];
        struct admin_text name = admin_dev_name(&job->dev, index);
        struct admin_text address = admin_dev_address(&job->dev, index);
        fprintf(admin_out(), "%s at %s %s.\n", name.text, address.text,
                index < job->first_new
                    ? "gets the rest of its share: an earlier command has not finished"
                    : "starts as a new node, and gets its share");
        ADMIN_JSON_APPEND(nodes, "process", name.text, "node", admin_dev_node_id(&job->dev, index),
                          "address", address.text);
    }
    admin_json_plan(ADMIN_JSON("nodes", nodes));
    return code;
}

static int reload_supervisor(const struct admin_dev *dev)
{
    struct admin_text reason;
    if (admin_supervisor_ask(dev, "reload", ASK_MS, &reason) == 0)
        return 0;
    if (reason.text[0] == '\0')
        return admin_fail("no supervisor runs in %s; %s starts the cluster", dev->dir,
                          ADMIN_COMMAND("dev up"));
    return admin_fail("the supervisor cannot add nodes: %s. Run %s and %s first", reason.text,
                      ADMIN_COMMAND("dev down"), ADMIN_COMMAND("dev up"));
}

static int format_new(struct growth *job)
{
    static struct admin_binaries binaries;
    struct admin_dev *dev = &job->dev;
    int code = admin_dev_find_binaries(&binaries);
    for (uint32_t i = job->first_new; i < dev->node_count && code == 0; i++)
        code = admin_dev_format_node(dev, &binaries, i);
    if (code != 0)
        return code;
    return admin_dev_store(dev) != 0 || admin_dev_write_settings(dev) != 0 ||
           reload_supervisor(dev) != 0;
}

static int start_node(const struct admin_dev *dev, uint32_t index)
{
    if (admin_dev_ensure_process(dev, index) != 0)
        return 1;
    return admin_dev_wait_process(dev, index, admin_now_ms() + READY_MS);
}

static int give_shares(const struct growth *job)
{
    struct admin_text addresses[ADMIN_DEV_NODES_MAX];
    const char *words[OPTION_WORDS_MAX + ADMIN_DEV_NODES_MAX] = {"grow", "--dir", job->dir,
                                                                 "--yes"};
    int count = 4;
    if (admin_is_json)
        words[count++] = "--json";
    if (job->throttle != NULL) {
        words[count++] = "--throttle";
        words[count++] = job->throttle;
    }
    for (uint32_t i = 0; i < job->joiner_count; i++) {
        addresses[i] = admin_dev_address(&job->dev, job->joiners[i]);
        words[count++] = addresses[i].text;
    }
    return admin_grow_main(count, (char **)(uintptr_t)words);
}

static int grow(struct growth *job)
{
    struct admin_dev *dev = &job->dev;
    int code = admin_dev_need(job->dir, dev); /* Again, now under the lock. */
    if (code == 0) /* Without a supervisor that obeys, the command fails before any change. */
        code = reload_supervisor(dev);
    if (code == 0)
        code = plan(job);
    if (code == 0)
        code = admin_dry_run_stops() ? 1 : format_new(job);
    for (uint32_t i = 0; i < job->joiner_count && code == 0; i++)
        code = start_node(dev, job->joiners[i]);
    if (code == 0)
        code = give_shares(job);
    if (code == 0) /* `dev replace` may have changed the file meanwhile. */
        code = admin_dev_need(job->dir, dev);
    if (code != 0)
        return code;
    dev->joining_count = 0;
    return admin_dev_store(dev);
}

int admin_dev_grow_main(int argc, char **argv)
{
    static struct growth job = {.dir = ".torc", .count = 1};
    const struct admin_option options[] = {
        {"--count", ADMIN_OPTION_NUMBER, "N", "how many nodes to add (1)", &job.count, 1,
         ADMIN_DEV_NODES_MAX - 1},
        ADMIN_TEXT_OPTION("--throttle", "RATE",
                          "for the vnodes, as in `grow`; it stays until it is changed",
                          &job.throttle),
        ADMIN_CLUSTER_OPTION("--dir", "DIR", "the cluster's directory (.torc)", &job.dir),
    };
    static const struct admin_usage usage = {
        "torc-admin dev grow [--count N] [OPTIONS]",
        "Starts further nodes on this machine, and runs `grow` for them: it adds shards, and "
        "moves\n"
        "data and leaders until the new nodes have their share. `dev console` shows the moves.\n"
        "After an interruption, the next `dev grow` does the rest, and adds no node.\n"
        "\n"
        "Exit status, and the fields of --json: as those of `grow`.\n",
        "  torc-admin dev grow\n"
        "  torc-admin dev grow --count 3 --throttle 1MiB\n",
        0, 0};
    uint64_t rate;
    int code = admin_options_read(&usage, ADMIN_OPTIONS(options), argc, argv, NULL);
    if (code >= 0)
        return code;
    if ((job.throttle != NULL && admin_rate_read(job.throttle, &rate) != 0) ||
        admin_dev_need(job.dir, &job.dev) != 0)
        return 2;
    /* Two commands at once would give their nodes the same names. */
    int lock_fd = open(job.dev.dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (lock_fd < 0)
        return admin_fail("%s: %s", job.dev.dir, strerror(errno));
    code =
        !admin_lock(lock_fd)
            ? admin_fail("another `dev grow` runs in %s; wait until it has finished", job.dev.dir)
            : grow(&job);
    close(lock_fd);
    return code;
}
