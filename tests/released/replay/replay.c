/*
 * replay NODE_DIR [--contents] -- applies the log of each replica in a data directory, and prints what results. It
 * changes the directory. replay_test.py compares the lines with those of a release, and ../README.md explains them.
 * --contents adds the lines of contents.h.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/access/codec.h"
#include "lib/base/assert.h"
#include "lib/base/hash.h"
#include "lib/base/version.h"
#include "ring/cluster/codec.h"
#include "shard/node/lifecycle/recovery.h"
#include "shard/placement/placement.h"
#include "shard/snapshot/start.h"
#include "shard/store/driver/directory.h"
#include "shard/store/driver/rocks.h"
#include "shard/store/log/log.h"
#include "tests/released/replay/contents.h"
#include "tests/sim/store/sim_kv.h"

enum { BYTES_MAX = 1 << 30, BATCH_SIZE_MAX = 16 << 20 };

/* A state, and the entries that the log has above it. */
struct source {
    const char *name;
    struct store_kv *kv;
    struct shard_recovery *recovery;
};

struct node {
    struct base_pool pool;
    struct source stored, empty;
    bool prints_contents;
};

struct replay {
    struct shard_group *group;
    struct shard_placement *placement; /* Shard 0 has it, */
    struct shard_machine *machine;     /* and all others have these. */
    struct shard_outcomes *outcomes;
    uint64_t maps_hash;
    bool prints_contents;
};

static void require(enum torc_status status, const char *what)
{
    if (status == TORC_OK)
        return;
    fprintf(stderr, "replay: %s: %s\n", what, torc_status_text(status));
    exit(EXIT_FAILURE);
}

/* ---- One replica ---- */

/* Returns the last slot before the first one that the log lacks. */
static uint64_t last_slot(const struct shard_recovered *replica)
{
    size_t count = 0;
    while (count < replica->entry_count &&
           replica->entries[count].slot == replica->flushed + count + 1)
        count++;
    return replica->flushed + count;
}

/* Starts consensus, because it says which entries a barrier has made void. It is told that the undecided entries
 * are decided too, as a later leader may decide them. It gets no tick, so it adds no entry. */
static struct shard_group *start_group(struct store_kv *kv, const struct shard_recovered *replica,
                                       const struct cluster_birth *birth,
                                       struct snapshot_start *start)
{
    if (start->members.count == 0)
        start->members.count = cluster_map_members(&birth->group, start->members.list);
    uint32_t node = 0;
    for (uint32_t i = 0; i < birth->group.replica_count; i++) {
        if (birth->group.replicas[i].id == replica->replica)
            node = birth->group.replicas[i].node;
    }
    const struct shard_group_config config = {.id = replica->group,
                                              .protocol =
                                                  shard_group_protocol(birth->group.consensus),
                                              .replica = replica->replica,
                                              .node = node,
                                              .incarnation = 1,
                                              .members = start->members.list,
                                              .member_count = start->members.count,
                                              .members_order = start->members.order,
                                              .members_swap = start->members.swap,
                                              .timing = {.heartbeat_interval_ms = 100,
                                                         .election_timeout_ms = 1000,
                                                         .retransmit_timeout_ms = 200,
                                                         .window_entries_max = CONSENSUS_WINDOW_MAX,
                                                         .window_bytes_max = BYTES_MAX,
                                                         .message_bytes_max = BYTES_MAX,
                                                         .reads_max = 1},
                                              .apply_bytes_max = BYTES_MAX};
    const struct consensus_boot boot = {.generation = replica->promised,
                                        .applied = start->state.slot,
                                        .barrier = start->state.barrier,
                                        .decided = last_slot(replica),
                                        .compacted = start->state.slot,
                                        .entries = replica->entries,
                                        .entry_count =
                                            (uint32_t)(last_slot(replica) - replica->flushed)};
    struct shard_group *group;
    require(shard_group_new(&config, &boot, kv, base_allocator_system(), 0 /* now_ms */, &group),
            "start consensus");
    return group;
}

