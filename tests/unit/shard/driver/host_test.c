#include "shard/driver/host.h"

#include <criterion/criterion.h>
#include <getopt.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "lib/base/log.h"
#include "lib/net/call.h"
#include "shard/driver/format.h"
#include "tests/lib/scratch.h"
#include "tests/lib/simple_map.h"
#include "tests/lib/test_body.h"
#include "tests/unit/lib/net/endpoint.h"

/* One torc-shard process without a map: its start and end, its address and its settings.
 * tests/cluster has the tests of several nodes. */

#define CLUSTER "00112233445566778899aabbccddeeff"

enum { CALL_MS = 5000, DIR_SIZE = SCRATCH_PATH_SIZE + 32, TEXT_SIZE = 16384 };

static char scratch[SCRATCH_PATH_SIZE], dir[DIR_SIZE];

struct process {
    pid_t pid;
    int log;
    char text[TEXT_SIZE]; /* Its log lines. */
    char address[128];    /* Empty: it did not start. */
};

static void format(const char *path)
{
    char *argv[] = {"format", "--dir", (char *)(uintptr_t)path, "--cluster", CLUSTER,
                    "--node", "2",     "--segment-size",        "20971520"};
    optind = 1; /* getopt starts anew. */
    /* Formatting starts RocksDB's threads. A node that this process forked afterwards would wait for them in vain. */
    int status;
    pid_t formatter = fork();
    if (formatter == 0)
        _exit(shard_driver_format(sizeof(argv) / sizeof(argv[0]), argv));
    cr_assert_eq(waitpid(formatter, &status, 0), formatter);
    cr_assert_eq(status, 0);
}

static void set_up(void)
{
    scratch_make(scratch);
    snprintf(dir, sizeof(dir), "%s/data", scratch);
    format(dir);
}

static void tear_down(void)
{
    scratch_remove(scratch);
}

static void run(const char *path, const char *const *sets, int log)
{
    struct shard_driver_config config = {0};
    struct base_settings_error error;
    struct base_settings *settings = shard_driver_settings(&config);
    char dir_set[DIR_SIZE + 8];
    snprintf(dir_set, sizeof(dir_set), "dir=%s", path);
    bool good = base_settings_set(settings, "cluster=" CLUSTER, &error) == TORC_OK &&
                base_settings_set(settings, "node=2", &error) == TORC_OK &&
                base_settings_set(settings, dir_set, &error) == TORC_OK &&
                base_settings_set(settings, "listen=tcp://127.0.0.1:*", &error) == TORC_OK;
    for (size_t i = 0; sets[i] != NULL; i++)
        good = good && base_settings_set(settings, sets[i], &error) == TORC_OK;
    base_log_open(BASE_LOG_INFO, log);
    signal(SIGPIPE, SIG_IGN);
    int code = good ? shard_host_run(&config) : 9;
    base_settings_free(settings);
    _exit(code);
}

/* Reads its log until that has the text, or ends. */
static bool read_until(struct process *process, const char *text)
{
    size_t size = strlen(process->text);
    while (strstr(process->text, text) == NULL && size < TEXT_SIZE - 1) {
        ssize_t got = read(process->log, process->text + size, TEXT_SIZE - 1 - size);
        if (got <= 0)
            return false;
        size += (size_t)got;
        process->text[size] = '\0';
    }
    return strstr(process->text, text) != NULL;
}

/* Runs a node in a child until it has started or ended. */
static void start_in(struct process *process, const char *path, const char *const *sets)
{
    int ends[2];
    memset(process, 0, sizeof(*process));
    cr_assert_eq(pipe(ends), 0);
    process->pid = fork();
    cr_assert_geq(process->pid, 0);
    if (process->pid == 0) {
        close(ends[0]);
        run(path, sets, ends[1]);
    }
    close(ends[1]);
    process->log = ends[0];
    if (!read_until(process, "event=started"))
        return;
    const char *at = strstr(strstr(process->text, "event=started"), "listen=");
    cr_assert_not_null(at);
    sscanf(at, "listen=%127[^ \n]", process->address);
}

static void start(struct process *process)
{
    start_in(process, dir, (const char *const[]){NULL});
}

/* Sends the signal, unless 0, and returns the exit status. */
static int end(struct process *process, int number)
{
    int status;
    if (number != 0)
        cr_assert_eq(kill(process->pid, number), 0);
    read_until(process, "no such line: up to the end");
    cr_assert_eq(waitpid(process->pid, &status, 0), process->pid);
    close(process->log);
    return WIFEXITED(status) ? WEXITSTATUS(status) : -WTERMSIG(status);
}

