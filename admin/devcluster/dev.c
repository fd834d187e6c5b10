#include "admin/devcluster/dev.h"

#include <jansson.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "admin/cli/json.h"
#include "admin/cli/options.h"
#include "admin/cli/report.h"
#include "admin/cli/table.h"
#include "admin/cli/wait.h"
#include "admin/client/dev_file.h"
#include "admin/client/keys.h"
#include "admin/devcluster/ready.h"
#include "admin/devcluster/run_file.h"
#include "admin/devcluster/start.h"
#include "admin/devcluster/supervisor.h"

enum {
    /* Time to stop the router, then the shards, and to answer. */
    ASK_DOWN_MS = 2 * ADMIN_STOP_MS_MAX + 10000,
    ASK_RESTART_MS = ADMIN_STOP_MS_MAX + 10000,
    RESTART_READY_MS = 60000,
};

static const char dir_default[] = ".torc";
#define DIR_OPTION(dir)                                                                            \
    ADMIN_CLUSTER_OPTION("--dir", "DIR", "the cluster's directory (.torc)", &(dir))

/* Reads a command line whose only option is --dir, and loads that cluster's file. Returns -1 if the
 * command should run, otherwise the exit status. */
static int dev_open(const struct admin_usage *usage, int argc, char **argv,
                    struct admin_dev *ret_dev)
{
    const char *dir = dir_default;
    const struct admin_option options[] = {DIR_OPTION(dir)};
    int code = admin_options_read(usage, options, 1, argc, argv, NULL);
    if (code >= 0)
        return code;
    code = admin_dev_need(dir, ret_dev);
    return code == 0 ? -1 : code;
}

/* ---- ps ---- */

static const char *role_of(const struct admin_dev *dev, size_t index, const char *of_node)
{
    return admin_dev_is_recorder(dev, index) ? "recorder"
           : admin_dev_is_router(dev, index) ? "router"
                                             : of_node;
}

static json_t *process_json(const struct admin_dev *dev, const struct admin_run *run, size_t index)
{
    bool router = admin_dev_is_router(dev, index), alive = admin_run_alive(dev, run, index);
    json_t *json = ADMIN_JSON("role", role_of(dev, index, "shard"), "id",
                              admin_dev_name(dev, index).text, "state", alive ? "running" : "down",
                              "pid", alive ? json_integer(run->processes[index].pid) : json_null(),
                              "log", admin_dev_path(dev, index, ".log").text);
    if (router) {
        ADMIN_JSON_SET(json, "resp", json_sprintf("127.0.0.1:%u", dev->port), "dir", dev->dir);
    } else if (admin_dev_is_recorder(dev, index)) {
        ADMIN_JSON_SET(json, "dir", admin_dev_file_path(dev, ADMIN_DEV_ARCHIVE).text);
    } else {
        ADMIN_JSON_SET(json, "addr", admin_dev_address(dev, index).text, "dir",
                       admin_dev_path(dev, index, "").text);
    }
    ADMIN_JSON_SET(json, "zone", admin_json_label(admin_dev_zone(dev, index).text));
    uint16_t http = run->http_ports[index];
    ADMIN_JSON_SET(json, "http", http == 0 ? json_null() : json_sprintf("127.0.0.1:%u", http));
    return json;
}

static void ps_print(const struct admin_dev *dev, const struct admin_run *run)
{
    struct admin_table table = admin_table("id\trole\tstate\t>pid\taddress\thttp\t?zone\tlog");
    for (size_t i = 0; i < admin_dev_process_count(dev); i++) {
        struct admin_text address = {"-"};
        bool router = admin_dev_is_router(dev, i), alive = admin_run_alive(dev, run, i);
        if (router)
            address = admin_text("127.0.0.1:%u (%s)", dev->port, dev->secure ? "TLS" : "RESP");
        else if (i < dev->node_count)
            address = admin_dev_address(dev, i);
        struct admin_text http = {"-"};
        if (run->http_ports[i] != 0)
            http = admin_text("127.0.0.1:%u", run->http_ports[i]);
        struct admin_text pid = admin_text(alive ? "%d" : "-", (int)run->processes[i].pid);
        admin_table_row(&table, "%s\t%s\t%s\t%s\t%s\t%s\t%s\t%s", admin_dev_name(dev, i).text,
                        role_of(dev, i, "node"), alive ? "running" : "down", pid.text, address.text,
                        http.text, admin_dev_zone(dev, i).text,
                        admin_dev_path(dev, i, ".log").text);
    }
    admin_table_print(&table, stdout);
    if (!admin_process_runs(run->supervisor, NULL))
        printf("no supervisor runs\n");
}

