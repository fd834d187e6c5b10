/*
 * Runs the coordinator, the voter and the participant together. Three groups have atomic logs.
 * Leaders are deposed and continue for a while, entries may be lost at an election, and messages
 * come late, twice or never. Some transactions move money between keys, others read all keys.
 *
 * The test checks, for two-phase and for three-phase commit:
 * - An attempt commits only if all its groups have prepared it, and never ends in two ways.
 * - A transaction runs at most once, and in all of its groups or in none.
 * - A transaction that reads all keys always sees the same sum.
 * - In the end, nothing is locked, prepared or unfinished.
 */
#include <criterion/criterion.h>
#include <string.h>

#include "lib/base/prng.h"
#include "tests/lib/counting.h"
#include "shard/txn/coordinator.h"
#include "shard/txn/participant.h"
#include "shard/txn/three_phase.h"
#include "shard/txn/voter.h"

enum {
    GROUPS = 3, /* With the ids 1 to 3. */
    KEYS = 3,   /* Keys per group. */
    TXNS = 14,
    MONEY = 2, /* Money per key at the start. */
    MONEY_OF_ALL = GROUPS * KEYS * MONEY,
    QUEUE_MAX = 4096,
    MESSAGES_MAX = 8192,
    PREPARED_MAX = 256,
    STEPS = 2500,
    REST_STEPS = 60000,
    SEEDS = 300,
    TIMEOUT_MS =
        300, /* No delay of a living group comes near this timeout of three-phase commit. */
    OUTAGE_MS = 4 * TIMEOUT_MS,
};

/* The timeout is far too short, so attempts are split. Only the end of all of them is checked. */
static bool may_split;
static uint64_t splits;

enum record { RECORD_NONE, RECORD_DONE, RECORD_REFUSED };

/* A transaction: moves money between two keys, or reads all keys. */
struct move {
    bool reads_all;
    uint32_t from, to; /* Groups. */
    unsigned from_key, to_key;
    uint32_t coordinator_group;
};

enum entry_kind {
    ENTRY_BARRIER,
    ENTRY_MARK,
    ENTRY_PREPARE,
    ENTRY_END,
    ENTRY_COMMIT,
    ENTRY_PRECOMMIT,
    ENTRY_DO_COMMIT,
    ENTRY_REFUSE,
    ENTRY_FORGET
};

struct entry {
    enum entry_kind kind;
    struct base_generation origin;
    struct txn_attempt attempt, mark;
    size_t txn;
    enum txn_state end;
    int64_t seen; /* For the COMMIT of a transaction that reads all keys: the sum. */
};

/* The stored effect of a prepared attempt, which its commit carries out. */
struct effect {
    struct txn_attempt attempt;
    size_t txn;
    int64_t seen;
    int64_t seen_by_all; /* From its PRECOMMIT. */
};

struct leader {
    bool alive, serving;
    struct base_generation generation;
    struct txn_coordinator *coordinator; /* NULL until the leader serves. */
    struct txn_voter *voter;             /* NULL also when it is deposed. */
    struct txn_three_phase *phases;      /* NULL also with two-phase commit. */
    bool under_way[TXNS];
};

struct group {
    uint32_t id;
    int64_t money[KEYS];
    struct txn_participant *participant;
    struct effect prepared[PREPARED_MAX];
    size_t prepared_count;
    struct txn_attempt unfinished[PREPARED_MAX];
    size_t unfinished_txn[PREPARED_MAX], unfinished_count;
    enum record records[TXNS];
    bool ran[TXNS];
    struct entry queue[QUEUE_MAX]; /* Proposed entries that await consensus. */
    size_t queue_count;
    struct leader now, before; /* `before` was deposed and does not know it. */
    uint64_t round;
};

struct message {
    enum txn_message_type type;
    uint32_t to, from;
    struct txn_attempt attempt, mark;
    size_t txn;
    enum txn_vote vote;
    int64_t seen;
    uint8_t groups[4 * GROUPS]; /* For PRECOMMIT. */
    size_t groups_size;
};

struct world {
    struct counting counting;
    const struct base_allocator *allocator;
    struct base_prng prng;
    uint64_t now_ms;
    bool three_phases;
    bool rest; /* No more faults happen. */
    struct move moves[TXNS];
    struct group groups[GROUPS];
    struct message messages[MESSAGES_MAX];
    size_t message_count;
    uint64_t attempts_committed, attempts_aborted;
    uint64_t taken_over; /* Commits that a participant has decided. */
};

