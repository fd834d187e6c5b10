#include "admin/init/init.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "admin/cli/limit_options.h"
#include "admin/cli/options.h"
#include "admin/cli/report.h"
#include "admin/client/births.h"
#include "admin/client/target.h"
#include "admin/init/binaries.h"
#include "admin/init/compare.h"
#include "admin/init/renew.h"
#include "admin/init/survey.h"
#include "base/assert.h"

enum {
    TRY_MS = 2000,
    PAUSE_MS = 50,
    VNODES_DEFAULT = 4096,
    TIMEOUT_S_DEFAULT = 30,
    REASON_SIZE = 32768,
    YOUNG_MS_MAX = 6000,
};

struct first_map {
    Torc__Wire__Map *map;
    uint64_t made_ms; /* Unix time of the `init` that made the cluster. */
};

/* Sends the first map to a node. Returns true if the node accepts it. Otherwise writes the reason,
 * and sets *ret_final if another try cannot help. */
static bool node_send(struct admin_caller *caller, const struct cluster_map_node *node,
                      const struct first_map *first, bool *ret_final, char *ret_reason,
                      size_t reason_size)
{
    Torc__Wire__Init init = TORC__WIRE__INIT__INIT;
    struct wire_envelope answer;
    init.map = first->map;
    init.made_ms = first->made_ms;
    struct admin_question question = {.address = node->address,
                                      .type = WIRE_TYPE_INIT,
                                      .body = &init.base,
                                      .answer_type = WIRE_TYPE_RESULT,
                                      .timeout_ms = TRY_MS};
    *ret_final = false;
    enum torc_status status = admin_caller_ask(caller, &question, &answer);
    if (status != TORC_OK) {
        snprintf(ret_reason, reason_size, "node %u at %s: %s", node->id, node->address,
                 admin_caller_failure(caller, status));
        return false;
    }
    Torc__Wire__Result *result =
        torc__wire__result__unpack(NULL, answer.body.size, answer.body.data);
    bool good = result != NULL && result->status == TORC_OK;
    if (!good) {
        const char *text = result == NULL            ? "its answer cannot be read"
                           : result->text[0] != '\0' ? result->text
                                                     : torc_status_text(result->status);
        snprintf(ret_reason, reason_size, "node %u at %s: %s", node->id, node->address, text);
        *ret_final =
            result != NULL && result->status != TORC_BUSY && result->status != TORC_TIMEOUT;
    }
    if (result != NULL)
        torc__wire__result__free_unpacked(result, NULL);
    return good;
}