int admin_dev_ps_main(int argc, char **argv)
{
    const char *dir = dir_default;
    bool json = false;
    const struct admin_option options[] = {
        DIR_OPTION(dir),
        ADMIN_FLAG_OPTION("--json", "for programs", &json),
    };
    static const struct admin_usage usage = {
        "torc-admin dev ps [--dir DIR] [--json]",
        "Lists the processes of a dev cluster, running or down, and the addresses at which "
        "they\nserve /metrics, /healthz and /readyz.\n" ADMIN_EXIT_HELP,
        "  torc-admin dev ps\n"
        "  torc-admin dev ps --json | jq -r '.[] | select(.state == \"down\") | .id'\n",
        0, 0};
    int code = admin_options_read(&usage, ADMIN_OPTIONS(options), argc, argv, NULL);
    struct admin_dev dev;
    struct admin_run run;
    if (code >= 0)
        return code;
    code = admin_dev_need(dir, &dev);
    if (code != 0)
        return code;
    admin_run_load(&dev, &run);
    if (!json) {
        ps_print(&dev, &run);
        return 0;
    }
    json_t *list = json_array();
    for (size_t i = 0; i < admin_dev_process_count(&dev); i++)
        json_array_append_new(list, process_json(&dev, &run, i));
    admin_json_write(list, JSON_INDENT(2), stdout);
    return 0;
}

/* ---- restart ---- */

int admin_dev_restart_main(int argc, char **argv)
{
    static const struct admin_usage usage = {
        "torc-admin dev restart ID [--dir DIR]",
        "Stops process ID (s1, s2, ..., r1, h1) if it runs, starts it, and waits until it works.\n",
        "  torc-admin dev restart s2\n"
        "  torc-admin dev restart r1 --dir ../cluster\n",
        1, 1};
    struct admin_dev dev;
    int code = dev_open(&usage, argc, argv, &dev);
    if (code >= 0)
        return code;
    struct admin_text reason;
    size_t index = admin_dev_find(&dev, argv[1]);
    if (index == SIZE_MAX)
        return admin_refuse(
            "there is no process '%s' in %s; the nodes are s1 to s%u, the router is r1%s", argv[1],
            dev.dir, dev.node_count, dev.history ? ", the recorder is h1" : "");
    struct admin_text request = admin_text("restart %s", argv[1]);
    code = admin_keys_load(dev.dir);
    if (code == 0 && !admin_dev_is_recorder(&dev, index))
        code = admin_dev_check_settings(&dev, index);
    if (code != 0)
        return code;
    if (admin_supervisor_ask(&dev, request.text, ASK_RESTART_MS, &reason) != 0) {
        if (reason.text[0] == '\0')
            return admin_fail("no supervisor runs in %s, so nothing can be restarted; %s starts "
                              "everything (after %s, if processes still run)",
                              dev.dir, ADMIN_COMMAND("dev up"), ADMIN_COMMAND("dev down"));
        return admin_fail("restart %s: %s", argv[1], reason.text);
    }
    if (admin_dev_wait_process(&dev, index, admin_now_ms() + RESTART_READY_MS) != 0)
        return 1;
    printf("%s runs\n", argv[1]);
    return 0;
}

/* ---- down ---- */

/* Ends the processes that a dead supervisor left behind. Returns false if there are none. */
static bool orphans_end(const struct admin_dev *dev)
{
    struct admin_run run;
    bool found = false;
    admin_run_load(dev, &run);
    for (size_t i = 0; i < admin_dev_process_count(dev); i++) {
        if (admin_run_alive(dev, &run, i))
            found = true;
        else
            memset(&run.processes[i], 0, sizeof(run.processes[i]));
    }
    if (found) {
        admin_supervisor_stop(dev, &run, SIZE_MAX, stderr);
        memset(&run.supervisor, 0, sizeof(run.supervisor));
        admin_run_store(dev, &run);
    }
    return found;
}

int admin_dev_down_main(int argc, char **argv)
{
    static const struct admin_usage usage = {"torc-admin dev down [--dir DIR]",
                                             "Stops all processes of a dev cluster, also those "
                                             "whose supervisor has died. The data stays.\n",
                                             "  torc-admin dev down\n"
                                             "  torc-admin dev down --dir ../cluster\n",
                                             0, 0};
    struct admin_dev dev;
    int code = dev_open(&usage, argc, argv, &dev);
    if (code >= 0)
        return code;
    struct admin_text reason;
    bool asked = admin_supervisor_ask(&dev, "down", ASK_DOWN_MS, &reason) == 0;
    /* The supervisor answers shortly before it releases the lock. */
    struct admin_wait wait = admin_wait_for(asked ? ADMIN_STOP_MS_MAX : 0, 10 /* pause_ms */);
    int lock_fd = admin_supervisor_lock(&dev);
    while (lock_fd == -1 && admin_wait_next(&wait))
        lock_fd = admin_supervisor_lock(&dev);
    if (lock_fd < 0)
        return admin_fail("the supervisor of %s does not exit: %s; wait a little, and run %s again",
                          dev.dir, reason.text[0] == '\0' ? "it does not answer" : reason.text,
                          ADMIN_COMMAND("dev down"));
    bool orphans = orphans_end(&dev);
    close(lock_fd);
    if (asked)
        printf("all processes of %s have exited\n", dev.dir);
    else if (orphans)
        printf("the supervisor of %s had died; its processes have exited\n", dev.dir);
    else
        printf("nothing runs in %s\n", dev.dir);
    return 0;
}
