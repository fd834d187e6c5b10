#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "admin/cli/directory.h"
#include "admin/cli/interrupt.h"
#include "admin/cli/report.h"
#include "admin/client/keys.h"
#include "admin/client/map.h"
#include "admin/client/target.h"
#include "admin/install/init/map.h"
#include "admin/devcluster/data/dataset.h"
#include "admin/devcluster/data/digest.h"
#include "admin/devcluster/data/load.h"
#include "admin/devcluster/dev.h"
#include "admin/devcluster/ready.h"
#include "admin/devcluster/run_file.h"
#include "admin/devcluster/secure.h"
#include "admin/devcluster/start.h"
#include "admin/devcluster/supervisor.h"
#include "ring/token.h"

enum {
    READY_MS_MAX = 50000,
    FIRST_POINT_MS_MAX = 30000,
    SAMPLE_COUNT = 100,
    SAMPLE_KEY_SIZE = 40,
    STOP_ASK_MS = 2 * ADMIN_STOP_MS_MAX + 10000
};

struct up {
    const char *dir, *load_file;
    bool detach, no_load, respawn, keep_level, secure, history;
    uint64_t port, cluster_port, nodes, shards, zones, lease_ms, segment_size; /* 0: not given. */
    struct admin_protocol_options protocol_options;
    struct admin_protocols protocols;
    struct admin_texts sets;
    /* The content of load_file. It is read before anything is made or started. */
    struct admin_dataset data;
    bool verbatim;
    struct admin_dev dev;
    bool fresh; /* The first start in this directory. */
    pid_t supervisor;
    /* A loaded key, for the commands to try. "": there is none. */
    char sample_key[SAMPLE_KEY_SIZE];
};

/* ---- Before anything runs ---- */

static int change_refuse(const char *option, const char *made_with)
{
    return admin_refuse("this cluster was made with %s %s, which cannot change; leave %s away, or "
                        "make another cluster in another --dir",
                        option, made_with, option);
}

static int addition_refuse(const struct admin_dev *dev, const char *option)
{
    return admin_refuse("the cluster in %s was made without %s, which cannot change; leave %s "
                        "away, or make another cluster in another --dir",
                        dev->dir, option, option);
}

static int option_keep(const char *option, uint64_t given, uint64_t made_with)
{
    return given == 0 || given == made_with
               ? 0
               : change_refuse(option, admin_text("%lu", (unsigned long)made_with).text);
}

static int name_keep(const char *option, const char *given, const char *made_with)
{
    return given == NULL || strcmp(given, made_with) == 0 ? 0 : change_refuse(option, made_with);
}

/* Reads the description of the cluster in the directory, or makes one from the options. */
static int dev_choose(struct up *up)
{
    switch (admin_dev_load(up->dir, &up->dev)) {
    case ADMIN_DEV_ABSENT:
        up->fresh = true;
        up->dev.port = (uint16_t)(up->port == 0 ? ADMIN_DEV_PORT_DEFAULT : up->port);
        up->dev.node_count = (uint32_t)(up->nodes == 0 ? 3 : up->nodes);
        up->dev.shard_count = (uint32_t)(up->shards == 0 ? 3 : up->shards);
        up->dev.lease_ms = (uint32_t)up->lease_ms;
        up->dev.protocols = up->protocols;
        up->dev.secure = up->secure;
        up->dev.segment_size = up->segment_size;
        up->dev.zone_count = (uint32_t)up->zones;
        if (up->dev.zone_count > up->dev.node_count)
            return admin_refuse("%u zones need at least as many nodes; give --nodes %u",
                                up->dev.zone_count, up->dev.zone_count);
        return 0;
    case ADMIN_DEV_FOUND:
        break;
    case ADMIN_DEV_FOREIGN:
        return 2;
    }
    if (up->dev.phase == ADMIN_DEV_FORMATTING)
        return admin_fail("the first start in %s was interrupted while its data directories were "
                          "made; nothing was ever stored there: remove it and start again",
                          up->dev.dir);
    if (up->segment_size != 0)
        return admin_refuse("--segment-size can only be given at the first start in a directory; "
                            "leave it out");
    if (up->secure && !up->dev.secure)
        return addition_refuse(&up->dev, "--secure");
    if (up->zones != 0 && up->dev.zone_count == 0)
        return addition_refuse(&up->dev, "--zones");
    int code = option_keep("--port", up->port, up->dev.port);
    if (code == 0 && up->nodes != up->dev.node_count)
        code = option_keep("--nodes", up->nodes, up->dev.node_count - up->dev.added_count);
    if (code == 0)
        code = option_keep("--shards", up->shards, up->dev.shard_count);
    if (code == 0)
        code = option_keep("--zones", up->zones, up->dev.zone_count);
    if (code == 0)
        code = option_keep("--lease", up->lease_ms, up->dev.lease_ms);
    if (code == 0)
        code = name_keep("--consensus", up->protocol_options.consensus,
                         admin_consensus_name(up->dev.protocols.consensus));
    if (code == 0)
        code = name_keep("--commit", up->protocol_options.commit,
                         admin_commit_name(up->dev.protocols.commit));
    return code;
}