static void expect_says(const struct process *process, const char *text)
{
    cr_assert_not_null(strstr(process->text, text), "no '%s' in: %s", text, process->text);
}

/* ---- Life ---- */

/* A running node answers with its number and incarnation, also after a restart. */
TEST_BODY(shard_driver_host, status_is_answered, set_up, tear_down)
{
    struct wire_id cluster = {.bytes = {0x00, 0x11, 0x22, 0x33, 0x44, 0x55, 0x66, 0x77, 0x88, 0x99,
                                        0xaa, 0xbb, 0xcc, 0xdd, 0xee, 0xff}};
    for (uint32_t life = 1; life <= 2; life++) {
        struct process process;
        struct net_client *client;
        struct wire_envelope answer;
        const ProtobufCMessage *body;
        Torc__Wire__StatusRequest request = TORC__WIRE__STATUS_REQUEST__INIT;
        start(&process);
        cr_assert_neq(process.address[0], '\0', "%s", process.text);
        cr_assert_eq(net_client_open(process.address, &cluster, &client), TORC_OK);
        cr_assert_eq(net_client_call(client, WIRE_TYPE_STATUS_REQUEST, &request.base,
                                     base_bytes_of(NULL, 0), WIRE_TYPE_STATUS, CALL_MS, &answer,
                                     &body),
                     TORC_OK);
        const Torc__Wire__StatusReply *reply = (const Torc__Wire__StatusReply *)body;
        cr_assert_eq(reply->node, 2);
        cr_assert_eq(reply->incarnation, life);
        cr_assert_not(reply->initialised);
        cr_assert_eq(reply->n_replicas, 0);
        net_client_close(client);
        cr_assert_eq(end(&process, SIGTERM), 0, "%s", process.text);
    }
}

/* A node does not answer messages for another cluster. */
TEST_BODY(shard_driver_host, another_cluster_is_not_answered, set_up, tear_down)
{
    struct wire_id cluster = {.bytes = {1}};
    struct process process;
    struct net_client *client;
    struct wire_envelope answer;
    const ProtobufCMessage *body;
    Torc__Wire__StatusRequest request = TORC__WIRE__STATUS_REQUEST__INIT;
    start(&process);
    cr_assert_eq(net_client_open(process.address, &cluster, &client), TORC_OK);
    cr_assert_eq(net_client_call(client, WIRE_TYPE_STATUS_REQUEST, &request.base,
                                 base_bytes_of(NULL, 0), WIRE_TYPE_STATUS, 500, &answer, &body),
                 TORC_TIMEOUT);
    net_client_close(client);
    cr_assert_eq(end(&process, SIGTERM), 0);
}

/* Gives the node its first map, with the nodes 1 and 3 at these endpoints. */
static void send_first_map(const struct process *process, const struct endpoint peers[2],
                           const struct wire_id *cluster)
{
    struct net_client *client;
    struct wire_envelope answer;
    const ProtobufCMessage *body;
    struct cluster_map map;
    Torc__Wire__StatusRequest request = TORC__WIRE__STATUS_REQUEST__INIT;
    Torc__Wire__Init init = TORC__WIRE__INIT__INIT;
    cr_assert_eq(net_client_open(process->address, cluster, &client), TORC_OK);
    cr_assert_eq(net_client_call(client, WIRE_TYPE_STATUS_REQUEST, &request.base,
                                 base_bytes_of(NULL, 0), WIRE_TYPE_STATUS, CALL_MS, &answer, &body),
                 TORC_OK);
    simple_map_init(&map, 3, 1, 4);
    map.cluster = *cluster;
    map.nodes[1].storage = answer.storage;
    for (size_t i = 0; i < 2; i++)
        snprintf(map.nodes[2 * i].address, CLUSTER_ADDRESS_SIZE, "%s", net_address(peers[i].net));
    init.map = simple_map_message(&map);
    const Torc__Wire__Result *result;
    do { /* The node is busy until it has marked its data with the map's level. */
        cr_assert_eq(net_client_call(client, WIRE_TYPE_INIT, &init.base, base_bytes_of(NULL, 0),
                                     WIRE_TYPE_RESULT, CALL_MS, &answer, &body),
                     TORC_OK);
        result = (const Torc__Wire__Result *)body;
    } while (result->status == TORC_BUSY);
    cr_assert_eq(result->status, TORC_OK, "%s", result->text);
    torc__wire__map__free_unpacked(init.map, NULL);
    cluster_map_fini(&map);
    net_client_close(client);
}

