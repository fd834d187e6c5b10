/* reference PAGE -- prints the manual's page `settings`, `counters`, `events`, `metrics` or `problems`. */
#include <stdio.h>
#include <string.h>

#include "admin/cli/limit_options.h"
#include "admin/inspect/status/rebuilds.h"
#include "lib/base/counters.h"
#include "lib/monitor/histogram.h"
#include "shard/move/mover.h"
#include "lib/net/net.h"
#include "paxos/consensus.h"
#include "router/command/local/local.h"
#include "router/driver/config.h"
#include "shard/driver/config.h"
#include "shard/machine/machine.h"
#include "shard/node/node.h"
#include "shard/store/log/log.h"
#include "shard/store/state/cache.h"
#include "shard/txn/voter.h"
#include "lib/wire/status_counters.h"

#define COUNT(array) (sizeof(array) / sizeof((array)[0]))

static void print_title(const char *title)
{
    printf("# %s\n\n"
           "<!-- Made from the lists in the code. Do not edit; run: "
           "bazel run //tests/rules/reference:write -->\n\n",
           title);
}

/* ---- Settings ---- */

static void print_program(const char *name, struct base_settings *settings)
{
    printf("\n## %s\n\n", name);
    base_settings_print_table(settings, stdout);
    base_settings_free(settings);
}

static void print_limits(void)
{
    struct admin_limit_options given = {0};
    const struct admin_option options[] = {ADMIN_LIMIT_OPTIONS(given)};
    puts("\n## Limits of the cluster\n\n"
         "These belong to the cluster map, and not to a process. `torc-admin init` takes them as "
         "options, and\n`torc-admin limits` shows or changes them.\n\n"
         "| option | values | meaning |\n|---|---|---|");
    for (size_t i = 0; i < COUNT(options); i++) {
        char min[BASE_UNITS_SIZE], max[BASE_UNITS_SIZE];
        printf("| `%s` | a size from %s to %s | %s |\n", options[i].name,
               base_spell_size(options[i].min, min), base_spell_size(options[i].max, max),
               options[i].help);
    }
    puts("\nOnly `torc-admin limits` takes `--string-size-max`, the limit of "
         "[long strings](../use/limits.md#long-strings).");
}

static void print_settings(void)
{
    struct shard_driver_config shard = {0};
    struct router_driver_config router = {0};
    print_title("Settings");
    puts(
        "A server reads its settings when it starts: from the YAML file of `--config FILE`, and "
        "then from each `--set NAME=VALUE`.\n"
        "`--check-config` says whether a start would take them, and prints their effective "
        "values. A router also shows them in\nCONFIG GET.\n\n"
        "The column `stored` says whether [`torc-admin config`](../run/configuring.md) can store a "
        "setting for the whole cluster, and when\na process applies a new value. A file and "
        "`--set` win over a stored value.\n\n"
        "Sizes have a unit (" BASE_SIZE_UNITS "), and so have durations (" BASE_DURATION_UNITS
        "): `1.5GiB`, `1h30m`. MB is 1,000,000 bytes.\n"
        "A whole number that counts time takes a duration too. In a "
        "file `log.level: warn` may also be\nwritten as `log: {level: warn}`.");
    print_program("torc-shard", shard_driver_settings(&shard));
    print_program("torc-router", router_driver_settings(&router));
    print_limits();
}

/* ---- Counters ---- */

static void print_head(const char *level, const char *heading)
{
    printf("\n%s %s\n\n| counter | kind | unit | meaning |\n|---|---|---|---|\n", level, heading);
}

static void print_row(const struct base_counter *row)
{
    printf("| `%s` | %s | %s | %s |\n", row->name != NULL ? row->name : row->field,
           row->kind == BASE_COUNTER_TOTAL ? "total" : "gauge", row->unit, row->help);
}

/* Prints the rows that have a name, or those that have none. */
static void print_rows(const struct base_counter *rows, size_t count, bool named)
{
    for (size_t i = 0; i < count; i++) {
        if ((rows[i].name != NULL) == named)
            print_row(&rows[i]);
    }
}