/* Fails if processes of an earlier start still run, because their supervisor was killed. */
static int orphans_refuse(const struct admin_dev *dev)
{
    struct admin_run run;
    admin_run_load(dev, &run);
    for (size_t i = 0; i < admin_dev_process_count(dev); i++) {
        if (admin_run_alive(dev, &run, i))
            return admin_fail(
                "%s (pid %d) of %s still runs although its supervisor has exited; %s stops it",
                admin_dev_name(dev, i).text, (int)run.processes[i].pid, dev->dir,
                ADMIN_COMMAND("dev down"));
    }
    return 0;
}

/* Locks the directory. Returns the descriptor of the lock, or a negative exit status after it has
 * printed what is wrong. */
static int dir_take(struct up *up)
{
    if (mkdir(up->dir, 0755) != 0 && errno != EEXIST)
        return -admin_fail("--dir %s: %s", up->dir, strerror(errno));
    int code = dev_choose(up); /* Before the lock, which would write into a foreign directory. */
    if (code != 0)
        return -code;
    int lock_fd = admin_supervisor_lock(&up->dev);
    if (lock_fd == -1)
        admin_fail("a cluster runs in %s already; %s shows it, %s stops it, another needs another "
                   "--dir and --port",
                   up->dev.dir, ADMIN_COMMAND("dev status"), ADMIN_COMMAND("dev down"));
    if (lock_fd < 0)
        return -1;
    code = dev_choose(up); /* Again, since another process may have made the cluster meanwhile. */
    if (code == 0)
        code = orphans_refuse(&up->dev);
    if (code == 0)
        return lock_fd;
    close(lock_fd);
    return -code;
}

static bool is_set(const struct admin_texts *sets, const char *prefix)
{
    for (size_t i = 0; i < sets->count; i++) {
        if (strncmp(sets->items[i], prefix, strlen(prefix)) == 0)
            return true;
    }
    return false;
}

static int cluster_port_set(const struct up *up, struct admin_texts *router_sets)
{
    static struct admin_text set;
    if (router_sets->count == ADMIN_TEXTS_MAX)
        return admin_refuse("--cluster-port counts as a --set, and there are too many");
    set = admin_text("resp.cluster_listen=127.0.0.1:%u", (unsigned)up->cluster_port);
    router_sets->items[router_sets->count++] = set.text;
    return 0;
}

/* Notes in cluster.json whether the cluster has a recorder, so that `ps` and `down` know it. */
static int recorder_note(struct admin_dev *dev, bool has_recorder)
{
    if (dev->history == has_recorder)
        return 0;
    dev->history = has_recorder;
    return admin_dev_store(dev);
}