static void welcome_as(struct endpoint *peer, const struct wire_id *cluster, uint8_t node,
                       const Torc__Wire__Welcome *welcome)
{
    uint8_t body[64], message[WIRE_ENVELOPE_SIZE + sizeof(body)];
    const struct wire_envelope envelope = {
        .type = WIRE_TYPE_WELCOME,
        .cluster = *cluster,
        .storage = {{node}},
        .node = node,
        .incarnation = 1,
        .number = 1,
        .body = base_bytes_of(body, torc__wire__welcome__pack(welcome, body))};
    wire_envelope_write(&envelope, message);
    cr_assert_eq(
        net_answer(peer->net, peer->route, base_bytes_of(message, wire_envelope_size(&envelope))),
        TORC_OK);
}

/* Two answers come on the connection to node 1, and each would end the node with its own words. The one
 * in the name of node 3 does not count. */
TEST_BODY(shard_driver_host, a_peer_answers_only_for_itself, set_up, tear_down)
{
    const struct wire_id cluster = {.bytes = {0x00, 0x11, 0x22, 0x33, 0x44, 0x55, 0x66, 0x77, 0x88,
                                              0x99, 0xaa, 0xbb, 0xcc, 0xdd, 0xee, 0xff}};
    static struct endpoint peers[2];
    struct process process;
    Torc__Wire__Welcome longer_log = TORC__WIRE__WELCOME__INIT, foreign = TORC__WIRE__WELCOME__INIT;
    longer_log.seen_batch = 1000000;
    foreign.status = TORC_FOREIGN;
    start(&process);
    endpoint_setup();
    endpoint_open(&peers[0], "tcp://127.0.0.1:*");
    endpoint_open(&peers[1], "tcp://127.0.0.1:*");
    send_first_map(&process, peers, &cluster);
    ENDPOINT_RUN_UNTIL(peers[0].requests > 0);
    welcome_as(&peers[0], &cluster, 3, &longer_log);
    welcome_as(&peers[0], &cluster, 1, &foreign);
    cr_assert_eq(end(&process, 0), 1, "%s", process.text);
    expect_says(&process, "another storage id");
    cr_assert_null(strstr(process.text, "expected_batch"), "%s", process.text);
    endpoint_close(&peers[0]);
    endpoint_close(&peers[1]);
    endpoint_teardown();
}

/* SIGTERM and SIGINT both end the process in order. */
TEST_BODY(shard_driver_host, signals_end_the_process, set_up, tear_down)
{
    static const int numbers[] = {SIGTERM, SIGINT};
    for (size_t i = 0; i < 2; i++) {
        struct process process;
        start(&process);
        cr_assert_eq(end(&process, numbers[i]), 0, "%s", process.text);
        expect_says(&process, "event=stopping");
        expect_says(&process, "event=stopped node=2 status=0");
    }
}

/* After SIGKILL the next process can open the directory. */
TEST_BODY(shard_driver_host, a_killed_process_starts_again, set_up, tear_down)
{
    struct process process;
    start(&process);
    cr_assert_eq(end(&process, SIGKILL), -SIGKILL);
    start(&process);
    expect_says(&process, "incarnation=2");
    cr_assert_eq(end(&process, SIGTERM), 0);
}

/* ---- Refusals ---- */

/* A port in use is an error that names it, and the directory is unlocked afterwards. */
TEST_BODY(shard_driver_host, a_taken_port_is_named, set_up, tear_down)
{
    char other[DIR_SIZE], listen[160];
    struct process process, second;
    start(&process);
    snprintf(listen, sizeof(listen), "listen=%s", process.address);
    snprintf(other, sizeof(other), "%s/other", scratch);
    format(other);
    start_in(&second, other, (const char *const[]){listen, NULL});
    cr_assert_eq(second.address[0], '\0');
    cr_assert_eq(end(&second, 0), 1);
    expect_says(&second, "event=listen_failed");
    expect_says(&second, process.address);
    cr_assert_eq(end(&process, SIGTERM), 0);
}