static struct group *group_of(struct world *world, uint32_t id)
{
    return &world->groups[id - 1];
}

static bool chance(struct world *world, unsigned of_thousand)
{
    return base_prng_chance(&world->prng, of_thousand, 1000);
}

static size_t draw(struct world *world, size_t most)
{
    return (size_t)base_prng_range(&world->prng, 0, most);
}

static struct txn_age age_of(size_t txn)
{
    return (struct txn_age){.time = 100 + txn / 2, .number = txn};
}

/* ---- Transactions ---- */

static bool takes_part(const struct move *move, uint32_t group)
{
    return move->reads_all || move->from == group || move->to == group;
}

/* Lists the groups of a transaction in both forms. `list` may be NULL. */
static struct base_bytes groups_of(const struct move *move, uint8_t bytes[4 * GROUPS],
                                   uint32_t *list)
{
    size_t count = 0;
    for (uint32_t g = 1; g <= GROUPS; g++) {
        if (list != NULL && takes_part(move, g))
            list[count] = g;
        if (takes_part(move, g))
            base_put_le32(bytes + 4 * count++, g);
    }
    return base_bytes_of(bytes, 4 * count);
}

/* The locks that a transaction needs in a group. */
static size_t wants_of(const struct move *move, uint32_t group, uint8_t keys[KEYS],
                       struct txn_lock_want wants[KEYS])
{
    size_t count = 0;
    for (unsigned k = 0; k < KEYS; k++) {
        bool from = move->from == group && move->from_key == k;
        bool to = move->to == group && move->to_key == k;
        if (!move->reads_all && !from && !to)
            continue;
        keys[count] = (uint8_t)k;
        wants[count] = (struct txn_lock_want){
            base_bytes_of(&keys[count], 1), move->reads_all ? TXN_LOCK_SHARED : TXN_LOCK_EXCLUSIVE};
        count++;
    }
    return count;
}

static struct move move_draw(struct world *world)
{
    struct move move = {.reads_all = chance(world, 300)};
    move.from = 1 + (uint32_t)draw(world, GROUPS - 1);
    move.to = 1 + (move.from - 1 + 1 + (uint32_t)draw(world, GROUPS - 2)) % GROUPS;
    move.from_key = (unsigned)draw(world, KEYS - 1);
    move.to_key = (unsigned)draw(world, KEYS - 1);
    move.coordinator_group = chance(world, 500) ? move.from : move.to;
    return move;
}

static bool can_run(const struct group *group, const struct move *move)
{
    return move->reads_all || move->from != group->id || group->money[move->from_key] > 0;
}

static void run(struct group *group, const struct move *move, size_t txn)
{
    cr_assert(may_split || !group->ran[txn], "a transaction runs at most once");
    group->ran[txn] = true;
    if (move->reads_all)
        return;
    if (move->from == group->id)
        cr_assert_geq(--group->money[move->from_key], 0);
    if (move->to == group->id)
        group->money[move->to_key]++;
}

/* ---- Messages ---- */

static void send(struct world *world, const struct message *message)
{
    if (world->message_count < MESSAGES_MAX)
        world->messages[world->message_count++] = *message;
}

static void propose(struct group *group, const struct leader *leader, struct entry entry)
{
    entry.origin = leader->generation;
    /* Consensus never decides it, or it would have no effect after the next leader's barrier. */
    if (leader == &group->before || group->queue_count == QUEUE_MAX)
        return;
    group->queue[group->queue_count++] = entry;
}

/* ---- Leaders ---- */

static void voter_end(struct leader *leader)
{
    if (leader->voter == NULL)
        return;
    cr_assert(may_split || txn_voter_counters(leader->voter)->contradicted == 0);
    txn_three_phase_free(leader->phases);
    txn_voter_free(leader->voter);
    leader->phases = NULL;
    leader->voter = NULL;
}

static void leader_end(struct leader *leader)
{
    txn_coordinator_free(leader->coordinator);
    voter_end(leader);
    *leader = (struct leader){0};
}

static void leader_begin(struct group *group)
{
    group->now = (struct leader){.alive = true, .generation = {++group->round, 1, 1}};
    propose(group, &group->now, (struct entry){.kind = ENTRY_BARRIER});
}

