#include "admin/install/init/init.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "admin/cli/array.h"
#include "admin/cli/frame.h"
#include "admin/cli/limit_options.h"
#include "admin/cli/options.h"
#include "admin/cli/report.h"
#include "admin/client/map.h"
#include "admin/client/name_wait.h"
#include "admin/client/numbers.h"
#include "admin/client/target.h"
#include "admin/install/init/binaries.h"
#include "admin/install/init/nodes.h"
#include "admin/install/init/profile.h"
#include "admin/install/init/renew.h"
#include "admin/install/init/saved.h"

enum { SHARDS_DEFAULT = 3, VNODES_DEFAULT = 4096, TIMEOUT_MS_DEFAULT = 30000 };

struct command { /* The options. 0 or NULL: not given. */
    const char *cluster, *nodes;
    uint64_t shards, replicas, vnodes, lease_ms;
    struct admin_protocol_options protocols;
    struct admin_limit_options limits;
    uint64_t timeout_ms;
    const char *profile;
};

static struct base_builder reason;

/* ---- Warnings ---- */

struct admin_text admin_init_warnings(const struct admin_map_spec *spec)
{
    struct admin_text text = {""};
    if (spec->protocols.commit == CLUSTER_COMMIT_THREE_PHASE)
        admin_text_add(&text, "warning: " ADMIN_THREE_PHASE_WARNING "\n");
    if (spec->replica_count == 1)
        admin_text_add(&text,
                       "warning: each shard has one replica, so the loss of one node loses data");
    else if (spec->replica_count == 2)
        admin_text_add(&text, "warning: each shard has two replicas and needs both, so it does not "
                              "serve while one of their nodes is down");
    else
        return text;
    admin_text_add(
        &text, ". With three nodes or more a shard has three, unless --replicas says otherwise: "
               "until a client writes, `init` with other options makes the cluster anew\n");
    return text;
}

/* ---- The cluster that is wanted ---- */

static uint64_t timeout_of(const struct command *command)
{
    return command->timeout_ms != 0 ? command->timeout_ms : TIMEOUT_MS_DEFAULT;
}

static uint64_t deadline_of(const struct command *command)
{
    return admin_now_ms() + timeout_of(command);
}

/* A node that has answered at first most likely still runs, so a step that needs its disk waits longer. */
static uint64_t store_ms_of(const struct command *command)
{
    return command->timeout_ms != 0 ? command->timeout_ms : ADMIN_BUSY_DISK_MS;
}

static bool describes_map(const struct command *command)
{
    return command->nodes != NULL || command->shards != 0 || command->replicas != 0 ||
           command->vnodes != 0 || command->lease_ms != 0 || command->protocols.consensus != NULL ||
           command->protocols.commit != NULL || command->limits.key != 0 ||
           command->limits.value != 0 || command->limits.request != 0;
}

/* A node has one loop thread, so each node should lead a shard. With numbers and storage ids the default is
 * that of earlier versions, so that a script makes the same map again. */
static uint32_t default_shards(const struct admin_map_spec *spec)
{
    if (!spec->chooses_numbers || spec->node_count < SHARDS_DEFAULT)
        return SHARDS_DEFAULT;
    return spec->node_count < spec->vnode_count ? spec->node_count : spec->vnode_count;
}

/* *ret_is_new: some of the nodes have no map. Returns the exit status. */
static int spec_make(const struct command *command, struct admin_map_spec *spec, bool *ret_is_new)
{
    spec->limits = admin_limits_preset;
    int code = admin_protocol_options(&command->protocols, &spec->protocols);
    if (code == 0)
        code = admin_limit_options_apply(&command->limits, &spec->limits);
    if (code == 0)
        code = admin_init_nodes(command->nodes, deadline_of(command), spec, ret_is_new);
    if (code != 0)
        return code;
    spec->vnode_count = command->vnodes != 0 ? (uint32_t)command->vnodes : VNODES_DEFAULT;
    spec->shard_count = command->shards != 0 ? (uint32_t)command->shards : default_shards(spec);
    spec->replica_count = command->replicas != 0  ? (uint32_t)command->replicas
                          : spec->node_count >= 3 ? 3
                                                  : 1;
    spec->lease_ms = (uint32_t)command->lease_ms;
    struct cluster_map *map;
    const char *flaw = admin_map_make(spec, &map);
    if (flaw != NULL)
        return admin_refuse("init: %s", flaw);
    admin_map_free(map);
    return 0;
}

/* ---- Making it ---- */

static void report(const struct admin_map_spec *spec)
{
    printf("%u %s the initial configuration: %u shard%s of %u replica%s, %u vnodes\n"
           "The initial configuration is version 1 of the cluster map, which lists the nodes and "
           "shards.\n",
           spec->node_count, spec->node_count == 1 ? "node has" : "nodes have", spec->shard_count,
           spec->shard_count == 1 ? "" : "s", spec->replica_count,
           spec->replica_count == 1 ? "" : "s", spec->vnode_count);
    fflush(stdout); /* Print the warnings after the line that they are about. */
    fputs(admin_init_warnings(spec).text, stderr);
}

