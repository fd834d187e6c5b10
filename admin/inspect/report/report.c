/*
 * The command `report`.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/utsname.h>
#include <unistd.h>

#include "admin/cli/json.h"
#include "admin/cli/report.h"
#include "admin/client/dev_file.h"
#include "admin/inspect/report/commands.h"
#include "admin/inspect/report/events.h"
#include "admin/inspect/status/show.h"
#include "lib/base/assert.h"
#include "lib/base/slice.h"
#include "lib/base/version.h"
#include "lib/base/whole_file.h"

enum { ASK_MS = 3000 };

struct report {
    struct admin_target target;
    struct admin_status status;
    /* In the order of the status's nodes. Each has one of the two. */
    json_t *answers[ADMIN_TARGET_NODES_MAX];
    const char *failures[ADMIN_TARGET_NODES_MAX];
    json_t *logs, *missing;
};

/* ---- Nodes ---- */

static json_t *events_json(struct base_bytes text)
{
    if (text.size == 0)
        return ADMIN_JSON("events", json_array(), "lines_left_out", json_integer(0));
    FILE *log = fmemopen((void *)text.data, text.size, "r");
    TORC_ASSERT(log != NULL);
    json_t *json = admin_report_events(log);
    fclose(log);
    return json;
}

/* Returns the series, without the lines of help. */
static json_t *metrics_json(struct base_bytes text)
{
    json_t *series = json_array();
    for (struct base_bytes rest = text; rest.size > 0;) {
        struct base_bytes line = base_slice_split(&rest, '\n');
        if (line.size > 0 && line.data[0] != '#')
            json_array_append_new(series, json_stringn((const char *)line.data, line.size));
    }
    return series;
}

static void ask_node(struct admin_caller *caller, size_t index, void *context)
{
    struct report *report = context;
    const struct admin_status_node *node = &report->status.nodes[index];
    if (node->report == NULL) {
        report->failures[index] = node->reason;
        return;
    }
    struct base_bytes events, metrics;
    enum torc_status status =
        admin_caller_ask_events(caller, node->address, ASK_MS, &events, &metrics);
    if (status != TORC_OK) {
        report->failures[index] = status == TORC_DENIED ? "sends its events only to an admin key"
                                                        : admin_caller_failure(caller, status);
        return;
    }
    report->answers[index] = ADMIN_JSON("node", admin_status_node_id(node), "address",
                                        node->address, "metrics", metrics_json(metrics));
    json_object_update_new(report->answers[index], events_json(events));
}

static json_t *nodes_json(struct report *report)
{
    json_t *nodes = json_array();
    admin_caller_on_denied(NULL); /* A viewer's key still gets the status. */
    admin_ask_each(&report->status.cluster, report->status.count, ask_node, report);
    for (size_t i = 0; i < report->status.count; i++) {
        if (report->answers[i] != NULL)
            json_array_append_new(nodes, report->answers[i]);
        else
            json_array_append_new(report->missing,
                                  json_sprintf("the node at %s %s", report->status.nodes[i].address,
                                               report->failures[i]));
    }
    return nodes;
}

static json_t *status_json(const struct admin_status *status)
{
    char *text;
    size_t size;
    FILE *out = open_memstream(&text, &size);
    TORC_ASSERT(out != NULL);
    admin_status_print_json(status, out);
    fclose(out);
    json_t *json = json_loadb(text, size, JSON_ALLOW_NUL, NULL);
    free(text);
    return json;
}

/* ---- Logs ---- */

static bool log_add(struct report *report, const char *path)
{
    FILE *log = strcmp(path, "-") == 0 ? stdin : fopen(path, "re");
    if (log == NULL)
        return false;
    json_t *json = admin_report_events(log);
    bool is_read = ferror(log) == 0;
    ADMIN_JSON_SET(json, "file", path);
    json_array_append_new(report->logs, json);
    if (log != stdin)
        fclose(log);
    return is_read;
}

/* These also have the router's events, and the last ones of a process that has crashed. */
static void dev_logs_add(struct report *report, const char *dir)
{
    static struct admin_dev dev;
    if (admin_dev_load(dir, &dev) != ADMIN_DEV_FOUND)
        return;
    for (size_t i = 0; i < admin_dev_process_count(&dev); i++) {
        (void)log_add(
            report, admin_dev_path(&dev, i, ".log").text); /* A process that never ran has none. */
    }
}

/* ---- The file ---- */