/* A supervisor gives up after status 1, but an address may still arrive. Such tries do not open the directory. */
TEST_BODY(shard_driver_host, a_missing_address_is_worth_another_start, set_up, tear_down)
{
    static const char *const sets[] = {"listen=tcp://203.0.113.77:7401",
                                       "http.listen=203.0.113.77:9401"};
    struct process process;
    for (size_t i = 0; i < sizeof(sets) / sizeof(sets[0]); i++) {
        start_in(&process, dir, (const char *const[]){"insecure=true", sets[i], NULL});
        if (process.address[0] != '\0') {
            cr_assert_eq(end(&process, SIGTERM), 0);
            cr_skip_test("this machine lets processes listen on any address (ip_nonlocal_bind)");
        }
        cr_assert_eq(end(&process, 0), 75);
        expect_says(&process, "event=listen_failed");
        expect_says(&process, strchr(sets[i], '=') + 1);
    }
    start(&process);
    expect_says(&process, " incarnation=1 ");
    cr_assert_eq(end(&process, SIGTERM), 0);
}

/* A second process on the same directory refuses to start, and the first goes on. */
TEST_BODY(shard_driver_host, a_directory_has_one_process, set_up, tear_down)
{
    struct process process, second;
    start(&process);
    start(&second);
    cr_assert_eq(end(&second, 0), 1);
    expect_says(&second, "event=refused");
    expect_says(&second, "lock");
    cr_assert_eq(end(&process, SIGTERM), 0);
}

/* Addresses other than loopback need `insecure`, and each start with it logs a warning. */
TEST_BODY(shard_driver_host, other_addresses_need_insecure, set_up, tear_down)
{
    struct process process;
    start_in(&process, dir, (const char *const[]){"listen=tcp://0.0.0.0:*", NULL});
    cr_assert_eq(end(&process, 0), 1);
    expect_says(&process, "event=listen_failed");
    expect_says(&process, "insecure");
    start_in(&process, dir, (const char *const[]){"insecure=true", NULL});
    expect_says(&process, "event=insecure");
    expect_says(&process, "anybody");
    cr_assert_eq(end(&process, SIGTERM), 0);
}

/* A start never makes a data directory. */
TEST_BODY(shard_driver_host, a_start_makes_no_directory, set_up, tear_down)
{
    struct process process;
    scratch_remove(dir);
    start(&process);
    cr_assert_eq(end(&process, 0), 1);
    expect_says(&process, "event=refused");
    expect_says(&process, dir);
    cr_assert_neq(access(dir, F_OK), 0);
}

/* The start refuses timing that breaks a rule of consensus. */
TEST_BODY(shard_driver_host, impossible_timing_is_refused, set_up, tear_down)
{
    struct process process;
    start_in(
        &process, dir,
        (const char *const[]){"heartbeat_interval_ms=200ms", "election_timeout_ms=300ms", NULL});
    cr_assert_eq(end(&process, 0), 1);
    expect_says(&process, "heartbeat_interval_ms must be at most a third of election_timeout_ms");
}

/* ---- The program ---- */

/* Runs the program, and reads its output and errors into `text`. */
static int program(const char *arguments, char text[TEXT_SIZE])
{
    char command[4 * DIR_SIZE];
    const char *data = getenv("TEST_SRCDIR");
    snprintf(command, sizeof(command), "%s%s %s 2>&1", data == NULL ? "bazel-bin" : data,
             data == NULL ? "/shard/driver/torc-shard" : "/torc/shard/driver/torc-shard",
             arguments);
    FILE *out = popen(command, "r");
    cr_assert_not_null(out);
    text[fread(text, 1, TEXT_SIZE - 1, out)] = '\0';
    int status = pclose(out);
    return WIFEXITED(status) ? WEXITSTATUS(status) : -1;
}

/* An error in a settings file has file, line and column. A good file is printed. */
TEST_BODY(shard_driver_host, check_config_names_the_place, set_up, tear_down)
{
    char arguments[2 * DIR_SIZE], expected[2 * DIR_SIZE], content[2 * DIR_SIZE];
    static char text[TEXT_SIZE];
    scratch_write(scratch, "bad.yaml",
                  "node: 2\ncluster: " CLUSTER "\ndir: data\nflush_bytes: 1 fish\n");
    snprintf(arguments, sizeof(arguments), "--config %s/bad.yaml --check-config", scratch);
    cr_assert_eq(program(arguments, text), 2, "%s", text);
    snprintf(expected, sizeof(expected), "%s/bad.yaml:4:14", scratch);
    cr_assert_not_null(strstr(text, expected), "%s", text);
    cr_assert_not_null(strstr(text, "flush_bytes"), "%s", text);
    snprintf(content, sizeof(content), "node: 2\ncluster: " CLUSTER "\ndir: %s\n", dir);
    scratch_write(scratch, "good.yaml", content);
    snprintf(arguments, sizeof(arguments),
             "--config %s/good.yaml --set memory=512MiB --check-config", scratch);
    cr_assert_eq(program(arguments, text), 0, "%s", text);
    cr_assert_not_null(strstr(text, "flush_bytes: '50MiB'  # auto"), "%s", text);
}