static void recover(struct world *world, struct group *group)
{
    uint8_t bytes[4 * GROUPS];
    uint32_t list[GROUPS];
    for (size_t i = 0; i < group->unfinished_count; i++) {
        const struct txn_attempt *attempt = &group->unfinished[i];
        struct base_bytes groups = groups_of(&world->moves[group->unfinished_txn[i]], bytes, list);
        if (attempt->group == group->id)
            txn_coordinator_recover(group->now.coordinator, attempt, list,
                                    (uint32_t)groups.size / 4);
        else
            txn_three_phase_recover(group->now.phases, attempt, groups);
    }
    for (const struct effect *at = group->prepared; at < group->prepared + group->prepared_count;
         at++) {
        struct txn_age age = age_of(at->txn);
        uint32_t count = (uint32_t)groups_of(&world->moves[at->txn], bytes, list).size / 4;
        if (at->attempt.group != group->id ||
            !txn_participant_precommitted(group->participant, &at->attempt))
            continue;
        txn_coordinator_recover_undecided(group->now.coordinator, &at->attempt, &age, list, count);
    }
}

/* The leader's own barrier was applied. */
static void leader_serve(struct world *world, struct group *group)
{
    struct leader *leader = &group->now;
    leader->serving = true;
    struct txn_coordinator_config coordinator = {.group = group->id,
                                                 .transactions_max = 8,
                                                 .attempts_max = 1000,
                                                 .asks_max = 100,
                                                 .resend_ms = 15,
                                                 .vote_ms = 75,
                                                 .pause_ms = 2,
                                                 .pause_max_ms = 40};
    struct txn_voter_config voter = {.attempts_max = 20, .bytes_max = 1000, .ask_ms = 15};
    leader->coordinator =
        txn_coordinator_new(world->allocator, &coordinator, leader->generation, &world->prng);
    leader->voter = txn_voter_new(world->allocator, group->participant, &voter, world->now_ms);
    struct txn_three_phase_config phases = {.group = group->id,
                                            .resend_ms = 15,
                                            .timeout_ms = may_split ? 16 : TIMEOUT_MS,
                                            .attempts_max = 20};
    if (world->three_phases)
        leader->phases = txn_three_phase_new(world->allocator, group->participant, leader->voter,
                                             &phases, world->now_ms);
    recover(world, group);
}

/* Elects a new leader. It finds some of the entries that awaited consensus, and the others are
 * lost. */
static void elect(struct world *world, struct group *group)
{
    leader_end(&group->before);
    if (chance(world, 500)) {
        leader_end(&group->now);
    } else {
        group->before = group->now;
        voter_end(&group->before); /* Its last messages may still be on the way. */
    }
    group->queue_count = draw(world, group->queue_count);
    leader_begin(group);
}

/* ---- Applying ---- */

static struct effect effect_take(struct group *group, const struct txn_attempt *attempt)
{
    size_t i = 0;
    while (i < group->prepared_count &&
           txn_attempt_compare(&group->prepared[i].attempt, attempt) != 0)
        i++;
    cr_assert_lt(i, group->prepared_count, "an attempt is prepared and has no effect");
    struct effect effect = group->prepared[i];
    group->prepared[i] = group->prepared[--group->prepared_count];
    return effect;
}

static struct effect *effect_of(struct group *group, const struct txn_attempt *attempt)
{
    for (size_t i = 0; i < group->prepared_count; i++) {
        if (txn_attempt_compare(&group->prepared[i].attempt, attempt) == 0)
            return &group->prepared[i];
    }
    return NULL;
}

static void raise_mark(struct group *group, const struct txn_attempt *mark)
{
    struct txn_attempt past;
    if (txn_participant_raise_mark(group->participant, mark)) {
        while (txn_participant_take_forgotten(group->participant, mark->group, &past))
            continue;
    }
}

static enum txn_prepare_result prepare_run(struct world *world, struct group *group,
                                           const struct entry *entry)
{
    const struct move *move = &world->moves[entry->txn];
    uint8_t keys[KEYS];
    struct txn_lock_want wants[KEYS];
    struct txn_age age = age_of(entry->txn);
    size_t count = wants_of(move, group->id, keys, wants);
    enum txn_state state = txn_participant_state(group->participant, &entry->attempt);
    if (state == TXN_PREPARED)
        return TXN_PREPARE_DONE;
    if (state != TXN_UNSEEN)
        return TXN_PREPARE_OVER;
    if (entry->attempt.group == group->id && group->records[entry->txn] != RECORD_NONE)
        return TXN_PREPARE_REFUSED;
    if (txn_locks_decide(txn_participant_locks(group->participant), NULL, wants, count) !=
        TXN_LOCK_FREE)
        return TXN_PREPARE_BLOCKED;
    if (!can_run(group, move))
        return TXN_PREPARE_REFUSED;
    struct effect effect = {.attempt = entry->attempt, .txn = entry->txn};
    for (unsigned k = 0; k < KEYS; k++)
        effect.seen += move->reads_all ? group->money[k] : 0;
    txn_participant_prepare(group->participant, &entry->attempt, &age, 0, wants, count);
    cr_assert_lt(group->prepared_count, (size_t)PREPARED_MAX);
    group->prepared[group->prepared_count++] = effect;
    return TXN_PREPARE_DONE;
}