static void open_state(struct replay *replay, struct store_kv *kv, struct base_pool *pool,
                       const struct cluster_birth *birth)
{
    if (birth->group.id == CLUSTER_PLACEMENT_GROUP) {
        require(shard_placement_new(kv, pool, base_allocator_system(), &replay->placement),
                "read the map");
        shard_placement_attach(replay->placement, replay->group);
        return;
    }
    const struct shard_machine_config config = {.group = birth->group.id,
                                                .vnode_bits = birth->vnode_bits,
                                                .limits = birth->limits,
                                                .records_bytes_max = BYTES_MAX};
    require(shard_machine_open(&config, kv, base_allocator_system(), &replay->machine),
            "read the state");
    replay->outcomes = shard_outcomes_new(base_allocator_system());
}

/* The running hash of shard 0 covers its entries, and not what they did. So this hash takes the map and the access
 * record after every entry. */
static void hash_map(struct replay *replay)
{
    const struct cluster_map *map = shard_placement_map(replay->placement);
    const struct access_record *access = shard_placement_access(replay->placement);
    if (map->version > 0) {
        struct base_bytes encoded;
        cluster_map_encode(map, map->allocator, &encoded);
        replay->maps_hash = base_hash_seeded(encoded, replay->maps_hash);
        base_free(map->allocator, (void *)(uintptr_t)encoded.data, encoded.size);
    }
    if (access->version > 0) {
        struct base_builder encoded = base_builder_empty(access->allocator);
        access_record_encode(access, &encoded);
        replay->maps_hash = base_hash_seeded(base_builder_bytes(&encoded), replay->maps_hash);
        base_builder_fini(&encoded);
    }
}

static void run_machine(struct replay *replay, struct shard_turn *turn)
{
    enum shard_group_event event;
    struct shard_group_output output;
    while ((event = shard_group_turn(replay->group, turn, &output)) != SHARD_GROUP_IDLE) {
        if (event == SHARD_GROUP_DECIDED) {
            shard_group_applied(replay->group, shard_machine_apply(replay->machine, &output.apply,
                                                                   output.batch, replay->outcomes));
            if (replay->prints_contents && output.apply.effective)
                contents_print_entry(output.apply.entry);
        } else {
            shard_machine_applied(replay->machine);
            shard_outcomes_clear(replay->outcomes);
        }
    }
}

static struct shard_codec_outbox *no_outbox(void *context, uint32_t node)
{
    (void)context;
    (void)node;
    return NULL;
}

static void apply_slot(struct replay *replay, uint64_t slot)
{
    struct shard_log_batch log = {0};
    struct shard_turn turn = {
        .allocator = base_allocator_system(), .log = &log, .outbox = no_outbox};
    shard_group_pause_after(replay->group, slot, 1 /* until_ms, which never comes */);
    do {
        if (replay->placement != NULL)
            shard_placement_run_group(replay->placement, &turn);
        else
            run_machine(replay, &turn);
        require(shard_group_trouble(replay->group), "apply an entry");
    } while (shard_group_stall(replay->group) == TORC_BUSY);
    require(shard_group_stall(replay->group), "write the state");
    if (replay->placement != NULL)
        hash_map(replay);
    if (replay->placement != NULL && replay->prints_contents)
        contents_print_map("log", shard_placement_map(replay->placement));
    shard_log_batch_free(&log, turn.allocator);
}

static struct snapshot_start read_start(struct store_kv *kv, uint32_t group)
{
    struct snapshot_start start;
    require(snapshot_start_read(kv, group, &start), "read the applied slot");
    return start;
}

/* `stored` is the state that the archive's own release has written. */
static void replay_replica(struct node *node, const struct source *source,
                           const struct shard_recovered *replica, const struct shard_state *stored)
{
    struct snapshot_start start = read_start(source->kv, replica->group);
    struct cluster_birth birth;
    require(cluster_birth_decode(replica->birth, base_allocator_system(), &birth), "read a birth");
    struct replay replay = {.group = start_group(source->kv, replica, &birth, &start),
                            .prints_contents = node->prints_contents};
    open_state(&replay, source->kv, &node->pool, &birth);
    if (replay.prints_contents && replay.placement != NULL)
        contents_print_map("stored", shard_placement_map(replay.placement));
    else if (replay.prints_contents)
        contents_print_rows(source->kv, replica->group);
    const char *verdict = "";
    const uint64_t last = last_slot(replica);
    for (uint64_t slot = start.state.slot + 1; slot <= last; slot++) {
        apply_slot(&replay, slot);
        if (slot == stored->slot)
            verdict = read_start(source->kv, replica->group).state.hash == stored->hash
                          ? " stored_hash=same"
                          : " stored_hash=other";
    }
    const struct shard_state end = read_start(source->kv, replica->group).state;
    TORC_ASSERT(end.slot == last);
    printf("shard=%" PRIu32 " from=%s entries=%" PRIu64 " slot=%" PRIu64 " hash=%016" PRIx64,
           replica->group, source->name, last - start.state.slot, end.slot, end.hash);
    if (replay.placement != NULL) {
        hash_map(&replay);
        printf(" map=%" PRIu64 " maps_hash=%016" PRIx64,
               shard_placement_map(replay.placement)->version, replay.maps_hash);
    }
    printf("%s\n", verdict);
    if (replay.machine != NULL)
        shard_outcomes_free(replay.outcomes);
    shard_machine_close(replay.machine);
    shard_placement_free(replay.placement);
    shard_group_free(replay.group);
    cluster_birth_fini(&birth);
}