/* Adds lines to a good file, and reads what --check-config and a start say. */
static void expect_flaw(const char *lines, const char *flaw)
{
    char arguments[2 * DIR_SIZE], content[4 * DIR_SIZE];
    static char text[TEXT_SIZE];
    snprintf(content, sizeof(content), "node: 2\ncluster: " CLUSTER "\ndir: %s\n%s", dir, lines);
    scratch_write(scratch, "odd.yaml", content);
    snprintf(arguments, sizeof(arguments), "--config %s/odd.yaml --check-config", scratch);
    cr_assert_eq(program(arguments, text), 2, "%s", text);
    cr_assert_not_null(strstr(text, flaw), "%s", text);
    snprintf(arguments, sizeof(arguments), "--config %s/odd.yaml", scratch);
    cr_assert_eq(program(arguments, text), 2, "%s", text);
    cr_assert_not_null(strstr(text, "event=refused"), "%s", text);
    cr_assert_not_null(strstr(text, flaw), "%s", text);
}

/* --check-config refuses the same settings as a start, with the same text. It names the settings
 * that do not fit together, and their values. */
TEST_BODY(shard_driver_host, check_config_and_starts_refuse_the_same, set_up, tear_down)
{
    expect_flaw("heartbeat_interval_ms: 200ms\n",
                "odd.yaml:4: heartbeat_interval_ms (200ms) must be at most a third of "
                "election_timeout_ms (300ms)");
    expect_flaw("election_timeout_ms: 149\n",
                "odd.yaml:4: heartbeat_interval_ms (50ms) must be at most a third of "
                "election_timeout_ms (149ms)");
    expect_flaw(
        "log_size_max: 128MiB\nmemory: 4GiB\n",
        "odd.yaml:4: log_size_max (128MiB) must be at least 672MiB: 8 log segments of 20MiB "
        "and 4 times flush_bytes (128MiB)");
    expect_flaw("listen: tcp://0.0.0.0:*\n", "insecure: true");
    expect_flaw("listen: tcp://localhost:7401\n", "tcp://127.0.0.1:7401");
    expect_flaw("listen: tcp://127.0.0.1:0\n", "tcp://127.0.0.1:7401");
}

/* --check-config reads the data directory too, and refuses a missing one like a start. */
TEST_BODY(shard_driver_host, check_config_reads_the_directory, set_up, tear_down)
{
    char arguments[4 * DIR_SIZE];
    static char text[TEXT_SIZE];
    static const char common[] = "--set cluster=" CLUSTER " --check-config --set";
    snprintf(arguments, sizeof(arguments), "%s node=3 --set dir=%s", common, dir);
    cr_assert_eq(program(arguments, text), 2, "%s", text);
    cr_assert_not_null(strstr(text, "expected node 3, found node 2"), "%s", text);
    for (unsigned start = 0; start < 2; start++) {
        const char *also = start == 0 ? "--check-config" : "";
        snprintf(arguments, sizeof(arguments),
                 "--set cluster=" CLUSTER " --set node=2 --set dir=%s/none %s", dir, also);
        cr_assert_eq(program(arguments, text), 2, "%s", text);
        cr_assert_not_null(strstr(text, "does not exist: make it with `torc-shard format`"), "%s",
                           text);
        snprintf(arguments, sizeof(arguments),
                 "--set cluster=" CLUSTER " --set node=2 --set dir= %s", also);
        cr_assert_eq(program(arguments, text), 2, "%s", text);
        cr_assert_not_null(strstr(text, "dir (empty) must be the data directory"), "%s", text);
    }
}

/* A wrong command line is an error that shows the usage. */
Test(shard_driver_host, wrong_command_lines_are_refused)
{
    static char text[TEXT_SIZE];
    cr_assert_eq(program("", text), 2, "%s", text);
    cr_assert_eq(program("start", text), 2, "%s", text);
    cr_assert_eq(program("--help", text), 0, "%s", text);
    cr_assert_not_null(strstr(text, "torc-shard format"), "%s", text);
    cr_assert_not_null(strstr(text, "log_size_max"), "%s", text);
    cr_assert_eq(program("format --help", text), 0, "%s", text);
    cr_assert_not_null(strstr(text, "--cluster HEX32"), "%s", text);
}