static void end_run(struct world *world, struct group *group, const struct txn_attempt *attempt,
                    enum txn_state end)
{
    enum txn_state state = txn_participant_state(group->participant, attempt);
    if (state == TXN_PREPARED) {
        struct effect effect = effect_take(group, attempt);
        if (end == TXN_COMMITTED)
            run(group, &world->moves[effect.txn], effect.txn);
        txn_participant_finish(group->participant, attempt, end);
    } else if (state == TXN_UNSEEN) {
        cr_assert_eq(end, TXN_ABORTED, "only what is prepared commits");
        txn_participant_finish(group->participant, attempt, end);
    } else {
        cr_assert(may_split || state == TXN_FORGOTTEN || state == end, "an attempt ends one way");
    }
}

static void commit_run(struct world *world, struct group *group, const struct entry *entry)
{
    const struct move *move = &world->moves[entry->txn];
    struct leader *leader = &group->now;
    for (uint32_t g = 1; g <= GROUPS; g++) {
        cr_assert(may_split || !takes_part(move, g) ||
                      effect_of(group_of(world, g), &entry->attempt) != NULL ||
                      (world->three_phases && group_of(world, g)->ran[entry->txn]),
                  "an attempt commits only where all have prepared it");
    }
    if (entry->attempt.group == group->id) {
        cr_assert_eq(group->records[entry->txn], RECORD_NONE);
        cr_assert(may_split || !move->reads_all || entry->seen == MONEY_OF_ALL,
                  "a read of all keys sees half a transaction");
        group->records[entry->txn] = RECORD_DONE;
        world->attempts_committed++;
    }
    world->taken_over += entry->attempt.group != group->id;
    group->unfinished[group->unfinished_count] = entry->attempt;
    group->unfinished_txn[group->unfinished_count++] = entry->txn;
    end_run(world, group, &entry->attempt, TXN_COMMITTED);
    if (leader->phases != NULL)
        txn_three_phase_committed(leader->phases, &entry->attempt);
    if (leader->serving) {
        txn_coordinator_committed(leader->coordinator, &entry->attempt);
        txn_voter_end_applied(leader->voter, &entry->attempt);
    }
    leader->under_way[entry->txn] = false;
}

/* Applies PRECOMMIT or DO_COMMIT. */
static void three_phase_run(struct world *world, struct group *group, struct entry entry)
{
    uint8_t groups[4 * GROUPS];
    struct effect *effect = effect_of(group, &entry.attempt);
    bool precommitted = txn_participant_precommitted(group->participant, &entry.attempt);
    if (entry.kind == ENTRY_PRECOMMIT && effect != NULL && !precommitted) {
        effect->seen_by_all = entry.seen;
        txn_participant_precommit(group->participant, &entry.attempt,
                                  groups_of(&world->moves[effect->txn], groups, NULL));
    } else if (entry.kind == ENTRY_DO_COMMIT && precommitted) {
        entry.txn = effect->txn;
        entry.seen = effect->seen_by_all;
        commit_run(world, group, &entry);
    }
}

static void forget_run(struct group *group, const struct txn_attempt *attempt)
{
    for (size_t i = 0; i < group->unfinished_count; i++) {
        if (txn_attempt_compare(&group->unfinished[i], attempt) != 0)
            continue;
        group->unfinished_count--;
        group->unfinished[i] = group->unfinished[group->unfinished_count];
        group->unfinished_txn[i] = group->unfinished_txn[group->unfinished_count];
    }
}

