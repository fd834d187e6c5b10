#include "admin/inspect/verify/verify.h"

#include <jansson.h>
#include <stdlib.h>

#include "admin/cli/array.h"
#include "admin/cli/json.h"
#include "admin/cli/options.h"
#include "admin/cli/report.h"
#include "admin/cli/wait.h"
#include "admin/client/map.h"
#include "admin/client/read.h"
#include "admin/client/view.h"
#include "admin/inspect/status/health.h"
#include "admin/inspect/verify/rows.h"
#include "ring/token.h"

enum {
    KEYS_PER_STEP = 4000,
    TRIES_MAX = 20, /* Looks at a vnode that may be moving. */
    PAUSE_MS = 250,
    LEADER_MS = 10000, /* Total wait for new leaders, over all shards. */
    FLAWS_MAX = 20,
};

struct verify {
    const struct admin_target *target;
    struct admin_status *first, second,
        *status; /* `status` is the newer one, and always has a map. */
    struct admin_caller *caller;
    uint32_t vnode_bits, vnode_count;
    uint32_t *shards; /* Ids of the shards. */
    size_t shard_count;
    uint64_t map_version; /* The version of the map that had these shards. */
    /* For each vnode, the first shard in which keys of it were found. 0: none yet. */
    uint32_t *seen;
    /* For each vnode: keys of it were found in two shards, or outside its owner. It may have
     * moved. */
    bool *suspicious;
    uint64_t keys;
    bool moving;        /* Vnodes were to move when the walk began. */
    uint64_t waited_ms; /* Time spent on waiting for leaders. */
    json_t *flaws;      /* JSON array of texts. */
    json_t *uncompared; /* The same, for replicas whose rows could not be compared. */
};

__attribute__((format(printf, 2, 3))) static void flaw_add(struct verify *run, const char *format,
                                                           ...)
{
    struct admin_text flaw;
    ADMIN_FORMAT(flaw.text, format);
    if (json_array_size(run->flaws) < FLAWS_MAX)
        json_array_append_new(run->flaws, json_string(flaw.text));
}

/* ---- Keys ---- */

/* Waits a little and asks all nodes again. Keeps the old status if no node answers with a valid
 * map. */
static void status_renew(struct verify *run)
{
    struct admin_status *next = run->status == run->first ? &run->second : run->first;
    admin_wait_delay(PAUSE_MS);
    admin_status_discover(run->target, next);
    admin_status_free(next->map == NULL ? next : run->status);
    if (next->map != NULL)
        run->status = next;
}

/* Reads keys of the shard from a token on. The leader may just have changed or be overloaded, so
 * asks again until LEADER_MS are used up. Returns NULL, or the reason. */
static const char *keys_ask(struct verify *run, uint32_t shard, uint64_t from, uint64_t wanted,
                            struct wire_result *ret_result)
{
    const char *problem;
    do {
        uint64_t began_ms = admin_now_ms();
        /* A shard that was removed meanwhile has no leader any more. It had handed over all its keys. */
        if (run->status->map->version > run->map_version &&
            admin_map_group(run->status->map, shard) == NULL) {
            *ret_result = (struct wire_result){.kind = WIRE_RESULT_KEYS};
            return NULL;
        }
        const char *address = admin_status_shard(run->status, shard).leader_address;
        problem = admin_read_keys(run->caller, address, shard, from, wanted, ret_result);
        if (problem == NULL)
            return NULL;
        status_renew(run);
        run->waited_ms += admin_now_ms() - began_ms;
    } while (run->waited_ms < LEADER_MS);
    return problem;
}

static void key_take(struct verify *run, uint32_t shard, uint32_t vnode)
{
    if (run->seen[vnode] == 0)
        run->seen[vnode] = shard;
    run->suspicious[vnode] = run->suspicious[vnode] || run->seen[vnode] != shard ||
                             run->status->map->owners[vnode] != shard;
    run->keys++;
}

static const char *shard_walk(struct verify *run, uint32_t shard)
{
    uint64_t from = 0, token;
    do {
        struct wire_result result;
        struct base_bytes key;
        size_t cursor = 0;
        const char *problem = keys_ask(run, shard, from, KEYS_PER_STEP, &result);
        if (problem != NULL)
            return problem;
        while (wire_key_next(result.bytes, &cursor, &token, &key) == TORC_OK)
            key_take(run, shard, ring_vnode(token, run->vnode_bits));
        from = result.number;
    } while (from != 0);
    return NULL;
}

/* Returns true if the shard has a key of the vnode now. */
static bool vnode_has_keys(struct verify *run, uint32_t shard, uint32_t vnode)
{
    uint64_t first = vnode == 0 ? 0 : (uint64_t)vnode << (64 - run->vnode_bits), token;
    struct wire_result result;
    struct base_bytes key;
    size_t cursor = 0;
    return keys_ask(run, shard, first, 1, &result) == NULL &&
           wire_key_next(result.bytes, &cursor, &token, &key) == TORC_OK &&
           ring_vnode(token, run->vnode_bits) == vnode;
}

/* Judges a suspicious vnode, which may have moved during the walk. So asks all shards again, until
 * at most one has keys of the vnode and also owns it by the map. Adds a flaw after TRIES_MAX
 * tries. */
static void vnode_judge(struct verify *run, uint32_t vnode)
{
    uint32_t first = 0, second = 0;
    for (unsigned i = 0; i < TRIES_MAX; i++) {
        first = second = 0;
        for (size_t s = 0; s < run->shard_count; s++) {
            if (!vnode_has_keys(run, run->shards[s], vnode))
                continue;
            second = first;
            first = run->shards[s];
        }
        if (second == 0 && (first == 0 || first == run->status->map->owners[vnode]))
            return;
        status_renew(run);
    }
    if (second != 0)
        flaw_add(run, "vnode %u has keys in shard %u and in shard %u", vnode, second, first);
    else
        flaw_add(run, "vnode %u has its keys in shard %u, which does not own it by the map", vnode,
                 first);
}

