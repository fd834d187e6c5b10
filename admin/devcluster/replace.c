/*
 * `dev replace` gives a process of a dev cluster an empty data directory, and lets the cluster fill it. The
 * process keeps its name and port, and becomes a node with a new number.
 */
#include <errno.h>
#include <ftw.h>
#include <string.h>
#include <unistd.h>

#include "admin/cli/frame.h"
#include "admin/cli/json.h"
#include "admin/cli/report.h"
#include "admin/client/view.h"
#include "admin/change/grow/commands.h"
#include "admin/devcluster/dev.h"
#include "admin/devcluster/ready.h"
#include "admin/devcluster/run_file.h"
#include "admin/devcluster/start.h"
#include "admin/devcluster/supervisor.h"

enum { ASK_MS = ADMIN_STOP_MS_MAX + 10000, READY_MS = 60000, OPEN_DIRS_MAX = 8 };

struct replacement {
    struct admin_dev dev;
    size_t index;
    char name[ADMIN_DEV_NAME_SIZE], address[ADMIN_DEV_ADDRESS_SIZE];
    uint32_t old_id, new_id;
    char old_dir[PATH_MAX + 32]; /* Keeps the old data until the new node votes. */
};

/* Finds the process by its name, or by the number of its node. */
static int find_process(struct replacement *job, const char *text)
{
    job->index = admin_dev_find(&job->dev, text);
    for (uint32_t i = 0; i < job->dev.node_count; i++) {
        uint32_t id = admin_dev_node_id(&job->dev, i);
        job->index = strcmp(admin_text("%u", id).text, text) == 0 ? i : job->index;
        job->new_id = id >= job->new_id ? id + 1 : job->new_id;
    }
    if (job->index >= job->dev.node_count)
        return admin_refuse("there is no node '%s' in %s; give a node's number, or s1 to s%u", text,
                            job->dev.dir, job->dev.node_count);
    if (admin_dev_replica_count(&job->dev) == 1)
        return admin_fail(
            "this cluster keeps one copy of each key, so no other node could fill a new one");
    ADMIN_STORE(job->name, "%s", admin_dev_name(&job->dev, job->index).text);
    ADMIN_STORE(job->address, "%s", admin_dev_address(&job->dev, job->index).text);
    return 0;
}

/* Takes the old and the new number from the map, and checks that the other nodes can fill the new one. */
static int check_view(struct replacement *job, struct admin_view *view)
{
    while (cluster_map_had_node(&view->map, job->new_id))
        job->new_id++;
    for (uint32_t i = 0; i < view->map.node_count; i++) {
        if (strcmp(view->map.nodes[i].address, job->address) != 0)
            continue;
        job->old_id = view->map.nodes[i].id;
        view->liveness[i] = CLUSTER_DEAD;
    }
    for (uint32_t g = 0; g < view->map.group_count; g++) {
        if (!cluster_repair_has_majority(&view->map, view->liveness, &view->map.groups[g]))
            return admin_fail(
                "without %s, shard %u has no majority; first start the nodes that %s shows as down",
                job->name, view->map.groups[g].id, ADMIN_COMMAND("dev ps"));
    }
    return 0;
}

static int check_cluster(struct replacement *job)
{
    static struct admin_view view;
    int code = admin_view_open(&view, &(struct admin_target_options){.dir = job->dev.dir});
    if (code == 0)
        code = check_view(job, &view);
    admin_view_close(&view);
    return code;
}

static int tell_supervisor(const struct replacement *job, const char *verb)
{
    struct admin_text reason;
    struct admin_text request = admin_text("%s %s", verb, job->name);
    return admin_supervisor_ask(&job->dev, request.text, ASK_MS, &reason) == 0
               ? 0
               : admin_fail("%s: %s", request.text, reason.text);
}

static int format_anew(struct replacement *job, const struct admin_binaries *binaries)
{
    struct admin_text dir = admin_dev_path(&job->dev, job->index, "");
    ADMIN_STORE(job->old_dir, "%s.node%u", dir.text, admin_dev_node_id(&job->dev, job->index));
    if (rename(dir.text, job->old_dir) == 0)
        fprintf(stderr, "The old data stays in %s until the new node votes.\n", job->old_dir);
    else if (errno != ENOENT)
        return admin_fail("%s cannot be renamed to %s: %s", dir.text, job->old_dir,
                          strerror(errno));
    job->dev.new_ids[job->index] = job->new_id;
    return admin_dev_format_node(&job->dev, binaries, (uint32_t)job->index) != 0 ||
           admin_dev_store(&job->dev) != 0 || admin_dev_write_settings(&job->dev) != 0;
}

