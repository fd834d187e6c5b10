/*
 * Elections and handovers of whole groups whose logs are slow, with both protocols and the default timeouts.
 *
 * The syncs become slow at the moment of the failure, so no replica has measured them. Each bound counts syncs. An
 * election needs three in a row: the candidate's own vote, the other votes, and the barrier.
 */
#include "lib/base/prng.h"
#include "tests/unit/paxos/rule.h"

enum {
    REPLICAS_MAX = 7,
    SEEDS = 8,
    STEP_MS = 5, /* Also the longest time of a message, so that some of them cross. */
    ELECTION_MS = 300,
    FAST_MS = 1,
    PATIENCE_MS = 120000,
};

static const uint64_t slow_syncs_ms[] = {200, 700, 1500, 3000};

/* A disk writes all waiting batches at once, and begins the next write when that one has ended. */
struct disk {
    uint64_t sync_ms;
    uint64_t seq, done_ms; /* The write that is under way. */
    uint64_t durable_seq;
};

struct group {
    uint32_t count;
    struct rig rigs[REPLICAS_MAX];
    struct disk disks[REPLICAS_MAX];
    uint32_t dead;   /* REPLICAS_MAX: all replicas run. */
    bool is_shared;  /* Other groups keep the disks busy, so a batch first waits for their write. */
    bool has_writer; /* A client writes all the time. */
    struct base_prng prng;
};

static void disk_step(struct group *group, struct rig *rig, struct disk *disk)
{
    if (rig->now_ms < disk->done_ms)
        return;
    if (disk->seq > disk->durable_seq) {
        disk->durable_seq = disk->seq;
        rig_step(rig, (struct consensus_event){.type = CONSENSUS_PERSISTED,
                                               .u.persisted_seq = disk->seq});
        rig_turn(rig);
    }
    if (rig->seq == disk->seq && !group->is_shared)
        return;
    disk->seq = rig->seq;
    disk->done_ms =
        rig->now_ms + base_prng_range(&group->prng, disk->sync_ms * 9 / 10, disk->sync_ms);
}

static void step(struct group *group)
{
    for (uint32_t i = 0; i < group->count; i++)
        group->rigs[i].now_ms += STEP_MS;
    for (uint32_t i = 0; i < group->count; i++) {
        struct rig *rig = &group->rigs[i];
        if (i == group->dead)
            continue;
        if (rig->now_ms >= rig->wake_at_ms)
            rig_tick(rig, 0);
        if (group->has_writer && rig->now_ms % 100 == 0)
            rig_propose(rig, "a");
        disk_step(group, rig, &group->disks[i]);
        for (uint32_t m = 0; m < rig->message_count; m++) {
            if (rig->messages[m].to != group->dead + 1)
                rig_receive(&group->rigs[rig->messages[m].to - 1], i + 1, rig->messages[m]);
        }
        rig_forget(rig);
    }
}

/* The replica that serves in a generation above `after`, or REPLICAS_MAX. */
static uint32_t leader_of(const struct group *group, struct base_generation after)
{
    for (uint32_t i = 0; i < group->count; i++) {
        struct consensus_info info = rig_info(&group->rigs[i]);
        if (i != group->dead && info.serving && base_generation_compare(info.generation, after) > 0)
            return i;
    }
    return REPLICAS_MAX;
}

/* Returns the time until a leader of a generation above `after` serves. */
static uint64_t await_leader(struct group *group, struct base_generation after)
{
    uint64_t ms = 0;
    for (; ms < PATIENCE_MS && leader_of(group, after) == REPLICAS_MAX; ms += STEP_MS)
        step(group);
    return ms;
}

static void run_for(struct group *group, uint64_t ms)
{
    for (uint64_t passed_ms = 0; passed_ms < ms; passed_ms += STEP_MS)
        step(group);
}

struct setup {
    enum consensus_protocol protocol;
    uint32_t count;
    uint64_t seed;
};