static int file_write(const char *path, const json_t *json)
{
    char *text = json_dumps(json, JSON_INDENT(1));
    TORC_ASSERT(text != NULL);
    const struct base_bytes parts[] = {base_bytes_text(text), base_bytes_text("\n")};
    const struct base_whole_file file = {
        .path = path, .mode = S_IRUSR | S_IWUSR, .must_be_new = true};
    int code = base_whole_file_write(&file, parts, 2) == BASE_WHOLE_FILE_FAILED
                   ? admin_fail("%s cannot be written: %s", path, strerror(errno))
                   : 0;
    free(text);
    return code;
}

static void summary_print(const struct report *report, const char *path)
{
    size_t count = json_array_size(report->missing);
    printf("Wrote %s: the status, the settings, and the events and metrics of %zu of %zu nodes.\n",
           path, report->status.count - count, report->status.count);
    for (size_t i = 0; i < count; i++)
        printf("  missing: %s\n", json_string_value(json_array_get(report->missing, i)));
    printf("It has no secrets, and no names or values of keys. It has the names and addresses of\n"
           "machines and clients, and the names of users and access keys.\n");
    if (json_array_size(report->logs) == 0)
        printf("For the events of a router, or of a node that is down, add its log with --log.\n");
}

static int collect(struct report *report, const char *path, bool is_json)
{
    struct utsname system = {0};
    (void)uname(&system);
    admin_status_discover(&report->target, &report->status);
    json_t *status = status_json(&report->status), *nodes = nodes_json(report);
    json_t *json = ADMIN_JSON(
        "made", admin_date(admin_unix_ms(), "").text, "tool",
        ADMIN_JSON("version", TORC_VERSION, "kernel", system.release, "machine", system.machine),
        "missing", json_incref(report->missing), "status", status != NULL ? status : json_null(),
        "nodes", nodes, "logs", json_incref(report->logs));
    TORC_ASSERT(json != NULL);
    int code = file_write(path, json);
    if (code == 0 && is_json)
        admin_json_print(ADMIN_JSON("file", path, "missing", json_incref(report->missing)));
    else if (code == 0)
        summary_print(report, path);
    json_decref(json);
    admin_status_free(&report->status);
    return code;
}

static const struct admin_usage usage = {
    "torc-admin report [FILE] [--log FILE]... [OPTIONS]",
    "Collects what a bug report needs into one new JSON file (torc-report-TIME.json): the status\n"
    "with all versions and settings, and each node's recent events and metrics. It works while\n"
    "nodes are down, lists what is missing, and changes nothing in the cluster.\n"
    "The file has no secrets, and no names or values of keys. Of a --log it takes only torc's\n"
    "events, without what clients have typed.\n"
    "\n"
    "Exit status: 0, the file is written; 1, it is not; 2, the command line is wrong.\n"
    "Fields of --json: file, missing[] (texts)\n",
    "  torc-admin report --profile prod\n"
    "  ssh a sudo journalctl -u 'torc-*' -n 5000 | torc-admin report --log - --profile prod\n",
    0, 1};

int admin_report_main(int argc, char **argv)
{
    static struct report report;
    struct admin_target_options where = {NULL, NULL};
    struct admin_texts logs = {.count = 0};
    bool is_json = false;
    const struct admin_option options[] = {
        ADMIN_TEXTS_OPTION("--log", "FILE",
                           "also take the newest 5,000 events of this log; -: standard input",
                           &logs),
        ADMIN_TARGET_OPTIONS(where),
        ADMIN_FLAG_OPTION("--json", "for programs", &is_json),
    };
    size_t count;
    int code = admin_options_read(&usage, ADMIN_OPTIONS(options), argc, argv, &count);
    if (code >= 0)
        return code;
    struct admin_text name =
        admin_text("torc-report-%llu.json", (unsigned long long)(admin_unix_ms() / 1000));
    const char *path = count == 1 ? argv[1] : name.text;
    if (access(path, F_OK) == 0)
        return admin_refuse("%s exists already; name a new file", path);
    code = admin_target_find(&where, &report.target);
    report.logs = json_array();
    report.missing = json_array();
    for (size_t i = 0; i < logs.count && code == 0; i++) {
        if (!log_add(&report, logs.items[i]))
            code = admin_refuse("%s cannot be read: %s", logs.items[i], strerror(errno));
    }
    if (code == 0 && report.target.dev)
        dev_logs_add(&report, where.dir != NULL ? where.dir : ".torc");
    if (code == 0)
        code = collect(&report, path, is_json);
    json_decref(report.logs);
    json_decref(report.missing);
    return code;
}
