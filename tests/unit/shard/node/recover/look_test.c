/* The entries that a forced replica would keep, and the time after which writes may be lost. */
#include <criterion/criterion.h>

#include "shard/machine/format/keys.h"
#include "tests/lib/trio_recover.h"
#include "tests/lib/trio_txn.h"

enum { SHARD = 1, ONE = 1 };
#define FORCE TORC__WIRE__RECOVER__STEP__FORCE

static struct trio *trio;

static void start_again(void)
{
    trio_start(trio, 1);
    trio_run(trio, 600);
}

/* Leaves node 1 alone, with undecided entries behind its decided ones. Each digit stands for a no-op of a later
 * round, '-' for a gap, and 'M' for a change of members in round 1. Returns the decided slot. */
static uint64_t survive_with(const char *tail)
{
    struct consensus_info info;
    uint8_t members[CONSENSUS_MEMBERS_SIZE_MAX];
    trio = trio_recover_new(CLUSTER_CONSENSUS_PAXOS, 0 /* no leases */);
    trio_run(trio, 200);
    cr_assert(shard_node_replica_info(trio_node(trio, 1), SHARD, &info) &&
              info.last == info.decided);
    size_t size = consensus_members_write(shard_node_members(trio_node(trio, 1), SHARD), members);
    store_kv_flush(trio_kv(trio, 1));
    for (uint32_t id = 1; id <= TRIO_NODES; id++)
        trio_kill(trio, id);
    for (size_t i = 0; tail[i] != '\0'; i++) {
        bool changes = tail[i] == 'M';
        uint64_t round = info.generation.round + (changes ? 1 : (uint64_t)(tail[i] - '0'));
        struct store_record record = {.kind = STORE_RECORD_ENTRY,
                                      .tag = changes ? CONSENSUS_MEMBERS : CONSENSUS_NOOP,
                                      .group = SHARD,
                                      .replica = trio_map(trio)->groups[SHARD].replicas[0].id,
                                      .slot = info.decided + 1 + i,
                                      .generation = {round, 2, 1},
                                      .origin = {round, 2, 1},
                                      .payload = base_bytes_of(members, changes ? size : 0)};
        if (tail[i] != '-')
            trio_disk_append(trio, 1, record);
    }
    start_again();
    return info.decided;
}

/* The kept entries end before a gap, another generation, or a change of members. */
Test(look, tail_is_one_generation_without_a_gap)
{
    const struct {
        const char *tail;
        uint64_t kept;
    } cases[] = {{"", 0}, {"111", 3}, {"11-1", 2}, {"-1", 0}, {"112", 2}, {"211", 1}, {"M1", 0}};
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        uint64_t decided = survive_with(cases[i].tail);
        cr_assert_eq(trio_look(trio, 1)->replicas[SHARD]->kept, decided + cases[i].kept, "%s",
                     cases[i].tail);
        trio_free(trio);
    }
}

/* After a crash the kept entries look decided. The entries of the next generation must not follow them then. */
Test(look, tail_does_not_grow_after_a_crash)
{
    uint64_t decided = survive_with("1122");
    cr_assert_eq(trio_finish(trio, 1, trio_fence(trio, 1, ONE))->status, TORC_OK);
    while (trio_look(trio, 1)->replicas[SHARD]->decided == decided)
        cr_assert_eq(trio_ask(trio, 1, trio_step(FORCE, 1))->status, TORC_BUSY);
    store_kv_flush(trio_kv(trio, 1));
    trio_kill(trio, 1);
    start_again();
    const Torc__Wire__RecoverReply *reply = trio_finish(trio, 1, trio_fence(trio, 2, ONE));
    cr_assert_eq(reply->look->replicas[SHARD]->decided, decided + 2);
    cr_assert_eq(reply->look->replicas[SHARD]->kept, decided + 2);
    trio_free(trio);
}

/* The time follows the last write, but never passes a lock: the end of that transaction may be lost. */
Test(look, time_is_that_of_the_oldest_lock)
{
    struct trio_answer answer;
    trio = trio_txn_new(CLUSTER_COMMIT_TWO_PHASE, TRIO_TXN_APART);
    struct trio_txn_keys hot = trio_txn_keys(trio, "h"), cold = trio_txn_keys(trio, "c");
    const struct wire_op ops[] = {trio_txn_add(hot.names[0], 1), trio_txn_add(hot.names[1], 1)};
    uint64_t before_ms = trio_look(trio, 2)->replicas[1]->time_ms;
    trio_run(trio, 1000);
    cr_assert(trio_put_key(trio, 2, cold.names[1]));
    uint64_t written_ms = trio_look(trio, 2)->replicas[1]->time_ms;
    cr_assert_geq(written_ms, before_ms + 1000);
    (void)trio_request_ops(trio, 1, 1000, ops, 2, 0, &answer);
    for (int ms = 0; trio_txn_rows(trio, 2, 2, SHARD_ATTEMPT_PREPARED) == 0; ms++) {
        cr_assert_lt(ms, 1000);
        trio_run(trio, 1);
    }
    trio_kill(trio, 1);
    trio_run(trio, 1000);
    cr_assert(trio_put_key(trio, 2, cold.names[1]));
    cr_assert_lt(trio_look(trio, 2)->replicas[1]->time_ms, written_ms + 1000);
    trio_free(trio);
}