/* Returns the first leader. */
static uint32_t start(struct group *group, struct setup setup)
{
    group->count = setup.count;
    group->dead = REPLICAS_MAX;
    group->is_shared = setup.seed % 2 == 0;
    group->has_writer = setup.seed % 4 >= 2;
    group->prng = base_prng_seeded(setup.seed);
    for (uint32_t i = 0; i < setup.count; i++) {
        struct rig *rig = &group->rigs[i];
        rig_init(rig);
        rig->protocol = setup.protocol;
        for (uint32_t j = 0; j < setup.count; j++)
            rig->members[j] =
                (struct consensus_member){.replica = j + 1, .node = 11 + j, .voter = true};
        rig->config.member_count = setup.count;
        rig->config.replica = i + 1;
        rig->config.node = 11 + i;
        rig->config.seed = setup.seed * REPLICAS_MAX + i;
        rig->config.heartbeat_interval_ms = 50;
        rig->config.election_timeout_ms = ELECTION_MS;
        rig->config.retransmit_timeout_ms = 200;
        rig_start(rig, NULL);
        group->disks[i] = (struct disk){.sync_ms = FAST_MS};
    }
    await_leader(group, (struct base_generation){.round = 0});
    run_for(group, ELECTION_MS);
    uint32_t leader = leader_of(group, (struct base_generation){.round = 0});
    cr_assert_lt(leader, setup.count);
    return leader;
}

/* A replica may hold values from the pool of another. */
static void finish(struct group *group)
{
    for (uint32_t i = 0; i < group->count; i++)
        rig_stop(&group->rigs[i]);
    for (uint32_t i = 0; i < group->count; i++)
        rig_fini(&group->rigs[i]);
}

/* Slows down the disks of `count` replicas, beginning behind the leader. A write that is under way ends at any time. */
static void slow_down(struct group *group, uint32_t leader, uint32_t count, uint64_t sync_ms)
{
    for (uint32_t i = 1; i <= count; i++) {
        struct disk *disk = &group->disks[(leader + i) % group->count];
        disk->sync_ms = sync_ms;
        if (group->is_shared)
            disk->done_ms += base_prng_range(&group->prng, 0, sync_ms);
    }
}

static uint64_t failover_ms(struct group *group, uint32_t leader)
{
    group->dead = leader;
    return await_leader(group, rig_info(&group->rigs[leader]).generation);
}

/* Calls `check` for both protocols, for 3, 5 and 7 replicas, and for all seeds. */
static void for_all(void (*check)(struct group *group, struct setup setup))
{
    static struct group group;
    for (int protocol = CONSENSUS_PAXOS; protocol <= CONSENSUS_RAFT; protocol++) {
        for (uint32_t count = 3; count <= REPLICAS_MAX; count += 2) {
            for (uint64_t seed = 1; seed <= SEEDS; seed++)
                check(&group, (struct setup){(enum consensus_protocol)protocol, count, seed});
        }
    }
}

/* On a shared disk, a batch waits for up to two writes. */
static void expect_within(const struct group *group, struct setup setup, uint64_t ms,
                          uint64_t syncs, uint64_t sync_ms)
{
    uint64_t bound_ms = 5 * ELECTION_MS + syncs * sync_ms * (group->is_shared ? 2 : 1);
    cr_expect_leq(ms, bound_ms, "%s, %u replicas, seed %llu, syncs of %llu ms: %llu ms",
                  consensus_protocol_type(setup.protocol)->name, setup.count,
                  (unsigned long long)setup.seed, (unsigned long long)sync_ms,
                  (unsigned long long)ms);
}

static void fail_over(struct group *group, struct setup setup, uint32_t slow_count)
{
    for (size_t i = 0; i < sizeof(slow_syncs_ms) / sizeof(*slow_syncs_ms); i++) {
        uint32_t leader = start(group, setup);
        slow_down(group, leader, slow_count, slow_syncs_ms[i]);
        expect_within(group, setup, failover_ms(group, leader), 6, slow_syncs_ms[i]);
        finish(group);
    }
}