/* A node without data cannot start. The router of a secure cluster waits until the nodes have its password. */
static bool stays_down(const struct admin_dev *dev, size_t index)
{
    return admin_dev_is_router(dev, index) ? dev->secure : !admin_dev_has_data(dev, index);
}

/* Prepares the directory and starts the supervisor with all processes. */
static int processes_start(struct up *up)
{
    static struct admin_binaries binaries;
    static struct admin_supervisor_plan plan;
    static char own_binary[PATH_MAX];
    int code = admin_dev_find_binaries(&binaries);
    if (code != 0)
        return code;
    if (realpath("/proc/self/exe", own_binary) == NULL)
        return admin_fail("/proc/self/exe: %s", strerror(errno));
    int lock_fd = dir_take(up);
    if (lock_fd < 0)
        return -lock_fd;
    code = admin_dev_check_ports(&up->dev);
    if (code == 0)
        code = up->fresh ? admin_dev_format(&up->dev, &binaries) : admin_dev_check_dirs(&up->dev);
    if (code == 0 && up->dev.secure)
        code = admin_secure_make_files(&up->dev);
    if (code == 0)
        code = admin_keys_load(up->dev.dir);
    if (code == 0)
        code = admin_dev_write_settings(&up->dev);
    if (code == 0)
        code = admin_dev_sort_sets(&up->dev, &binaries, &up->sets, &plan.shard_sets,
                                   &plan.router_sets);
    if (code == 0 && up->cluster_port != 0)
        code = cluster_port_set(up, &plan.router_sets);
    if (code == 0 && up->history)
        code = recorder_note(&up->dev, true);
    if (code != 0) {
        close(lock_fd);
        return code;
    }
    plan.dev = &up->dev;
    plan.shard_binary = binaries.shard;
    plan.router_binary = binaries.router;
    plan.admin_binary = own_binary;
    plan.respawn = up->respawn;
    for (size_t i = 0; i <= up->dev.node_count; i++)
        plan.stays_down[i] = stays_down(&up->dev, i);
    plan.http = !is_set(&up->sets, "http.listen=");
    plan.detached = up->detach;
    up->supervisor = admin_supervisor_start(&plan, lock_fd);
    return up->supervisor == 0 ? 1 : 0;
}

/* ---- Data ---- */

/* Prints how many of the loaded keys each shard has. */
static void spread_print(const struct admin_dev *dev, const struct admin_dataset *dataset)
{
    static struct admin_target target;
    struct admin_target_options where = {NULL, dev->dir};
    uint64_t counts[ADMIN_DEV_SHARDS_MAX + 1] = {0};
    struct cluster_map *map;
    if (admin_target_open(&where, &target, &map) != 0)
        return;
    for (size_t i = 0; i < dataset->count; i++) {
        uint64_t token = ring_token(dataset->pairs[i].key, map->vnode_bits);
        uint32_t vnode = ring_vnode(token, map->vnode_bits);
        uint32_t group = map->owners[vnode];
        counts[group <= ADMIN_DEV_SHARDS_MAX ? group : 0]++;
    }
    for (size_t i = 0; i < map->group_count; i++) {
        uint32_t group = map->groups[i].id;
        if (group != 0 && group <= ADMIN_DEV_SHARDS_MAX)
            printf("  shard %-3u %12s keys  %5.1f%%\n", group, admin_count(counts[group]).text,
                   100.0 * (double)counts[group] / (double)dataset->count);
    }
    admin_map_free(map);
}

/* Addresses of the nodes, for libtorc. */
struct seeds {
    struct admin_text addresses[ADMIN_DEV_NODES_MAX];
    const char *list[ADMIN_DEV_NODES_MAX];
};