static uint64_t unix_ms(void)
{
    struct timespec now;
    clock_gettime(CLOCK_REALTIME, &now);
    return (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000;
}

/* Limits the time for tries: until the deadline, or until `stop` returns true. */
struct patience {
    uint64_t deadline_ms;
    bool (*stop)(void *context);
    void *context;
};

/* Pauses before another try. Returns false if there is no more time for one. */
static bool wait_to_retry(const struct patience *patience)
{
    if (admin_now_ms() >= patience->deadline_ms ||
        (patience->stop != NULL && patience->stop(patience->context)))
        return false;
    admin_sleep_ms(PAUSE_MS);
    return true;
}

/* Adds to the refusal of a node that has a map: to which cluster the node belongs, how that cluster
 * differs from the one given, and what the operator can do. */
static void explain_existing(struct admin_caller *caller, const struct admin_map_spec *spec,
                             const struct admin_survey_answer *answers, uint32_t at,
                             const struct first_map *first, char *reason, size_t reason_size)
{
    char birth[ADMIN_BIRTH_TEXT_SIZE], differences[1024] = "";
    Torc__Wire__Map *existing = admin_target_map_of(caller, spec->nodes[at].address);
    if (existing != NULL) {
        admin_map_compare(existing, first->map, differences, sizeof(differences));
        torc__wire__map__free_unpacked(existing, NULL);
    }
    admin_text_add(
        reason, reason_size,
        ". No node has changed.\n  It is part of a cluster (%s)%s%s.\n  " ADMIN_BIRTH_HELP ".",
        admin_birth_text(answers[at].made_ms, answers[at].birth, birth),
        differences[0] == '\0' ? "" : " that is not the one given: ", differences);
    uint32_t lost = 0;
    for (uint32_t i = 0; i < spec->node_count; i++) {
        lost += !answers[i].initialised;
        if (!answers[i].initialised)
            admin_text_add(
                reason, reason_size,
                "\n  node %u at %s has no map: if it belonged to that cluster, its data was "
                "lost. " ADMIN_LOST_HELP ".",
                spec->nodes[i].id, spec->nodes[i].address);
    }
    if (lost == 0)
        admin_text_add(
            reason, reason_size,
            "\n  A cluster with data keeps what it was made with. If nothing in it is needed, make "
            "it anew: end its nodes, remove their data directories, `format` them again, and "
            "run `init` with the new storage ids");
}

/* Sends the map to each node that has one, or to each node that has none. Returns false and writes
 * the reason if a node does not accept it. */
static bool nodes_send(struct admin_caller *caller, const struct admin_map_spec *spec,
                       const struct admin_survey_answer *answers, bool initialised,
                       const struct first_map *first, const struct patience *patience,
                       char *ret_reason, size_t reason_size)
{
    for (uint32_t i = 0; i < spec->node_count; i++) {
        bool final = false;
        if (answers[i].initialised != initialised)
            continue;
        while (!node_send(caller, &spec->nodes[i], first, &final, ret_reason, reason_size)) {
            if (final && initialised)
                explain_existing(caller, spec, answers, i, first, ret_reason, reason_size);
            if (final || !wait_to_retry(patience))
                return false;
        }
    }
    return true;
}

/*
 * Sends the first map, with the highest feature level that all nodes support. An existing cluster
 * may have been made with a lower level. So if nodes already have a map, this looks for the level
 * at which they recognise the map as theirs.
 */
static bool map_send(const struct admin_map_spec *spec, const struct admin_survey_answer *answers,
                     const struct patience *patience, char *ret_reason, size_t reason_size)
{
    static struct admin_map_spec levelled;
    struct admin_caller *caller = admin_caller_new(&spec->cluster);
    struct first_map first = {.made_ms = admin_survey_made_ms(
                                  spec, answers, spec->made_ms != 0 ? spec->made_ms : unix_ms())};
    bool same = false, accepted = false;
    levelled = *spec;
    for (uint32_t level = admin_survey_level(spec, answers);
         level >= admin_map_level_min(spec) && !same; level--) {
        levelled.feature_level = level;
        const char *flaw = admin_map_make(&levelled, &first.map);
        TORC_ASSERT(flaw == NULL); /* admin_init_send has checked the spec. */
        /* A node that has a map changes nothing, and only says whether this is the same map. Ask
         * those nodes first: no other node may store a map that they refuse. */
        same = nodes_send(caller, spec, answers, true /* initialised */, &first, patience,
                          ret_reason, reason_size);
        accepted = same && nodes_send(caller, spec, answers, false /* initialised */, &first,
                                      patience, ret_reason, reason_size);
        admin_map_free(first.map);
    }
    admin_caller_free(caller);
    return accepted;
}

int admin_init_send(const struct admin_map_spec *spec, uint64_t deadline_ms,
                    bool (*stop)(void *context), void *context, char *ret_reason,
                    size_t reason_size)
{
    static struct admin_survey_answer answers[CLUSTER_MAP_NODES_MAX];
    const struct patience patience = {deadline_ms, stop, context};
    Torc__Wire__Map *map;
    const char *flaw = admin_map_make(spec, &map);
    if (flaw != NULL) {
        snprintf(ret_reason, reason_size, "%s", flaw);
        return 1;
    }
    admin_map_free(map);
    /* Nodes that have just started need some seconds, even if the caller's deadline is shorter. */
    const struct patience young = {
        admin_now_ms() + YOUNG_MS_MAX > deadline_ms ? admin_now_ms() + YOUNG_MS_MAX : deadline_ms,
        stop, context};
    enum admin_survey_verdict verdict;
    do {
        admin_survey_ask(spec, answers);
        verdict = admin_survey_judge(spec, answers, ret_reason, reason_size);
    } while ((verdict == ADMIN_SURVEY_SILENT && wait_to_retry(&patience)) ||
             (verdict == ADMIN_SURVEY_YOUNG && wait_to_retry(&young)));
    if (admin_survey_has_old_node(spec, answers, ret_reason, reason_size))
        return ADMIN_INIT_OLD_NODE;
    bool accepted =
        verdict == ADMIN_SURVEY_FITS && map_send(spec, answers, &patience, ret_reason, reason_size);
    return accepted ? 0 : 1;
}

/* Reads "id=address=storage,..." into the spec. Returns 0, or 2 after it has printed what is
 * wrong. */
static int nodes_read(const char *text, struct admin_map_spec *spec)
{
    while (*text != '\0') {
        size_t size = strcspn(text, ",");
        struct cluster_map_node node = {0};
        char storage[40];
        char one[160];
        int end = 0;
        if (spec->node_count == CLUSTER_MAP_NODES_MAX)
            return admin_refuse("--nodes: more than %d nodes", CLUSTER_MAP_NODES_MAX);
        snprintf(one, sizeof(one), "%.*s", (int)size, text);
        if (sscanf(one, "%u=%63[^=]=%39s%n", &node.id, node.address, storage, &end) != 3 ||
            one[end] != '\0' || strncmp(node.address, "tcp://", 6) != 0 ||
            !admin_id_read(storage, strlen(storage), &node.storage))
            return admin_refuse(
                "--nodes: '%.*s' is not a node; it must be ID=ADDRESS=STORAGE, such "
                "as 1=tcp://127.0.0.1:7380=00112233445566778899aabbccddeeff (what "
                "`format` printed)",
                (int)size, text);
        spec->nodes[spec->node_count++] = node;
        text += size + (text[size] == ',' ? 1 : 0);
    }
    return 0;
}

/*
 * Warns if a number is missing among the nodes, which are numbered from 1 on. The operator may then
 * want to bring back a node of an existing cluster. While the other nodes of that cluster are down,
 * nothing shows that it exists.
 */
static void left_out_warn(const struct admin_map_spec *spec, char *text, size_t text_size)
{
    uint32_t last = spec->nodes[spec->node_count - 1].id, first = 1;
    while (first <= spec->node_count && spec->nodes[first - 1].id == first)
        first++;
    if (last == spec->node_count)
        return;
    admin_text_add(
        text, text_size,
        "warning: node %u is not among the nodes given. If it has data of a cluster with "
        "this id, there are two clusters now, and this one is empty: stop the nodes given "
        "here for good before clients write to them\n",
        first);
}

void admin_init_warnings(const struct admin_map_spec *spec, char *ret_text, size_t text_size)
{
    ret_text[0] = '\0';
    left_out_warn(spec, ret_text, text_size);
    if (spec->protocols.commit == CLUSTER_COMMIT_THREE_PHASE)
        admin_text_add(ret_text, text_size, "warning: " ADMIN_THREE_PHASE_WARNING "\n");
    if (spec->replica_count == 1)
        admin_text_add(ret_text, text_size,
                       "warning: each shard has one replica, so the loss of one node loses data");
    else if (spec->replica_count == 2)
        admin_text_add(ret_text, text_size,
                       "warning: each shard has two replicas and needs both, so it does not serve "
                       "while one of their nodes is down");
    else
        return;
    admin_text_add(
        ret_text, text_size,
        ". With three nodes or more a shard has three, unless --replicas says otherwise: "
        "until a client writes, `init` with other options makes the cluster anew\n");
}

/* Makes the cluster, or makes it anew. Returns the exit status. */
static int init(struct admin_map_spec *spec, uint64_t timeout_ms, bool agreed)
{
    static char reason[REASON_SIZE];
    Torc__Wire__Map *map;
    const char *flaw = admin_map_make(spec, &map);
    if (flaw != NULL)
        return admin_refuse("init: %s", flaw);
    admin_map_free(map);
    int code =
        admin_init_send(spec, admin_now_ms() + timeout_ms, NULL, NULL, reason, sizeof(reason));
    const struct admin_renew_options renewal = {.agreed = agreed,
                                                .deadline_ms = admin_now_ms() + timeout_ms};
    /* An old node would refuse the new map after it has given up the present one. */
    if (code != 0 && code != ADMIN_INIT_OLD_NODE &&
        admin_renew(spec, &renewal, reason, sizeof(reason)) == ADMIN_RENEW_DONE)
        code =
            admin_init_send(spec, admin_now_ms() + timeout_ms, NULL, NULL, reason, sizeof(reason));
    if (code != 0)
        return admin_fail("init: %s", reason);
    printf("%u nodes have the first map: %u shards of %u replicas, %u vnodes\n"
           "The first map is version 1 of the cluster map, which lists the nodes and shards.\n",
           spec->node_count, spec->shard_count, spec->replica_count, spec->vnode_count);
    admin_init_warnings(spec, reason, sizeof(reason));
    fflush(stdout); /* Print the warnings after the line that they are about. */
    fputs(reason, stderr);
    return 0;
}

int admin_init_main(int argc, char **argv)
{
    const char *cluster = NULL, *nodes = NULL;
    uint64_t shards = 3, replicas = 0, vnodes = VNODES_DEFAULT, timeout_s = TIMEOUT_S_DEFAULT;
    uint64_t lease_ms = 0;
    struct admin_protocol_options protocols = {0};
    struct admin_limit_options limits = {0};
    bool agreed = false;
    const struct admin_option options[] = {
        {"--cluster", ADMIN_OPTION_TEXT, "HEX", "the cluster's id, 32 hexadecimal digits", &cluster,
         0, 0},
        {"--nodes", ADMIN_OPTION_TEXT, "NODES", "ID=ADDRESS=STORAGE, several with commas between",
         &nodes, 0, 0},
        {"--shards", ADMIN_OPTION_NUMBER, "S", "shards to begin with (3)", &shards, 1,
         ADMIN_MAP_SHARDS_MAX},
        {"--replicas", ADMIN_OPTION_NUMBER, "R", "replicas of each (3; 1 with fewer nodes)",
         &replicas, 1, CLUSTER_NEW_REPLICAS_MAX},
        {"--vnodes", ADMIN_OPTION_NUMBER, "Q", "vnodes, a power of two, for ever (4096)", &vnodes,
         1, 1 << CLUSTER_VNODE_BITS_MAX},
        {"--lease", ADMIN_OPTION_NUMBER, "MS", ADMIN_LEASE_HELP, &lease_ms, 10,
         CLUSTER_LEASE_MS_MAX},
        ADMIN_KEY_OPTIONS,
        ADMIN_PROTOCOL_OPTIONS(protocols),
        ADMIN_LIMIT_OPTIONS(limits),
        {"--yes", ADMIN_OPTION_FLAG, NULL,
         "do not ask before a cluster that nobody wrote to is given up", &agreed, 0, 0},
        {"--timeout", ADMIN_OPTION_NUMBER, "SECONDS", "how long to try (30)", &timeout_s, 1, 3600},
    };
    static const struct admin_usage usage = {
        "torc-admin init --cluster HEX --nodes ID=ADDRESS=STORAGE,... [OPTIONS]",
        "Makes a new, empty cluster of formatted nodes: checks that each node is as given, then\n"
        "sends all of them the first map. That map lists the nodes, the shards with their "
        "replicas,\n"
        "and the vnodes of each shard. When something is wrong, it says all that is, and no node "
        "has\n"
        "changed. The same command again changes nothing. With another map it makes the cluster\n"
        "anew, as long as no client has ever written to it.\n"
        "It brings no data back: do not run it for a node that lost its data directory.\n",
        "  torc-admin init --cluster 00112233445566778899aabbccddeeff --shards 3 \\\n"
        "      --nodes 1=tcp://10.0.0.1:7380=6d1f...,2=tcp://10.0.0.2:7380=90ab...,"
        "3=tcp://10.0.0.3:7380=c07e...\n"
        "  torc-admin init --cluster HEX --nodes NODES --consensus raft\n"
        "  torc-admin init --cluster HEX --nodes NODES --commit 3pc --experimental\n",
        0, 0};
    size_t none;
    int code = admin_options_read(&usage, options, sizeof(options) / sizeof(options[0]), argc, argv,
                                  &none);
    if (code >= 0)
        return code;
    static struct admin_map_spec spec;
    char listed[33];
    code = admin_keys_load(NULL /* dev_dir */);
    if (code != 0)
        return code;
    if (cluster == NULL && admin_keys() != NULL)
        cluster = admin_id_text(admin_keys()->file.cluster, WIRE_ID_SIZE, listed);
    if (cluster == NULL || !admin_id_read(cluster, strlen(cluster), &spec.cluster))
        return admin_refuse(
            "--cluster must be the cluster's id, the 32 hexadecimal digits that the "
            "nodes were formatted with");
    if (nodes == NULL)
        return admin_refuse("--nodes is missing; usage: %s", usage.synopsis);
    code = nodes_read(nodes, &spec);
    if (code == 0)
        code = admin_protocol_options(&protocols, &spec.protocols);
    spec.limits = admin_map_limits_preset;
    if (code == 0)
        code = admin_limit_options_apply(&limits, &spec.limits);
    if (code != 0)
        return code;
    spec.shard_count = (uint32_t)shards;
    spec.replica_count = replicas != 0 ? (uint32_t)replicas : spec.node_count >= 3 ? 3 : 1;
    spec.vnode_count = (uint32_t)vnodes;
    spec.lease_ms = (uint32_t)lease_ms;
    return init(&spec, timeout_s * 1000, agreed);
}

int admin_format_main(int argc, char **argv)
{
    struct admin_binaries binaries;
    int code = admin_dev_find_binaries(&binaries);
    if (code != 0)
        return code;
    char **shard_argv = calloc((size_t)argc + 2, sizeof(*shard_argv));
    TORC_ASSERT(shard_argv != NULL);
    shard_argv[0] = binaries.shard;
    shard_argv[1] = (char *)(uintptr_t) "format";
    memcpy(shard_argv + 2, argv + 1, (size_t)(argc - 1) * sizeof(*shard_argv));
    execv(binaries.shard, shard_argv);
    code = admin_fail("%s: %s", binaries.shard, strerror(errno));
    free(shard_argv);
    return code;
}