static void plan_print(const struct admin_map_spec *spec)
{
    admin_init_nodes_print(spec, stdout);
    if (spec->node_count == 1)
        printf("This node becomes");
    else
        printf("These %u nodes become", spec->node_count);
    printf(" a new, empty cluster with %u shard%s of %u replica%s.\n", spec->shard_count,
           spec->shard_count == 1 ? "" : "s", spec->replica_count,
           spec->replica_count == 1 ? "" : "s");
    fflush(stdout);
}

/* Only sending a map shows what the nodes make of it, so a dry run ends before that. */
static bool stops_dry(const char *plan)
{
    if (admin_is_dry_run)
        puts(plan);
    return admin_dry_run_stops();
}

/* Makes the cluster, or makes it anew. Returns the exit status. */
static int make(const struct command *command, struct admin_map_spec *spec, bool is_new)
{
    /* A profile knows whether its cluster exists. */
    if (command->profile == NULL && is_new && admin_init_refuse_left_out(spec) != 0)
        return 1;
    if (spec->chooses_numbers && is_new)
        plan_print(spec);
    if (stops_dry(
            "The nodes get the initial configuration. If they have another one, and no client has "
            "ever written to that cluster, the command offers to give that cluster up."))
        return 1;
    struct admin_sending sending = {.deadline_ms = deadline_of(command),
                                    .store_ms = store_ms_of(command),
                                    .profile = command->profile};
    int code = admin_init_send(spec, &sending, &reason);
    const struct admin_renew_options renewal = {.deadline_ms = deadline_of(command)};
    /* An old node would refuse the new map after it has given up the present one. A map that was saved
     * just now is the right one, even if some node has not taken it. */
    if (code != 0 && code != ADMIN_INIT_OLD_NODE &&
        (command->profile == NULL || !admin_saved_exists(command->profile)) &&
        admin_renew(spec, &renewal, &reason) == ADMIN_RENEW_DONE) {
        sending.deadline_ms = deadline_of(command);
        code = admin_init_send(spec, &sending, &reason);
    }
    if (code != 0)
        return admin_fail("init: %s", admin_long_text(&reason));
    report(spec);
    return 0;
}

/* Goes on with the map that an earlier `init` has saved. */
static int resume(const struct command *command, const struct admin_saved *saved)
{
    if (stops_dry("The command continues with the configuration that the profile has saved."))
        return 1;
    if (admin_profile_is_made(saved)) {
        printf("The cluster exists already, and nothing was changed.\n");
        return 0;
    }
    const struct admin_sending sending = {.deadline_ms = deadline_of(command),
                                          .store_ms = store_ms_of(command),
                                          .profile = command->profile,
                                          .saved = saved->first};
    if (admin_init_send(&saved->spec, &sending, &reason) != 0)
        return admin_fail("init: %s.\n" ADMIN_SAVED_HELP, admin_long_text(&reason),
                          ADMIN_COMMAND("replace"), command->profile);
    report(&saved->spec);
    return 0;
}

static int make_from_profile(const struct command *command, struct admin_map_spec *spec,
                             struct admin_saved *saved)
{
    if (saved->first.size > 0 && !describes_map(command))
        return resume(command, saved);
    bool is_new;
    int code = spec_make(command, spec, &is_new);
    if (code != 0)
        return code;
    if (saved->first.size == 0)
        return make(command, spec, is_new);
    const struct admin_text differences = admin_saved_compare(saved, spec);
    if (differences.text[0] == '\0')
        return resume(command, saved);
    fprintf(
        stderr,
        "The profile has the initial configuration of a cluster that is not the one given: %s.\n",
        differences.text);
    const struct admin_renew_options renewal = {.deadline_ms = deadline_of(command)};
    if (stops_dry(
            "If no client has ever written to that cluster, the command offers to give it up."))
        return 1;
    code = admin_profile_give_up(command->profile, saved, spec, &renewal);
    return code != 0 ? code : make(command, spec, true /* is_new */);
}

/* Returns NULL unless the cluster file is that of a profile. */
static const char *profile_in_use(void)
{
    const char *file = getenv("TORC_CLUSTER_FILE");
    bool has_other_file =
        admin_key_options.cluster_file != NULL || (file != NULL && file[0] != '\0');
    return admin_key_options.profile == NULL && has_other_file ? NULL : admin_keys_profile();
}