/* The result points into `dev` and `seeds`. */
static struct admin_load_target load_target(const struct admin_dev *dev, struct seeds *seeds)
{
    for (uint32_t i = 0; i < dev->node_count; i++) {
        seeds->addresses[i] = admin_dev_address(dev, i);
        seeds->list[i] = seeds->addresses[i].text;
    }
    return (struct admin_load_target){.cluster = dev->cluster,
                                      .seeds = seeds->list,
                                      .seed_count = dev->node_count,
                                      .cluster_file =
                                          admin_keys() != NULL ? admin_keys()->cluster_path : NULL,
                                      .key_file = admin_keys_path()};
}

static int dataset_load(const struct up *up, const struct admin_dataset *dataset,
                        const char *digest_path)
{
    struct admin_load_result result;
    struct seeds seeds;
    struct admin_load_target target = load_target(&up->dev, &seeds);
    struct admin_text count = admin_count(dataset->count);
    struct admin_text bytes = admin_bytes(dataset->bytes);
    printf("loading %s keys (%s) from %s\n", count.text, bytes.text, dataset->source);
    fflush(stdout);
    int code = admin_digest_write(digest_path, ADMIN_DIGEST_LOADING, dataset);
    if (code == 0)
        code = admin_load_run(&target, dataset, &result);
    if (code == 0)
        code = admin_digest_write(digest_path, ADMIN_DIGEST_LOADED, dataset);
    if (code != 0)
        return code;
    printf("loaded %s keys (%s) in %s: %s keys/s", count.text, bytes.text,
           admin_duration(result.elapsed_ms).text,
           admin_count(dataset->count * 1000 / (result.elapsed_ms + 1)).text);
    if (result.retried > 0)
        printf(" (%s sent again)", admin_count(result.retried).text);
    printf("\n");
    spread_print(&up->dev, dataset);
    return 0;
}

/* Remembers a key for the commands to try, unless a shell would need quotes for it. */
static void sample_keep(struct up *up, struct base_bytes key)
{
    if (key.size >= sizeof(up->sample_key))
        return;
    memcpy(up->sample_key, key.data, key.size);
    up->sample_key[key.size] = '\0';
    if (strspn(up->sample_key, ADMIN_SHELL_PLAIN) != key.size)
        up->sample_key[0] = '\0';
}

/* The loaded keys now belong to the user, who may change them, or close the cluster for a restore. So whatever the
 * comparison finds, the start continues. */
static int loaded_compare(struct up *up, const struct admin_digest *digest)
{
    struct seeds seeds;
    struct admin_load_target target = load_target(&up->dev, &seeds);
    if (up->load_file != NULL && !admin_digest_matches(digest, &up->data))
        return admin_refuse("%s was loaded into %s already; --load fills a new cluster only "
                            "(another --dir)",
                            digest->source, up->dev.dir);
    (void)admin_load_check(&target, digest, SAMPLE_COUNT);
    sample_keep(up, digest->entries[digest->count / 2].key);
    return 0;
}

/* Loads the file of --load or the sample data, for the first time or after an interruption. */
static int data_fill(struct up *up, const struct admin_digest *digest, const char *digest_path)
{
    struct admin_dataset dataset = up->data;
    int code = 0;
    if (up->load_file == NULL && !admin_dataset_read_sample(&dataset)) {
        printf("there is no sample data to load, since `apt-cache dumpavail` lists no packages; "
               "--load FILE loads a file\n");
        return digest->state != ADMIN_DIGEST_LOADING
                   ? 0
                   : admin_fail("loading %s was interrupted: --load the same data, or pass "
                                "--no-load to continue with what is there",
                                digest->source);
    }
    if (digest->state == ADMIN_DIGEST_LOADING && !admin_digest_matches(digest, &dataset))
        code = admin_fail("loading %s was interrupted, and that data is not what %s has now, "
                          "so it cannot be resumed: --load the same data, or remove %s and "
                          "start again, or pass --no-load to continue with what is there",
                          digest->source, dataset.source, up->dev.dir);
    else if (digest->state == ADMIN_DIGEST_LOADING)
        printf("the load was interrupted; every key is set again\n");
    if (code == 0)
        code = dataset_load(up, &dataset, digest_path);
    sample_keep(up, dataset.pairs[dataset.count / 2].key);
    if (up->load_file == NULL)
        admin_dataset_free(&dataset);
    return code;
}