static void apply(struct world *world, struct group *group, const struct entry *entry)
{
    struct leader *leader = &group->now;
    struct txn_age age = age_of(entry->txn);
    enum txn_prepare_result result;
    if (entry->mark.counter > 0)
        raise_mark(group, &entry->mark);
    switch (entry->kind) {
    case ENTRY_BARRIER:
        if (base_generation_equal(entry->origin, leader->generation))
            leader_serve(world, group);
        break;
    case ENTRY_MARK:
        break; /* The mark was raised above. */
    case ENTRY_PREPARE:
        result = prepare_run(world, group, entry);
        if (leader->serving)
            txn_voter_prepare_applied(leader->voter, &entry->attempt, result,
                                      base_bytes_of(NULL, 0));
        break;
    case ENTRY_END:
        end_run(world, group, &entry->attempt, entry->end);
        if (leader->serving)
            txn_voter_end_applied(leader->voter, &entry->attempt);
        if (leader->phases != NULL)
            txn_coordinator_aborted(leader->coordinator, &entry->attempt);
        world->attempts_aborted += entry->end == TXN_ABORTED;
        break;
    case ENTRY_COMMIT:
        commit_run(world, group, entry);
        break;
    case ENTRY_PRECOMMIT:
    case ENTRY_DO_COMMIT:
        three_phase_run(world, group, *entry);
        break;
    case ENTRY_REFUSE:
        if (group->records[entry->txn] == RECORD_NONE &&
            !txn_participant_holds(group->participant, &age))
            group->records[entry->txn] = RECORD_REFUSED;
        break;
    case ENTRY_FORGET:
        forget_run(group, &entry->attempt);
        if (leader->serving)
            txn_coordinator_forgotten(leader->coordinator, &entry->attempt);
        break;
    }
    txn_participant_check(group->participant);
}

static void apply_first(struct world *world, struct group *group)
{
    if (group->queue_count == 0)
        return;
    struct entry entry = group->queue[0];
    group->queue_count--;
    memmove(group->queue, group->queue + 1, group->queue_count * sizeof(*group->queue));
    apply(world, group, &entry);
}

/* ---- Turns of leaders ---- */

static int64_t seen_by_all(const struct leader *leader, const struct txn_attempt *attempt)
{
    int64_t sum = 0;
    uint32_t group;
    for (uint32_t i = 0; (group = txn_coordinator_group(leader->coordinator, attempt, i)) != 0; i++)
        sum += (int64_t)base_get_le64(
            txn_coordinator_answer(leader->coordinator, attempt, group).data);
    return sum;
}

static void coordinator_act(struct world *world, struct group *group, struct leader *leader,
                            const struct txn_action *action)
{
    struct message message = {.from = group->id,
                              .to = action->group,
                              .attempt = action->attempt,
                              .mark = txn_coordinator_mark(leader->coordinator),
                              .txn = (size_t)action->age.number};
    struct entry entry = {.attempt = action->attempt, .txn = message.txn};
    switch (action->type) {
    case TXN_SEND_PREPARE:
        message.type = TXN_SAYS_PREPARE;
        send(world, &message);
        break;
    case TXN_SEND_COMMIT:
        message.type = TXN_SAYS_COMMIT;
        send(world, &message);
        break;
    case TXN_SEND_ABORT:
        message.type = TXN_SAYS_ABORT;
        send(world, &message);
        break;
    case TXN_PROPOSE_COMMIT:
    case TXN_PROPOSE_FORGET:
        if (chance(world, 300))
            break; /* The log has no room at the moment. */
        entry.kind = action->type == TXN_PROPOSE_COMMIT ? ENTRY_COMMIT : ENTRY_FORGET;
        if (entry.kind == ENTRY_COMMIT)
            entry.seen = seen_by_all(leader, &action->attempt);
        if (entry.kind == ENTRY_COMMIT && world->three_phases)
            entry.kind = ENTRY_PRECOMMIT;
        propose(group, leader, entry);
        txn_coordinator_proposed(leader->coordinator, &action->attempt);
        break;
    case TXN_CHECK_OWN_PART:
        cr_assert_fail("no transaction here asks its own group last");
        break;
    case TXN_GIVE_UP:
        leader->under_way[message.txn] = false;
        entry.kind = ENTRY_REFUSE;
        if (action->group != 0)
            propose(group, leader, entry);
        break;
    }
}