static int run(struct command *command)
{
    static struct admin_map_spec spec;
    static struct admin_saved saved;
    static struct admin_profile profile;
    memset(&spec, 0, sizeof(spec));
    admin_name_wait_allow(timeout_of(command));
    admin_keys_need_cluster_key();
    int code = admin_keys_load(NULL /* dev_dir */);
    if (code != 0)
        return code;
    if (admin_keys() != NULL)
        memcpy(spec.cluster.bytes, admin_keys()->file.cluster, WIRE_ID_SIZE);
    if (command->cluster != NULL &&
        !admin_id_read(command->cluster, strlen(command->cluster), &spec.cluster))
        return admin_refuse(ADMIN_INIT_CLUSTER_HELP);
    command->profile = profile_in_use();
    admin_agree_name_cluster(command->profile, spec.cluster.bytes);
    if (command->profile == NULL) {
        bool is_new;
        code = spec_make(command, &spec, &is_new);
        return code != 0 ? code : make(command, &spec, is_new);
    }
    code = admin_profile_open(&profile, command->profile);
    if (code == 0)
        code = admin_saved_read(command->profile, &spec.cluster, &saved);
    if (code == 0)
        code = make_from_profile(command, &spec, &saved);
    if (code == 0)
        code = admin_profile_finish(&profile, spec.node_count > 0 ? &spec : &saved.spec,
                                    store_ms_of(command));
    admin_saved_free(&saved);
    admin_profile_close(&profile);
    return code;
}

static const struct admin_usage usage = {
    "torc-admin init --profile DIR | --nodes ADDRESS,... [OPTIONS]",
    "Makes a new, empty cluster of formatted nodes that run. It finds the other nodes of their\n"
    "machines, and shows all. Then it gives them numbers and the initial configuration: the\n"
    "nodes, the shards with their replicas, and the vnodes of each shard. When something is\n"
    "wrong, it says all that is, and no node has changed. The same command again changes nothing.\n"
    "With another map it makes the cluster anew, as long as no client has ever written to it.\n"
    "With --profile, the nodes are those of the profile's hosts. The command then also stores the\n"
    "profile's keys and password in the cluster, and waits until the shards serve.\n"
    "A node may also be given as ID=ADDRESS=STORAGE, with the storage id that `format` printed.\n"
    "All nodes need that form then, and --cluster. The command checks them, and does not ask.\n"
    "It brings no data back: do not run it for a node that lost its data "
    "directory.\n" ADMIN_EXIT_HELP,
    "  torc-admin init --profile prod\n"
    "  torc-admin init --nodes db1,db2,db3:7402 --shards 12\n"
    "  torc-admin init --nodes NODES --consensus raft\n"
    "  torc-admin init --nodes NODES --commit 3pc --experimental\n"
    "  torc-admin init --cluster 00112233445566778899aabbccddeeff \\\n"
    "      --nodes 1=tcp://10.0.0.1:7380=6d1f...,2=tcp://10.0.0.2:7380=90ab...,"
    "3=tcp://10.0.0.3:7380=c07e...\n",
    0, 0};

int admin_init_main(int argc, char **argv)
{
    struct command command = {0};
    reason = base_builder_empty(base_allocator_system());
    const struct admin_option options[] = {
        ADMIN_TEXT_OPTION(
            "--nodes", "NODES",
            "addresses with commas between, such as db1 (port 7401) or tcp://10.0.0.2:7402",
            &command.nodes),
        ADMIN_TEXT_OPTION("--cluster", "HEX",
                          "the cluster's id, 32 hexadecimal digits (that of the nodes)",
                          &command.cluster),
        {"--shards", ADMIN_OPTION_NUMBER, "S",
         "shards to begin with (one for each node, at least 3; with ID=ADDRESS=STORAGE: 3)",
         &command.shards, 1, ADMIN_MAP_SHARDS_MAX},
        {"--replicas", ADMIN_OPTION_NUMBER, "R", "replicas of each (3; 1 with fewer nodes)",
         &command.replicas, 1, CLUSTER_NEW_REPLICAS_MAX},
        {"--vnodes", ADMIN_OPTION_NUMBER, "Q", "vnodes, a power of two, for ever (4096)",
         &command.vnodes, 1, 1 << CLUSTER_VNODE_BITS_MAX},
        {"--lease", ADMIN_OPTION_DURATION_OR_MS, "DURATION", ADMIN_LEASE_HELP, &command.lease_ms,
         10, CLUSTER_LEASE_MS_MAX},
        ADMIN_KEY_OPTIONS,
        ADMIN_PROTOCOL_OPTIONS(command.protocols),
        ADMIN_LIMIT_OPTIONS(command.limits),
        {"--timeout", ADMIN_OPTION_DURATION_OR_SECONDS, "DURATION",
         "how long to wait for nodes at each step (30s; 5m where they write to their disks)",
         &command.timeout_ms, 1, BASE_HOUR_MS},
    };
    int code = admin_options_read(&usage, ADMIN_OPTIONS(options), argc, argv, NULL);
    return code >= 0 ? code : run(&command);
}

int admin_format_main(int argc, char **argv)
{
    struct admin_binaries binaries;
    int code = admin_dev_find_binaries(&binaries);
    if (code != 0)
        return code;
    char **shard_argv = admin_array((size_t)argc + 2, sizeof(*shard_argv));
    shard_argv[0] = binaries.shard;
    shard_argv[1] = (char *)(uintptr_t) "format";
    memcpy(shard_argv + 2, argv + 1, (size_t)(argc - 1) * sizeof(*shard_argv));
    execv(binaries.shard, shard_argv);
    code = admin_fail("%s: %s", binaries.shard, strerror(errno));
    free(shard_argv);
    return code;
}