/* After a first start with --no-load, the sample data must not overwrite the user's keys, or mix with them. */
static bool takes_sample_data(const struct up *up)
{
    struct seeds seeds;
    struct admin_load_target target = load_target(&up->dev, &seeds);
    uint64_t count;
    return up->fresh || (admin_load_count(&target, &count) == 0 && count == 0);
}

static int data_load(struct up *up)
{
    struct admin_digest digest;
    struct admin_text path = admin_dev_file_path(&up->dev, "load.digest");
    int code = admin_digest_read(path.text, &digest);
    if (code != 0)
        return code;
    if (digest.state == ADMIN_DIGEST_LOADED)
        code = loaded_compare(up, &digest);
    else if (digest.state == ADMIN_DIGEST_LOADING || up->load_file != NULL || takes_sample_data(up))
        code = data_fill(up, &digest, path.text);
    admin_digest_free(&digest);
    return code;
}

/* ---- Running ---- */

static void client_hint_print(const struct admin_dev *dev, const char *command,
                              const char *argument)
{
    printf("  ");
    if (dev->secure)
        admin_secure_print_client(dev, stdout);
    else
        printf("redis-cli -p %u", dev->port);
    printf(" %s %s\n", command, argument);
}

struct size {
    uint32_t nodes, shards;
};

/* Nodes and shards may have been added or removed since the cluster was made. */
static struct size size_now(const struct up *up)
{
    const struct admin_dev *dev = &up->dev;
    static struct admin_target target;
    const struct admin_target_options where = {NULL, dev->dir};
    struct cluster_map *map;
    if (up->fresh || admin_target_open(&where, &target, &map) != 0)
        return (struct size){dev->node_count, dev->shard_count};
    const struct size size = {map->node_count, map->group_count - 1};
    admin_map_free(map);
    return size;
}

static void hints_print(const struct up *up)
{
    unsigned port = up->dev.port;
    const struct size size = size_now(up);
    printf("\ntorc runs: %u nodes, %u shards of %u replicas, Redis clients at 127.0.0.1:%u, data "
           "in %s\n",
           size.nodes, size.shards, admin_dev_replica_count(&up->dev), port, up->dev.dir);
    if (up->cluster_port != 0)
        printf("cluster and Sentinel clients connect to 127.0.0.1:%u\n",
               (unsigned)up->cluster_port);
    if (up->dev.zone_count > 1)
        printf("its nodes are in the zones z1 to z%u\n", up->dev.zone_count);
    if (up->dev.lease_ms > 0)
        printf("reads are answered under leases of %u ms: they trust the clocks\n",
               up->dev.lease_ms);
    if (up->dev.protocols.consensus == CLUSTER_CONSENSUS_RAFT)
        printf("its shards run Raft, unless they were added with --consensus paxos\n");
    if (up->dev.protocols.commit == CLUSTER_COMMIT_THREE_PHASE)
        printf("warning: " ADMIN_THREE_PHASE_WARNING "\n");
    if (up->dev.secure)
        printf("its processes use keys; clients need TLS with " ADMIN_SECURE_CA_CERT
               ", and the password in the file `" ADMIN_SECURE_PASSWORD "`\n");
    if (up->dev.history)
        printf("its history of the last day is in %s/" ADMIN_DEV_ARCHIVE "\n", up->dev.dir);
    printf("\nto try:\n");
    if (up->sample_key[0] != '\0')
        client_hint_print(&up->dev, "get", up->sample_key);
    client_hint_print(&up->dev, "incr", "visits");
    client_hint_print(&up->dev, "scan", "0");
    const char *separator = strcmp(up->dir, ".torc") == 0 ? "" : " --dir ";
    const char *dir = separator[0] == '\0' ? "" : up->dir;
    /* An installed torc-admin has no ./dev. */
    const char *dev = getenv("TORC_DEV") != NULL ? "./dev" : "torc-admin dev";
    printf("  %s status%s%s\n", dev, separator, dir);
    printf("  %s admin%s%s -- key visits\n", dev, separator, dir);
    printf("  %s ps%s%s      then kill -9 one, look at status, %s restart ID%s%s\n", dev, separator,
           dir, dev, separator, dir);
    printf("  %s console%s%s      prints the address of a web page about the cluster\n", dev,
           separator, dir);
    printf("  %s grow%s%s      adds a node, while that page shows the data move\n", dev, separator,
           dir);
    if (up->detach)
        printf("\n%s down%s%s stops it\n", dev, separator, dir);
    else
        printf("\nCtrl-C stops it\n");
    fflush(stdout);
}