static int run_command(int (*command)(int argc, char **argv), const char **arguments)
{
    int count = 0;
    while (arguments[count] != NULL)
        count++;
    return command(count, (char **)(uintptr_t)arguments);
}

static int start_new_node(struct replacement *job, const char *dir)
{
    static struct admin_binaries binaries;
    struct admin_run run;
    if (admin_dev_find_binaries(&binaries) != 0)
        return 2;
    admin_run_load(&job->dev, &run);
    if (admin_process_runs(run.supervisor, NULL))
        return check_cluster(job) != 0 || tell_supervisor(job, "stop") != 0 ||
               format_anew(job, &binaries) != 0 || tell_supervisor(job, "restart") != 0 ||
               admin_dev_wait_process(&job->dev, job->index, admin_now_ms() + READY_MS) != 0;
    if (admin_run_alive(&job->dev, &run, job->index))
        return admin_fail("%s runs without a supervisor; %s stops it", job->name,
                          ADMIN_COMMAND("dev down"));
    /* `dev up` refuses a cluster with a lost directory, so the new one comes first. */
    const char *up[] = {"up", "--dir", dir, "--detach", "--no-load", "--keep-level", NULL};
    return format_anew(job, &binaries) != 0 || run_command(admin_dev_up_main, up) != 0 ||
           check_cluster(job) != 0;
}

static int ask(struct replacement *job)
{
    struct admin_run run;
    admin_run_load(&job->dev, &run);
    if (admin_process_runs(run.supervisor, NULL) && check_cluster(job) != 0)
        return 1;
    if (access(admin_dev_path(&job->dev, job->index, "").text, F_OK) ==
        0) /* Otherwise the node has lost its replicas already. */
        admin_harm(ADMIN_ENDS_PROTECTION,
                   "%s becomes the empty node %u, and its shards have one replica less until the "
                   "other nodes have filled it. Its old data is then deleted.",
                   job->name, job->new_id);
    admin_json_plan(ADMIN_JSON("process", job->name, "node_then", job->new_id));
    return !admin_agree("Replace the node?");
}

static int remove_entry(const char *path, const struct stat *, int, struct FTW *)
{
    return remove(path);
}

int admin_dev_replace_main(int argc, char **argv)
{
    static struct replacement job;
    const char *dir = ".torc";
    const struct admin_option options[] = {
        ADMIN_CLUSTER_OPTION("--dir", "DIR", "the cluster's directory (.torc)", &dir),
    };
    static const struct admin_usage usage = {
        "torc-admin dev replace ID [--dir DIR]",
        "Gives process ID (s1, s2, ..., or its node's number) an empty data directory, and waits\n"
        "until the other nodes have filled it and its replicas vote. The node gets a new number.\n"
        "A cluster that does not run is started. With --json, the last line is that of `node "
        "replace`.\n" ADMIN_EXIT_HELP,
        "  torc-admin dev replace s2\n", 1, 1};
    int code = admin_options_read(&usage, ADMIN_OPTIONS(options), argc, argv, NULL);
    if (code >= 0)
        return code;
    code = admin_dev_need(dir, &job.dev);
    if (code == 0)
        code = find_process(&job, argv[1]);
    if (code == 0)
        code = ask(&job);
    bool json = admin_is_json; /* The commands that follow set that flag anew. */
    if (code == 0)
        code = start_new_node(&job, dir);
    if (code != 0)
        return code;
    struct admin_text old = admin_text("%u", job.old_id);
    const char *replace[] = {"replace", old.text, "--with", job.address,
                             "--dir",   dir,      "--yes",  json ? "--json" : NULL,
                             NULL};
    const char *add[] = {"add", job.address, "--dir", dir, "--yes", json ? "--json" : NULL, NULL};
    code = job.old_id != 0 ? run_command(admin_node_replace_main, replace)
                           : run_command(admin_node_add_main, add);
    if (code == 0 && nftw(job.old_dir, remove_entry, OPEN_DIRS_MAX, FTW_DEPTH | FTW_PHYS) != 0 &&
        errno != ENOENT)
        return admin_fail("%s cannot be deleted: %s", job.old_dir, strerror(errno));
    return code;
}