static void all_are_slow(struct group *group, struct setup setup)
{
    fail_over(group, setup, setup.count);
}

Test(slow_syncs, all_disks_are_slow)
{
    for_all(all_are_slow);
}

/* The survivors with fast disks are one too few for a majority. */
static void needed_ones_are_slow(struct group *group, struct setup setup)
{
    fail_over(group, setup, setup.count / 2);
}

Test(slow_syncs, the_majority_needs_a_slow_disk)
{
    for_all(needed_ones_are_slow);
}

static void all_but_one_are_slow(struct group *group, struct setup setup)
{
    fail_over(group, setup, setup.count - 2);
}

Test(slow_syncs, only_one_disk_is_fast)
{
    for_all(all_but_one_are_slow);
}

static void spare_ones_hang(struct group *group, struct setup setup)
{
    uint32_t leader = start(group, setup);
    slow_down(group, leader, setup.count / 2 - 1, 10 * PATIENCE_MS);
    expect_within(group, setup, failover_ms(group, leader), 0, 0);
    finish(group);
}

Test(slow_syncs, no_election_waits_for_a_disk_that_the_majority_does_not_need)
{
    for_all(spare_ones_hang);
}

/* All disks hang during an election. When they work again, the new leader fails too. */
static void hang_is_over(struct group *group, struct setup setup)
{
    uint32_t leader = start(group, setup);
    slow_down(group, leader, setup.count, 10 * PATIENCE_MS);
    group->dead = leader;
    run_for(group, 20000);
    for (uint32_t i = 0; i < setup.count; i++) {
        group->disks[i].sync_ms = FAST_MS;
        group->disks[i].done_ms = 0;
    }
    struct base_generation first = rig_info(&group->rigs[leader]).generation;
    expect_within(group, setup, await_leader(group, first), 0, 0);
    group->dead = REPLICAS_MAX;
    run_for(group, 2 * ELECTION_MS);
    leader = leader_of(group, first);
    cr_assert_lt(leader, setup.count);
    cr_expect_leq(failover_ms(group, leader), ELECTION_MS + ELECTION_MS / 3 + 100);
    finish(group);
}

Test(slow_syncs, a_past_hang_does_not_delay_a_failover)
{
    for_all(hang_is_over);
}

/* Returns the generation of the old leader. */
static struct base_generation hand_over(struct group *group, uint32_t leader, uint32_t target)
{
    struct rig *rig = &group->rigs[leader];
    struct consensus_event event = {.type = CONSENSUS_TRANSFER, .u.transfer_to = target + 1};
    cr_assert_eq(rig_step(rig, event), TORC_OK);
    rig_turn(rig);
    return rig_info(rig).generation;
}

/* The last entries need up to two more syncs. */
static void slow_handover(struct group *group, struct setup setup)
{
    for (size_t i = 0; i < sizeof(slow_syncs_ms) / sizeof(*slow_syncs_ms); i++) {
        uint32_t leader = start(group, setup), target = (leader + 1) % setup.count;
        slow_down(group, leader, setup.count, slow_syncs_ms[i]);
        run_for(group, 1000 + 3 * slow_syncs_ms[i]);
        struct base_generation old = hand_over(group, leader, target);
        expect_within(group, setup, await_leader(group, old), 6, slow_syncs_ms[i]);
        cr_expect_eq(leader_of(group, old), target);
        finish(group);
    }
}

Test(slow_syncs, a_handover_reaches_its_target)
{
    for_all(slow_handover);
}

static void target_hangs(struct group *group, struct setup setup)
{
    uint32_t leader = start(group, setup);
    slow_down(group, leader, 1, 10 * PATIENCE_MS);
    hand_over(group, leader, (leader + 1) % setup.count);
    run_for(group, 2 * ELECTION_MS);
    cr_expect_eq(rig_propose(&group->rigs[leader], "a"), TORC_OK);
    finish(group);
}

Test(slow_syncs, a_leader_continues_if_the_disk_of_its_target_hangs)
{
    for_all(target_hangs);
}