static int all_end(const struct up *up)
{
    struct admin_text reason;
    fprintf(stderr, "torc-admin: ending all processes\n");
    if (admin_supervisor_ask(&up->dev, "down", STOP_ASK_MS, &reason) != 0)
        return admin_fail("the supervisor could not stop them: %s; %s does", reason.text,
                          ADMIN_COMMAND("dev down"));
    waitpid(up->supervisor, NULL, 0);
    return 0;
}

/* Waits until a signal asks the command to end, and then ends all processes. Also returns if the
 * supervisor has ended. */
static int foreground_wait(const struct up *up)
{
    sigset_t signals, before;
    sigemptyset(&signals);
    sigaddset(&signals, SIGINT);
    sigaddset(&signals, SIGTERM);
    sigaddset(&signals, SIGHUP);
    sigaddset(&signals, SIGCHLD);
    sigprocmask(SIG_BLOCK, &signals, &before);
    int code = 0;
    while (!admin_is_interrupted()) {
        if (waitpid(up->supervisor, NULL, WNOHANG) == up->supervisor) {
            struct admin_run run;
            admin_run_load(&up->dev, &run);
            sigprocmask(SIG_SETMASK, &before, NULL);
            if (run.supervisor.pid == 0)
                return 0; /* `dev down` has ended it. */
            return admin_fail(
                "the supervisor died; the cluster's processes still run, %s stops them",
                ADMIN_COMMAND("dev down"));
        }
        sigsuspend(&before);
    }
    sigprocmask(SIG_SETMASK, &before, NULL);
    printf("\n");
    fflush(stdout);
    code = all_end(up);
    if (code == 0)
        printf("all processes have exited; the data stays in %s\n", up->dev.dir);
    return code;
}

static void child_note(int number)
{
    (void)number; /* The handler only makes sigsuspend return. */
}

static void signals_prepare(void)
{
    admin_interrupt_catch(ADMIN_INTERRUPT_HANGUP | ADMIN_INTERRUPT_EINTR);
    const struct sigaction action = {.sa_handler = child_note,
                                     .sa_flags = SA_RESTART | SA_NOCLDSTOP};
    sigaction(SIGCHLD, &action, NULL);
    signal(SIGPIPE, SIG_IGN);
}

/* A history stays on from one start to the next, until `history stop` has ended it. */
static int recorder_start(struct up *up)
{
    if (!up->history && !admin_dev_has_history(&up->dev))
        return recorder_note(&up->dev, false);
    const size_t index = admin_dev_find(&up->dev, "h1");
    if (admin_dev_ensure_process(&up->dev, index) != 0)
        return 1;
    return admin_dev_wait_process(&up->dev, index, admin_now_ms() + FIRST_POINT_MS_MAX);
}

/* ---- A cluster that runs already ---- */

/* During its first start, a cluster belongs to the command that makes it. */
static bool runs_already(const struct up *up)
{
    static struct admin_dev dev;
    struct admin_run run;
    /* Only the normal start reports a directory that is no cluster's. */
    if (!admin_has_file(up->dir, "run.json"))
        return false;
    if (admin_dev_load(up->dir, &dev) != ADMIN_DEV_FOUND || dev.phase != ADMIN_DEV_READY)
        return false;
    admin_run_load(&dev, &run);
    return admin_process_runs(run.supervisor, NULL);
}