static void voter_act(struct world *world, struct group *group, struct leader *leader,
                      const struct txn_voter_action *action)
{
    struct message message = {
        .from = group->id, .to = action->attempt.group, .attempt = action->attempt};
    struct entry entry = {.attempt = action->attempt, .txn = (size_t)action->age.number};
    const struct effect *effect = effect_of(group, &action->attempt);
    switch (action->type) {
    case TXN_VOTER_PROPOSE_PREPARE:
    case TXN_VOTER_PROPOSE_END:
        if (chance(world, 300))
            break;
        entry.kind = action->type == TXN_VOTER_PROPOSE_PREPARE ? ENTRY_PREPARE : ENTRY_END;
        entry.end = action->end;
        propose(group, leader, entry);
        txn_voter_proposed(leader->voter, &action->attempt);
        break;
    case TXN_VOTER_SEND_VOTE:
        message.type = TXN_SAYS_VOTE;
        message.vote = action->vote;
        message.seen = action->vote == TXN_VOTE_YES ? effect->seen : 0;
        send(world, &message);
        break;
    case TXN_VOTER_SEND_ACKNOWLEDGE:
        message.type = TXN_SAYS_ACKNOWLEDGE;
        send(world, &message);
        break;
    case TXN_VOTER_SEND_ASK:
        message.type = TXN_SAYS_ASK;
        send(world, &message);
        break;
    }
}

static void three_phase_turn(struct world *world, struct group *group, struct leader *leader)
{
    static const enum entry_kind kinds[] = {[TXN_THREE_PHASE_PROPOSE_PRECOMMIT] = ENTRY_PRECOMMIT,
                                            [TXN_THREE_PHASE_PROPOSE_COMMIT] = ENTRY_DO_COMMIT,
                                            [TXN_THREE_PHASE_PROPOSE_FORGET] = ENTRY_FORGET};
    struct txn_three_phase_ready ready;
    txn_three_phase_turn(leader->phases, world->now_ms, &ready);
    txn_three_phase_check(leader->phases);
    for (size_t i = 0; i < ready.action_count; i++) {
        const struct txn_message *about = &ready.actions[i].message;
        struct message message = {about->type, about->to, about->from, about->attempt,
                                  .groups_size = about->payload.size};
        if (ready.actions[i].type == TXN_THREE_PHASE_SEND) {
            if (about->payload.size > 0)
                memcpy(message.groups, about->payload.data, about->payload.size);
            send(world, &message);
        } else if (!chance(world, 300)) {
            propose(
                group, leader,
                (struct entry){.kind = kinds[ready.actions[i].type], .attempt = about->attempt});
            txn_three_phase_proposed(leader->phases, &about->attempt);
        }
    }
}

static void leader_turn(struct world *world, struct group *group, struct leader *leader)
{
    struct txn_ready ready;
    struct txn_voter_ready votes;
    if (!leader->alive || !leader->serving)
        return;
    txn_coordinator_turn(leader->coordinator, world->now_ms, &ready);
    txn_coordinator_check(leader->coordinator);
    for (size_t i = 0; i < ready.action_count; i++)
        coordinator_act(world, group, leader, &ready.actions[i]);
    if (leader->voter == NULL)
        return;
    if (leader->phases != NULL)
        three_phase_turn(world, group, leader);
    txn_voter_turn(leader->voter, world->now_ms, &votes);
    txn_voter_check(leader->voter);
    for (size_t i = 0; i < votes.action_count; i++)
        voter_act(world, group, leader, &votes.actions[i]);
}

/* ---- Delivering ---- */

static void receive_prepare(struct world *world, struct leader *leader,
                            const struct message *message)
{
    uint8_t keys[KEYS];
    struct txn_lock_want wants[KEYS];
    struct txn_prepare prepare = {.attempt = message->attempt, .age = age_of(message->txn)};
    prepare.wants = wants;
    prepare.want_count = wants_of(&world->moves[message->txn], message->to, keys, wants);
    txn_voter_prepare(leader->voter, &prepare);
}

/* Returns false if the message is for the coordinator or the voter. */
static bool receive_three_phase(struct leader *leader, const struct message *message)
{
    struct txn_message taken = {message->type, message->from, message->to, message->attempt,
                                .payload = base_bytes_of(message->groups, message->groups_size)};
    if (!txn_message_is_three_phase(&taken) && message->type != TXN_SAYS_COMMIT)
        return false;
    cr_assert(txn_three_phase_message_is_valid(&taken));
    splits += leader->phases != NULL && txn_three_phase_receive(leader->phases, &taken);
    cr_assert(may_split || splits == 0, "an attempt is split");
    return true;
}