static void print_router(bool named)
{
    const struct base_counter *row;
    const char *section, *last = "";
    for (size_t i = 0; (row = router_info_counter(i, &section)) != NULL; i++) {
        if ((row->name != NULL) != named)
            continue;
        if (named && strcmp(section, last) != 0)
            print_head("###", section);
        last = section;
        print_row(row);
    }
}

#define PRINT_LIST(LIST, named)                                                                    \
    do {                                                                                           \
        static const struct base_counter rows[] = {LIST(BASE_COUNTER_ROW)};                        \
        print_rows(rows, COUNT(rows), named);                                                      \
    } while (0)

#define PRINT_HIDDEN(heading, LIST)                                                                \
    do {                                                                                           \
        print_head("###", heading);                                                                \
        PRINT_LIST(LIST, false);                                                                   \
    } while (0)

static void print_counters(void)
{
    print_title("Counters");
    puts("A *total* only rises, from 0 when its process starts. A *gauge* tells a present amount, "
         "or the largest one so far.\n\n"
         "## A router: INFO\n\n"
         "CONFIG RESETSTAT sets the counters of connections, commands and transactions to 0.\n"
         "[compatibility.md](compatibility.md#info) has the other fields.");
    print_router(true);
    print_head("##", "A node: torc-admin status --json");
    PRINT_LIST(WIRE_NODE_COUNTERS, true);
    PRINT_LIST(ADMIN_REBUILDS_COUNTERS, true);
    PRINT_LIST(SHARD_NODE_COUNTERS, true);
    puts("\nThese are fields of each element of `nodes`.");
    print_head("##", "A replica: torc-admin status --json");
    PRINT_LIST(WIRE_REPLICA_COUNTERS, true);
    puts("\nThese are fields of each element of `replicas`. `torc-admin status --help` describes "
         "the "
         "fields that are no counters.\n\n"
         "## Counters that no command lists\n\n"
         "Tests, log lines and the reports of `torc-admin` read these. They stand here under their "
         "names "
         "in the code.");
    print_head("###", "A router");
    print_router(false);
    PRINT_HIDDEN("A node", SHARD_NODE_COUNTERS);
    PRINT_LIST(WIRE_NODE_UNNAMED_COUNTERS, false);
    PRINT_HIDDEN("The connections of a process", NET_COUNTERS);
    PRINT_HIDDEN("The log of a node", STORE_LOG_STATS);
    PRINT_HIDDEN("The row cache of a node", STORE_CACHE_STATS);
    PRINT_HIDDEN("The clock of a leader", WIRE_REPLICA_UNNAMED_COUNTERS);
    PRINT_HIDDEN("The consensus of a replica", CONSENSUS_COUNTERS);
    PRINT_HIDDEN("The state machine of a replica", SHARD_MACHINE_COUNTERS);
    PRINT_HIDDEN("The votes of a leader in transactions", TXN_VOTER_COUNTERS);
    PRINT_HIDDEN("The moves of a leader", MOVE_MOVER_COUNTERS);
}

/* ---- Events ---- */

enum { DEBUG = 1, INFO = 2, WARN = 4, ERROR = 8 };
enum { NODE = 1, ROUTER = 2, SERVICES = 4, RECORDER = 8, STANDBY = 16, IMPORT = 32, CONSOLE = 64 };

/* Prints a cell with the names of the bits that are set. */
static void print_set(unsigned set, const char *const names[])
{
    for (unsigned bit = 0; set >> bit != 0; bit++) {
        if ((set >> bit & 1) != 0)
            printf("%s%s", names[bit], set >> bit == 1 ? " | " : ", ");
    }
}

static void print_events(void)
{
    static const char *const level_names[] = {"debug", "info", "warn", "error"};
    static const char *const program_names[] = {"node",    "router", "services", "recorder",
                                                "standby", "import", "console"};
    static const struct {
        const char *name;
        unsigned levels, programs;
        const char *help;
    } events[] = {
#define EVENT(name, levels, programs, help) {#name, (levels), (programs), (help)},
#include "lib/base/events.def"
#undef EVENT
    };
    print_title("Log events");
    puts("Nodes, routers and services write one line for each event to their "
         "[log](../run/monitoring.md#reading-the-logs):\n\n"
         "```\nts=2026-01-02T03:04:05.678Z level=info event=level_raised node=1 "
         "feature_level=8\n```\n\n"
         "Most warnings and errors have the field `why`, and many say in `remedy` what to do.\n\n"
         "The services are `torc-admin history record` (the recorder), `standby follow`, "
         "`import --follow` and `console`. Their own events have the field `text` instead, whose "
         "wording may change.\n\n"
         "| event | level | logged by | meaning |\n|---|---|---|---|");
    for (size_t i = 0; i < COUNT(events); i++) {
        printf("| `%s` | ", events[i].name);
        print_set(events[i].levels, level_names);
        print_set(events[i].programs, program_names);
        printf("%s |\n", events[i].help);
    }
}