static int start_option_refuse(const struct up *up)
{
    const char *option = up->sets.count > 0      ? "--set"
                         : up->cluster_port != 0 ? "--cluster-port"
                         : up->respawn           ? "--respawn"
                         : up->load_file != NULL ? "--load"
                                                 : NULL;
    if (option == NULL)
        return 0;
    return admin_fail("a cluster runs in %s already, and %s needs a new start; run %s first",
                      up->dev.dir, option, ADMIN_COMMAND("dev down"));
}

/* Starts the processes that are down, and the recorder of --history. A failure leaves the other processes running. */
static int running_complete(struct up *up)
{
    struct admin_text reason;
    struct admin_dev *dev = &up->dev;
    int code = dev_choose(up);
    if (code == 0)
        code = start_option_refuse(up);
    if (code == 0)
        code = admin_dev_check_dirs(dev);
    if (code == 0)
        code = admin_keys_load(dev->dir);
    if (code == 0 && up->history && !dev->history) {
        code = recorder_note(dev, true);
        if (code == 0 && admin_supervisor_ask(dev, "reload", STOP_ASK_MS, &reason) != 0)
            code = admin_fail("the supervisor cannot add the recorder: %s", reason.text);
    }
    if (code != 0)
        return code;
    printf("a cluster runs in %s already; those of its processes that are down start again\n",
           dev->dir);
    for (size_t i = 0; i <= dev->node_count && code == 0; i++)
        code = stays_down(dev, i) ? 0 : admin_dev_ensure_process(dev, i);
    if (code == 0)
        code = admin_dev_wait_all(dev, up->keep_level, admin_now_ms() + READY_MS_MAX);
    if (code == 0 && dev->history)
        code = recorder_start(up);
    if (code == 0)
        hints_print(up);
    return code;
}

/* ---- The command ---- */

static int up_run(struct up *up)
{
    signals_prepare();
    if (up->detach && runs_already(up))
        return running_complete(up);
    int code = processes_start(up);
    if (code != 0)
        return code;
    uint64_t deadline_ms = admin_now_ms() + READY_MS_MAX;
    if (up->dev.phase != ADMIN_DEV_READY)
        code = admin_dev_initialise(&up->dev, deadline_ms);
    if (code == 0)
        code = admin_dev_wait_all(&up->dev, up->keep_level, deadline_ms);
    if (code == 0 && !up->no_load)
        code = data_load(up);
    if (code == 0 && !up->keep_level) /* Last, when the data was checked: there is no way back. */
        admin_dev_raise_level(&up->dev, admin_now_ms() + READY_MS_MAX);
    if (code == 0 && up->dev.history)
        code = recorder_start(up);
    if (code != 0) {
        all_end(up);
        return code;
    }
    hints_print(up);
    return up->detach ? 0 : foreground_wait(up);
}