/* ---- The directory ---- */

static void visit_record(void *context, const struct store_record *record)
{
    struct node *node = context;
    shard_recovery_record(node->stored.recovery, record);
    shard_recovery_record(node->empty.recovery, record);
}

static void visit_damage(void *context, uint32_t group, uint64_t replica, uint64_t slot)
{
    (void)context;
    (void)group;
    (void)replica;
    (void)slot;
    require(TORC_DAMAGED, "read an entry");
}

static uint64_t visit_flushed(void *context, uint32_t group)
{
    (void)context;
    (void)group;
    return 0; /* The replay from an empty state needs every entry. */
}

static void read_log(struct node *node, struct store_directory *directory)
{
    const struct store_log_config config = {
        .batch_size_max = BATCH_SIZE_MAX, .spare_segments = 1, .slack_segments = 1};
    const struct store_log_visitor visitor = {
        .context = node, .record = visit_record, .damaged = visit_damage, .flushed = visit_flushed};
    struct store_log_damage damage;
    struct store_log *log;
    require(store_log_open(&config, store_directory_device(directory), base_allocator_system(),
                           store_directory_superblock(directory), &visitor, &damage, &log),
            "open the log");
    store_log_close(log);
}

static void replay_node(struct node *node)
{
    for (size_t i = 0; i < shard_recovery_count(node->stored.recovery); i++) {
        const struct shard_recovered *replica = shard_recovery_at(node->stored.recovery, i);
        const struct shard_recovered *whole = shard_recovery_at(node->empty.recovery, i);
        const struct shard_state stored = read_start(node->stored.kv, replica->group).state;
        if (stored.installing)
            printf("shard=%" PRIu32 " installs a snapshot\n", replica->group);
        else
            replay_replica(node, &node->stored, replica, &stored);
        if (stored.slot > 0 && last_slot(whole) > 0)
            replay_replica(node, &node->empty, whole, &stored);
    }
}

int main(int argc, char **argv)
{
    const bool prints_contents = argc == 3 && strcmp(argv[2], "--contents") == 0;
    if (argc != 2 && !prints_contents)
        require(TORC_INVALID, "usage: replay NODE_DIR [--contents]");
    const struct base_allocator *allocator = base_allocator_system();
    const struct store_directory_expectation any = {.feature_level_max = TORC_LEVEL_MAX};
    struct node node = {
        .stored.name = "stored", .empty.name = "empty", .prints_contents = prints_contents};
    struct store_directory *directory;
    char text[STORE_DIRECTORY_TEXT_SIZE] = "";
    require(store_directory_open(argv[1], &any, allocator, &directory, text, sizeof(text)), text);
    const struct store_rocks_config rocks =
        store_rocks_config_default(store_directory_state_path(directory));
    require(store_rocks_open(&rocks, text, sizeof(text), &node.stored.kv), text);
    node.empty.kv = store_sim_kv_new(allocator, 1 /* seed */);
    base_pool_init(&node.pool, allocator, BYTES_MAX);
    node.stored.recovery = shard_recovery_new(node.stored.kv, &node.pool, allocator);
    node.empty.recovery = shard_recovery_new(node.empty.kv, &node.pool, allocator);
    read_log(&node, directory);
    replay_node(&node);
    shard_recovery_free(node.empty.recovery);
    shard_recovery_free(node.stored.recovery);
    base_pool_fini(&node.pool);
    store_kv_close(node.empty.kv);
    store_kv_close(node.stored.kv);
    store_directory_close(directory);
    return EXIT_SUCCESS;
}