/* Delivers a message to the leader, or to the deposed one. */
static void deliver(struct world *world, const struct message *message)
{
    struct group *group = group_of(world, message->to);
    bool former = group->before.alive && chance(world, 300);
    struct leader *leader = former ? &group->before : &group->now;
    uint8_t seen[8];
    if (!leader->alive || !leader->serving)
        return;
    /* An answer to a question of the own group does not concern the third phase. */
    if (world->three_phases && message->from != message->to && receive_three_phase(leader, message))
        return;
    base_put_le64(seen, (uint64_t)message->seen);
    switch (message->type) {
    case TXN_SAYS_PREPARE:
        if (!former)
            receive_prepare(world, leader, message);
        break;
    case TXN_SAYS_VOTE:
        txn_coordinator_vote(leader->coordinator, &message->attempt, message->from, message->vote,
                             base_bytes_of(seen, sizeof(seen)));
        break;
    case TXN_SAYS_COMMIT:
    case TXN_SAYS_ABORT:
        if (!former)
            txn_voter_end(leader->voter, &message->attempt,
                          message->type == TXN_SAYS_COMMIT ? TXN_COMMITTED : TXN_ABORTED);
        if (!former && chance(world, 200)) /* The mark is raised by an entry. */
            propose(group, leader, (struct entry){.kind = ENTRY_MARK, .mark = message->mark});
        break;
    case TXN_SAYS_ACKNOWLEDGE:
        txn_coordinator_acknowledged(leader->coordinator, &message->attempt, message->from);
        break;
    case TXN_SAYS_ASK:
        txn_coordinator_asked(leader->coordinator, &message->attempt, message->from);
        break;
    default:
        cr_assert_fail("a message of three-phase commit");
    }
}

static void deliver_any(struct world *world)
{
    if (world->message_count == 0)
        return;
    size_t at = draw(world, world->message_count - 1);
    struct message message = world->messages[at];
    /* Otherwise the message stays, and is delivered again. */
    if (world->rest || !chance(world, 150))
        world->messages[at] = world->messages[--world->message_count];
    if (world->rest || !chance(world, 150))
        deliver(world, &message);
}

/* ---- Clients ---- */

/* Sends requests to a leader, again and again until they are answered. */
static void ask_for(struct world *world, size_t txn)
{
    const struct move *move = &world->moves[txn];
    struct group *group = group_of(world, move->coordinator_group);
    bool former = group->before.alive && chance(world, 300);
    struct leader *leader = former ? &group->before : &group->now;
    struct txn_part parts[GROUPS];
    struct txn_begin begin = {.age = age_of(txn), .parts = parts};
    if (!leader->serving || leader->under_way[txn] || group->records[txn] != RECORD_NONE)
        return;
    for (uint32_t g = 1; g <= GROUPS; g++) {
        if (takes_part(move, g))
            parts[begin.part_count++] = (struct txn_part){g, base_bytes_text("part")};
    }
    begin.deadline_ms = world->now_ms + 20 + draw(world, 500);
    leader->under_way[txn] = txn_coordinator_begin(leader->coordinator, &begin) == TORC_OK;
}

/* ---- Runs ---- */

static void step(struct world *world)
{
    struct group *group = &world->groups[draw(world, GROUPS - 1)];
    size_t what = draw(world, 19);
    world->now_ms += chance(world, 150);
    if (what < 12)
        deliver_any(world);
    else if (what < 16)
        apply_first(world, group);
    else if (what < 17)
        ask_for(world, draw(world, TXNS - 1));
    else
        leader_turn(world, group, chance(world, 300) ? &group->before : &group->now);
    if (!world->rest && chance(world, 5))
        elect(world, group);
    if (!world->rest && chance(world, 4))
        leader_end(&group->before);
}

static bool is_at_rest(struct world *world)
{
    for (size_t i = 0; i < TXNS; i++) {
        if (group_of(world, world->moves[i].coordinator_group)->records[i] == RECORD_NONE)
            return false;
    }
    for (size_t g = 0; g < GROUPS; g++) {
        const struct group *group = &world->groups[g];
        if (group->prepared_count > 0 || group->unfinished_count > 0 || group->queue_count > 0)
            return false;
    }
    return true;
}