int admin_dev_up_main(int argc, char **argv)
{
    static struct up up = {.dir = ".torc"};
    const struct admin_option options[] = {
        ADMIN_CLUSTER_OPTION("--dir", "DIR", "where the cluster lives (.torc); made when missing",
                             &up.dir),
        ADMIN_FLAG_OPTION("--detach", "return when the cluster serves", &up.detach),
        ADMIN_FLAG_OPTION("--secure",
                          "make the cluster with keys, TLS and a password; it keeps them",
                          &up.secure),
        ADMIN_FLAG_OPTION("--history",
                          "record a history into DIR/history; it stays on until `history stop`",
                          &up.history),
        {"--port", ADMIN_OPTION_NUMBER, "P", "RESP port (7379); node i has port P + i", &up.port,
         1024, 65535 - ADMIN_DEV_NODES_MAX},
        {"--cluster-port", ADMIN_OPTION_NUMBER, "P",
         "a port for cluster and Sentinel clients, for this run (none)", &up.cluster_port, 1024,
         65535},
        {"--nodes", ADMIN_OPTION_NUMBER, "N", "nodes: torc-shard processes (3)", &up.nodes, 1,
         ADMIN_DEV_NODES_MAX},
        {"--shards", ADMIN_OPTION_NUMBER, "S", "shards, of 3 replicas each (3)", &up.shards, 1,
         ADMIN_DEV_SHARDS_MAX},
        {"--zones", ADMIN_OPTION_NUMBER, "Z", "spread the nodes over the zones z1 to zZ (no zones)",
         &up.zones, 1, ADMIN_DEV_NODES_MAX},
        {"--lease", ADMIN_OPTION_DURATION_OR_MS, "DURATION", ADMIN_LEASE_HELP, &up.lease_ms, 10,
         CLUSTER_LEASE_MS_MAX},
        ADMIN_PROTOCOL_OPTIONS(up.protocol_options),
        {"--segment-size", ADMIN_OPTION_SIZE, "SIZE", "size of the logs' files (64MiB)",
         &up.segment_size, 20 << 20, 1 << 30},
        ADMIN_TEXT_OPTION("--load", "FILE", "load \"key<TAB>value\" lines or stanzas",
                          &up.load_file),
        ADMIN_FLAG_OPTION("--verbatim",
                          "with --load: quotes, # and further TABs belong to keys and values",
                          &up.verbatim),
        ADMIN_FLAG_OPTION("--no-load", "load nothing, and do not look at what was loaded",
                          &up.no_load),
        ADMIN_TEXTS_OPTION("--set", "NAME=VALUE",
                           "a setting of torc-shard or torc-router, for this start", &up.sets),
        ADMIN_FLAG_OPTION("--respawn", "restart a process that exits", &up.respawn),
        ADMIN_FLAG_OPTION("--keep-level",
                          "leave data of the previous release so that it can start on it again",
                          &up.keep_level),
    };
    static const struct admin_usage usage = {
        "torc-admin dev up [OPTIONS]",
        "Starts a cluster on this machine: torc-shard processes and a torc-router on loopback, in\n"
        "one directory. The first start makes the data directories and fills the cluster (every\n"
        "stanza of `apt-cache dumpavail`); a later one keeps the data as it is. Stays until "
        "Ctrl-C\n"
        "unless --detach. If the cluster runs already, --detach starts the processes that are "
        "down.\n"
        "A process that exits stays down, and why is said, unless --respawn.\n",
        "  torc-admin dev up\n"
        "  torc-admin dev up --detach --no-load --dir ../cluster --port 8379\n"
        "  torc-admin dev up --secure --dir ../secure --port 8379\n"
        "  torc-admin dev up --detach --history\n"
        "  torc-admin dev up --load pairs.tsv --shards 6\n"
        "  torc-admin dev up --nodes 6 --zones 3 --dir ../zones --port 8379\n"
        "  torc-admin dev up --consensus raft --dir ../raft --port 8379\n"
        "  torc-admin dev up --set log.level=debug\n",
        0, 0};
    int code = admin_options_read(&usage, ADMIN_OPTIONS(options), argc, argv, NULL);
    if (code >= 0)
        return code;
    if (admin_protocol_options(&up.protocol_options, &up.protocols) != 0)
        return 2;
    if (up.no_load && up.load_file != NULL)
        return admin_refuse("--load loads a file and --no-load nothing: give one of them");
    if (up.verbatim && up.load_file == NULL)
        return admin_refuse("--verbatim says how to read a file: name one with --load FILE");
    if (up.load_file != NULL && admin_dataset_read_file(up.load_file, up.verbatim, &up.data) != 0)
        return 2;
    code = up_run(&up);
    admin_dataset_free(&up.data);
    return code;
}