/* ---- Problems ---- */

static void print_problems(void)
{
    static const struct {
        const char *code, *meaning, *advice, *page, *link;
    } problems[] = {
#define COMMAND(words) "`torc-admin " words "`"
#define PROBLEM(name, code, severity, subject, title, meaning, advice, page, link, ...)            \
    {#code, (meaning), (advice), (page), (link)},
#include "admin/inspect/status/problems.def"
#undef COMMAND
    };
    print_title("Problems");
    puts("`torc-admin status` gives each problem of a cluster one of the codes below. A code never "
         "changes its meaning, but later\nversions may add codes. `node` and `group` are fields of "
         "the "
         "problem in `status --json`, and null where they do not apply.\n"
         "[Monitoring](../run/monitoring.md#problems) says more.");
    for (size_t i = 0; i < COUNT(problems); i++)
        printf("\n## %s\n\n%s\n\n**What to do:** %s. See [%s](%s).\n", problems[i].code,
               problems[i].meaning, problems[i].advice, problems[i].link, problems[i].page);
}

/* ---- Metrics ---- */

static void print_metrics(void)
{
    static const char *const headings[] = {NULL, "Nodes", "Routers", "Nodes and routers"};
    static const unsigned order[] = {NODE | ROUTER, ROUTER, NODE};
    static const char COUNTER[] = "counter", GAUGE[] = "gauge", HISTOGRAM[] = "histogram";
    static const struct {
        const char *name, *type;
        unsigned programs;
        const char *labels, *help;
    } metrics[] = {
#define METRIC(name, type, programs, labels, help) {#name, (type), (programs), (labels), (help)},
#include "lib/base/units.h"
#include "lib/monitor/metrics.def"
#undef METRIC
    };
    print_title("Metrics");
    printf("Nodes and routers serve these at [`/metrics`](../run/monitoring.md). In their names a "
           "*group* is "
           "a shard. A node whose state is damaged has\nonly `torc_state_damaged` and some metrics "
           "of the first table. CONFIG RESETSTAT sets a router's counters of commands, errors\nand "
           "bytes of "
           "clients to 0.\n\nThe buckets of all histograms end at");
    for (size_t i = 0; i + 1 < MONITOR_BUCKETS; i++)
        printf("%s %g", i == 0 ? "" : ",", (double)monitor_bucket_us(i) / 1e6);
    puts(" and +Inf seconds.");
    for (size_t part = 0; part < COUNT(order); part++) {
        printf("\n## %s\n\n| metric | type | meaning |\n|---|---|---|\n", headings[order[part]]);
        for (size_t i = 0; i < COUNT(metrics); i++) {
            bool has_labels = metrics[i].labels[0] != '\0';
            if (metrics[i].programs == order[part])
                printf("| `torc_%s%s%s%s` | %s | %s |\n", metrics[i].name, has_labels ? "{" : "",
                       metrics[i].labels, has_labels ? "}" : "", metrics[i].type, metrics[i].help);
        }
    }
}

int main(int argc, char **argv)
{
    if (argc == 2 && strcmp(argv[1], "settings") == 0) {
        print_settings();
    } else if (argc == 2 && strcmp(argv[1], "counters") == 0) {
        print_counters();
    } else if (argc == 2 && strcmp(argv[1], "events") == 0) {
        print_events();
    } else if (argc == 2 && strcmp(argv[1], "metrics") == 0) {
        print_metrics();
    } else if (argc == 2 && strcmp(argv[1], "problems") == 0) {
        print_problems();
    } else {
        (void)fputs("usage: reference settings|counters|events|metrics|problems\n", stderr);
        return 2;
    }
    return 0;
}