/* ---- Replicas ---- */

/* Compares running hashes: replicas that have applied the same entries must have the same one. */
static void replicas_compare(struct verify *run, const struct admin_node_report *report,
                             const struct admin_replica_report *replica)
{
    if (replica->contradicted_by != 0)
        flaw_add(run, "the replicas of shard %u on nodes %u and %u have decided different entries",
                 replica->group, report->node, replica->contradicted_by);
    for (struct admin_visit at = {0}; admin_status_visit_replica(run->status, &at);) {
        const struct admin_replica_report *twin = at.replica;
        if (twin->group == replica->group && at.report->node > report->node &&
            twin->applied == replica->applied && twin->applied != 0 && twin->rebuild == NULL &&
            replica->rebuild == NULL && twin->state_hash != replica->state_hash)
            flaw_add(run, "the replicas of shard %u on nodes %u and %u have different states",
                     twin->group, report->node, at.report->node);
    }
}

static void all_replicas_compare(struct verify *run)
{
    for (struct admin_visit at = {0}; admin_status_visit_replica(run->status, &at);)
        replicas_compare(run, at.report, at.replica);
}

static void all_rows_compare(struct verify *run)
{
    const struct cluster_map *map = run->status->map;
    for (size_t i = 1; i < map->group_count; i++)
        admin_verify_rows(run->status, &map->groups[i], run->flaws, run->uncompared);
}

/* ---- The command ---- */

static void verify_begin(struct verify *run)
{
    const struct cluster_map *map = run->status->map;
    run->caller = admin_caller_new(&run->target->cluster);
    run->map_version = map->version;
    run->vnode_bits = map->vnode_bits;
    run->vnode_count = admin_map_vnode_count(map);
    run->shard_count = map->group_count - 1;
    run->shards = admin_array(run->shard_count, sizeof(*run->shards));
    for (size_t i = 0; i < run->shard_count; i++)
        run->shards[i] = map->groups[i + 1].id;
    run->seen = admin_array(run->vnode_count, sizeof(*run->seen));
    run->suspicious = admin_array(run->vnode_count, sizeof(*run->suspicious));
    run->flaws = json_array();
    run->uncompared = json_array();
    run->moving = admin_map_moves_left(map) > 0;
}

static void verify_end(struct verify *run)
{
    json_decref(run->flaws);
    json_decref(run->uncompared);
    free(run->suspicious);
    free(run->seen);
    free(run->shards);
    admin_caller_free(run->caller);
    admin_status_free(run->status);
}

static void cluster_verify(struct verify *run)
{
    struct admin_text loading = admin_loading_text(run->status->map);
    if (loading.text[0] != '\0')
        flaw_add(run, "%s", loading.text);
    all_replicas_compare(run);
    all_rows_compare(run);
    for (size_t i = 0; i < run->shard_count; i++) {
        const char *problem = shard_walk(run, run->shards[i]);
        if (problem != NULL)
            flaw_add(run, "shard %u could not be read to its end: %s", run->shards[i], problem);
    }
    for (uint32_t v = 0; v < run->vnode_count; v++) {
        if (run->suspicious[v])
            vnode_judge(run, v);
    }
}

static void result_print(const struct verify *run)
{
    size_t flaws = json_array_size(run->flaws);
    printf("%s keys read in %zu shards\n", admin_count(run->keys).text, run->shard_count);
    if (run->moving)
        printf("vnodes are moving, so some keys may have been read twice or not at all\n");
    if (flaws == 0)
        printf("each is in the one shard that owns it%s\n",
               json_array_size(run->uncompared) == 0 ? ", and the replicas agree" : "");
    for (size_t i = 0; i < json_array_size(run->uncompared); i++)
        printf("rows not compared: %s\n", json_string_value(json_array_get(run->uncompared, i)));
    for (size_t i = 0; i < flaws; i++)
        printf("WRONG: %s\n", json_string_value(json_array_get(run->flaws, i)));
}

static int verify(struct admin_view *view, char **, bool json)
{
    static struct verify run;
    run = (struct verify){&view->target, &view->status, .status = &view->status};
    verify_begin(&run);
    cluster_verify(&run);
    const int code = json_array_size(run.flaws) > 0;
    if (json)
        admin_json_print(ADMIN_JSON("keys", run.keys, "flaws", json_incref(run.flaws), "uncompared",
                                    json_incref(run.uncompared)));
    else
        result_print(&run);
    verify_end(&run);
    return code;
}

int admin_verify_main(int argc, char **argv)
{
    static const struct admin_usage usage = {
        "torc-admin verify [--nodes ADDRESSES | --dir DIR] [--json]",
        "Walks over the names of all keys and checks that each is in one shard alone, the one "
        "that\n"
        "owns its vnode. Has every replica read all its rows, and compares them with those of the\n"
        "other replicas and with the replica's own checksums. Clients may write and vnodes may\n"
        "move meanwhile. Changes no key, but a replica whose rows do not match its checksums\n"
        "counts as lost.\n"
        "\n"
        "Exit status: 0, all is right; 1, something is wrong or could not be read.\n"
        "\n"
        "Fields of --json:\n"
        "  keys          how many were read\n"
        "  flaws[]       what is wrong, a text each; empty: all is right\n"
        "  uncompared[]  replicas whose rows were not compared, a text each\n",
        "  torc-admin verify\n"
        "  torc-admin verify --json | jq .flaws\n",
        0, 0};
    return admin_view_main(
        &usage, &(struct admin_view_command){admin_view_open_to_read, .run = verify}, argc, argv);
}