static void check_end(struct world *world)
{
    int64_t money = 0;
    for (size_t g = 0; g < GROUPS; g++) {
        for (unsigned k = 0; k < KEYS; k++)
            money += world->groups[g].money[k];
        cr_assert_eq(txn_locks_count(txn_participant_locks(world->groups[g].participant)), 0);
    }
    if (may_split)
        return;
    cr_assert_eq(money, MONEY_OF_ALL);
    for (size_t i = 0; i < TXNS; i++) {
        const struct move *move = &world->moves[i];
        bool done = group_of(world, move->coordinator_group)->records[i] == RECORD_DONE;
        for (uint32_t g = 1; g <= GROUPS; g++)
            cr_assert_eq(group_of(world, g)->ran[i], done && takes_part(move, g));
    }
}

static void world_begin(struct world *world, uint64_t seed, bool three_phases)
{
    memset(world, 0, sizeof(*world));
    world->allocator = counting_init(&world->counting);
    world->three_phases = three_phases;
    world->prng = base_prng_seeded(seed);
    for (size_t i = 0; i < TXNS; i++)
        world->moves[i] = move_draw(world);
    for (uint32_t g = 0; g < GROUPS; g++) {
        struct group *group = &world->groups[g];
        group->id = g + 1;
        group->participant = txn_participant_new(world->allocator);
        for (unsigned k = 0; k < KEYS; k++)
            group->money[k] = MONEY;
        leader_begin(group);
    }
}

static void world_end(struct world *world)
{
    for (size_t g = 0; g < GROUPS; g++) {
        leader_end(&world->groups[g].before);
        leader_end(&world->groups[g].now);
        txn_participant_free(world->groups[g].participant);
    }
    counting_fini(&world->counting);
}

/* Lets a whole group be dead for some timeouts. Returns how many of its attempts are still prepared
 * in the other groups then. */
static uint64_t outage(struct world *world, struct group *dead)
{
    uint64_t blocked = 0;
    leader_end(&dead->before);
    leader_end(&dead->now);
    dead->queue_count = draw(world, dead->queue_count);
    world->rest = true;
    for (uint64_t end_ms = world->now_ms + OUTAGE_MS; world->now_ms < end_ms;)
        step(world);
    world->rest = false;
    for (struct group *group = world->groups; group < world->groups + GROUPS; group++) {
        for (size_t i = 0; i < group->prepared_count && group != dead; i++)
            blocked += group->prepared[i].attempt.group == dead->id;
    }
    leader_begin(dead);
    return blocked;
}

struct totals {
    uint64_t committed, aborted, blocked, taken_over;
};

static struct totals run_seeds(bool three_phases, bool with_outage)
{
    static struct world world;
    struct totals totals = {0};
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        size_t steps = 0;
        world_begin(&world, seed, three_phases);
        for (unsigned i = 0; i < STEPS; i++) {
            if (with_outage && i == seed * 7 % STEPS)
                totals.blocked += outage(&world, &world.groups[seed % GROUPS]);
            step(&world);
        }
        world.rest = true;
        for (size_t g = 0; g < GROUPS; g++)
            leader_end(&world.groups[g].before);
        while (!is_at_rest(&world) && steps++ < REST_STEPS)
            step(&world);
        cr_assert_lt(steps, (size_t)REST_STEPS, "seed %u comes to no rest", (unsigned)seed);
        check_end(&world);
        totals.committed += world.attempts_committed;
        totals.aborted += world.attempts_aborted;
        totals.taken_over += world.taken_over;
        world_end(&world);
    }
    cr_assert_gt(totals.committed, SEEDS * TXNS / 4);
    cr_assert_gt(totals.aborted, (uint64_t)SEEDS);
    return totals;
}

/* Runs the steps of docs/understand/transactions.md#two-phase-commit with everything that can go wrong between
 * groups. */
Test(protocol, transactions_are_whole)
{
    run_seeds(false /* three_phases */, false /* with_outage */);
    run_seeds(true /* three_phases */, false /* with_outage */);
}

/* They are whole too if one group is dead for long. Only two-phase commit waits for it. */
Test(protocol, a_dead_group_blocks_only_two_phase_commit)
{
    struct totals two = run_seeds(false /* three_phases */, true /* with_outage */);
    struct totals three = run_seeds(true /* three_phases */, true /* with_outage */);
    cr_assert(two.blocked > 0 && two.taken_over == 0);
    cr_assert(three.blocked == 0 && three.taken_over > 0);
}

/* If delays pass the timeout, atomicity is lost. But all invariants of the modules hold, and all locks
 * go. */
Test(protocol, split_attempts_end_too)
{
    may_split = true;
    run_seeds(true /* three_phases */, false /* with_outage */);
    cr_assert_gt(splits, 0);
}
