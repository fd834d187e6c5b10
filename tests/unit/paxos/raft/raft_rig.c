#include "tests/unit/paxos/raft/raft_rig.h"

#include <string.h>

#include "lib/base/assert.h"

static struct base_generation origin_of(const char *terms, uint64_t slot)
{
    if (slot == 0)
        return (struct base_generation){.round = 0};
    return rig_generation((uint64_t)(terms[slot - 1] - '0'), 2);
}

uint32_t log_make(struct rig *rig, const char *terms, struct consensus_entry ret_entries[LOG_MAX])
{
    uint32_t count = (uint32_t)strlen(terms);
    TORC_ASSERT(count <= LOG_MAX);
    for (uint32_t i = 0; i < count; i++) {
        bool begins = i == 0 || terms[i] != terms[i - 1];
        ret_entries[i] = rig_entry(rig, i + 1, origin_of(terms, i + 1), begins ? NULL : "value");
        if (begins)
            ret_entries[i].kind = CONSENSUS_BARRIER;
    }
    return count;
}

void log_start(struct rig *rig, uint64_t term, const char *terms)
{
    struct consensus_entry entries[LOG_MAX];
    struct consensus_boot boot = {.generation = {.round = term},
                                  .entries = entries,
                                  .entry_count = log_make(rig, terms, entries)};
    rig_start(rig, &boot);
}

bool log_is(const struct rig *rig, const char *terms)
{
    if (rig_info(rig).last != strlen(terms))
        return false;
    for (uint64_t s = 1; terms[s - 1] != '\0'; s++) {
        const struct consensus_entry *entry = consensus_entry_at(rig->machine, s);
        if (terms[s - 1] != (entry == NULL ? '.' : '0' + (int)entry->origin.round))
            return false;
    }
    return true;
}

enum torc_status log_append(struct rig *rig, uint64_t term, const char *terms, uint64_t first,
                            uint64_t decided)
{
    struct consensus_entry entries[LOG_MAX];
    uint32_t count = log_make(rig, terms, entries);
    return rig_receive(rig, 2,
                       (struct consensus_message){.type = RAFT_APPEND,
                                                  .generation = rig_generation(term, 2),
                                                  .other = origin_of(terms, first - 1),
                                                  .first = first,
                                                  .last = count,
                                                  .decided = decided,
                                                  .entries = &entries[first - 1],
                                                  .entry_count = count + 1 - (uint32_t)first});
}

struct consensus_message log_request(uint8_t type, struct base_generation generation,
                                     const char *terms)
{
    return (struct consensus_message){.type = type,
                                      .generation = generation,
                                      .first = type == REPLICA_CANVASS,
                                      .last = strlen(terms),
                                      .other = origin_of(terms, strlen(terms))};
}

bool log_gets_vote(struct rig *rig, struct base_generation generation, const char *terms)
{
    rig_forget_messages(rig);
    rig_receive(rig, generation.node - 10, log_request(RAFT_REQUEST_VOTE, generation, terms));
    rig_sync(rig);
    return rig_sent(rig, RAFT_VOTE, 0) != NULL;
}

struct group *group_start(uint64_t term, const char *const *logs)
{
    static struct group group;
    for (group.count = 0; logs[group.count] != NULL;)
        group.count++;
    TORC_ASSERT(group.count <= GROUP_MAX);
    for (uint32_t id = 1; id <= group.count; id++) {
        struct rig *rig = &group.rigs[id];
        rig_init(rig);
        rig->protocol = CONSENSUS_RAFT;
        for (uint32_t i = 0; i < group.count; i++)
            rig->members[i] = (struct consensus_member){i + 1, 11 + i, true};
        rig->config.member_count = group.count;
        rig->config.replica = rig->config.seed = id;
        rig->config.node = 10 + id;
        log_start(rig, term, logs[id - 1]);
    }
    return &group;
}

/* A replica may hold values from the pool of another. */
void group_fini(struct group *group)
{
    for (uint32_t id = 1; id <= group->count; id++)
        rig_stop(&group->rigs[id]);
    for (uint32_t id = 1; id <= group->count; id++)
        rig_fini(&group->rigs[id]);
}

uint32_t group_settle(struct group *group, const char *linked)
{
    uint32_t mismatches = 0;
    for (bool busy = true; busy;) {
        busy = false;
        for (uint32_t id = 1; id <= group->count; id++) {
            struct rig *rig = &group->rigs[id];
            uint64_t seq = rig->seq;
            rig_sync(rig);
            busy |= rig->message_count > 0 || rig->seq > seq;
            for (uint32_t i = 0; i < rig->message_count; i++) {
                struct consensus_message message = rig->messages[i];
                if (strchr(linked, '0' + (int)id) == NULL ||
                    strchr(linked, '0' + (int)message.to) == NULL)
                    continue;
                mismatches += message.type == RAFT_MISMATCH;
                message.node = rig->config.node;
                cr_assert_neq(rig_receive(&group->rigs[message.to], id, message), TORC_MALFORMED);
            }
            rig_forget_messages(rig);
        }
    }
    return mismatches;
}

static void pass(struct group *group, uint64_t ms)
{
    for (uint32_t id = 1; id <= group->count; id++)
        group->rigs[id].now_ms += ms;
}

bool group_elect(struct group *group, uint64_t replica, const char *linked)
{
    pass(group, 2 * RIG_ELECTION_MS);
    for (uint32_t id = 1; id <= group->count; id++) {
        if (rig_info(&group->rigs[id]).role == CONSENSUS_LEADER)
            rig_tick(&group->rigs[id], 0); /* It has heard no majority, and steps down. */
    }
    pass(group, 2 * RIG_ELECTION_MS);
    rig_tick(&group->rigs[replica], 0);
    group_settle(group, linked);
    return rig_info(&group->rigs[replica]).role == CONSENSUS_LEADER;
}

void group_heartbeat(struct group *group, uint64_t leader, const char *linked)
{
    pass(group, group->rigs[leader].config.retransmit_timeout_ms);
    rig_tick(&group->rigs[leader], 0);
    group_settle(group, linked);
}
