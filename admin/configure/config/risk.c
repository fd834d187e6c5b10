#include "admin/configure/config/risk.h"

#include <inttypes.h>
#include <string.h>

#include "admin/cli/text.h"
#include "admin/configure/config/catalog.h"
#include "lib/base/units.h"
#include "shard/driver/config.h"

/* BELOW leaves 0 out, which is "auto" or turns something off. */
#define ZERO         0, 1
#define BELOW(bound) 1, (bound)
#define FROM(bound)  (bound), UINT64_MAX

/* Such values often have a wrong unit. The bounds have the units of admin_config_number. */
static const struct range {
    const char *name;
    uint64_t from, below;
    enum admin_config_harm harm;
    const char *text;
} ranges[] = {
    {"election_timeout_ms", BELOW(150), ADMIN_CONFIG_HARMFUL,
     "a short pause of a node starts elections"},
    {"election_timeout_ms", FROM(5000), ADMIN_CONFIG_HARMFUL,
     "a shard serves nothing for that long after its leader fails"},
    {"retransmit_timeout_ms", BELOW(50), ADMIN_CONFIG_DOUBTFUL,
     "leaders send entries again that are only waiting for a disk"},
    {"retransmit_timeout_ms", FROM(5000), ADMIN_CONFIG_HARMFUL,
     "one lost message can hold up a replica for that long"},
    {"replace_after", ZERO, ADMIN_CONFIG_DOUBTFUL,
     "no lost replica is rebuilt until an operator orders it"},
    {"replace_after", BELOW(60000), ADMIN_CONFIG_HARMFUL,
     "a machine that only reboots loses its replicas to other nodes"},
    {"replace_after", FROM(2 * BASE_DAY_MS), ADMIN_CONFIG_DOUBTFUL,
     "shards lack the replicas of a dead node for days"},
    {"rebuild_rate_max", BELOW(64 << 10), ADMIN_CONFIG_HARMFUL,
     "a rebuild takes more than four hours for each GiB. The unit is bytes per second, as in "
     "100MiB"},
    {"rebuild_rate_max", BELOW(1 << 20), ADMIN_CONFIG_DOUBTFUL,
     "a rebuild takes more than 17 minutes for each GiB, and writers may be slowed to that rate"},
    {"scrub_interval", BELOW(3600000), ADMIN_CONFIG_DOUBTFUL,
     "nodes keep their disks busy with checking their files"},
    {"request_time_max_ms", FROM(600000), ADMIN_CONFIG_DOUBTFUL,
     "nodes may remember so many requests that they refuse new ones"},
    {"request_timeout_ms", BELOW(1000), ADMIN_CONFIG_HARMFUL,
     "commands time out during an election"},
    {"silence_timeout_ms", FROM(5000), ADMIN_CONFIG_HARMFUL,
     "routers wait that long for a leader whose machine has failed"},
    {"read_linger_us", FROM(5000), ADMIN_CONFIG_DOUBTFUL,
     "reads on a busy router may wait for several milliseconds"},
    {"drain_timeout_ms", 0, 1000, ADMIN_CONFIG_DOUBTFUL,
     "a router may stop before its clients know the outcome of their writes"},
    {"clients_max", BELOW(100), ADMIN_CONFIG_HARMFUL, "routers refuse all but a few clients"},
    {"client_inflight_max", BELOW(16), ADMIN_CONFIG_DOUBTFUL,
     "pipelines run only a few commands at a time"},
    {"client_output_max", BELOW(16 << 20), ADMIN_CONFIG_HARMFUL,
     "routers close clients that read large values"},
    {"client_input_max", BELOW(1 << 20), ADMIN_CONFIG_DOUBTFUL,
     "routers close clients that write a long pipeline before they read"},
    {"long_timeout_ms", BELOW(1000), ADMIN_CONFIG_DOUBTFUL, "most long transactions time out"},
    {"timeout", BELOW(10), ADMIN_CONFIG_DOUBTFUL,
     "routers close connections that are idle for a few seconds"},
    {"busy-reply-threshold", BELOW(100), ADMIN_CONFIG_HARMFUL,
     "routers stop all but the shortest scripts"},
    {"tracking-table-max-keys", BELOW(1000), ADMIN_CONFIG_DOUBTFUL,
     "clients with CLIENT TRACKING can cache only a few keys"},
};

struct judgement {
    const struct admin_config_plan *plan;
    const struct admin_config_processes *processes;
    const char *name;
    uint64_t value;
    struct admin_config_risk risk;
};

/* A risk replaces an equal one, since the later checks say more about this cluster. */
static void add_risk(struct judgement *judgement, enum admin_config_harm harm,
                     struct admin_text why)
{
    if (harm >= judgement->risk.harm)
        judgement->risk = (struct admin_config_risk){harm, why};
}

static bool is_about(const struct judgement *judgement, const char *name)
{
    return strcmp(judgement->name, name) == 0;
}

static uint64_t value_before(const struct judgement *judgement, enum cluster_program program,
                             const char *name)
{
    const char *text = cluster_config_get(&judgement->processes->stored.lists[program], name);
    return admin_config_number(text != NULL ? text : admin_config_item(program, name)->preset);
}

static uint64_t value_after(const struct judgement *judgement, enum cluster_program program,
                            const char *name)
{
    for (size_t i = 0; i < judgement->plan->count; i++) {
        const struct admin_config_edit *edit = &judgement->plan->edits[i];
        if (edit->program == program && strcmp(edit->setting.name, name) == 0)
            return admin_config_number(edit->unsets ? admin_config_item(program, name)->preset
                                                    : edit->setting.value);
    }
    return value_before(judgement, program, name);
}

/* A command survives a failover if the shard elects a leader, and the router asks for it, before the timeout. */
static void judge_failover(struct judgement *judgement)
{
    if (!is_about(judgement, "election_timeout_ms") && !is_about(judgement, "silence_timeout_ms") &&
        !is_about(judgement, "request_timeout_ms"))
        return;
    /* Replicas wait up to a third longer than the setting. */
    uint64_t election_ms = value_after(judgement, CLUSTER_FOR_NODES, "election_timeout_ms") * 4 / 3;
    uint64_t silence_ms = value_after(judgement, CLUSTER_FOR_ROUTERS, "silence_timeout_ms");
    uint64_t timeout_ms = value_after(judgement, CLUSTER_FOR_ROUTERS, "request_timeout_ms");
    if (election_ms >= timeout_ms || silence_ms >= timeout_ms)
        add_risk(
            judgement, ADMIN_CONFIG_DOUBTFUL,
            admin_text("commands time out when a leader fails, since request_timeout_ms is too "
                       "short for %s",
                       election_ms >= timeout_ms ? "election_timeout_ms" : "silence_timeout_ms"));
}

/* During the rolling restart, nodes with the new timing work with nodes that have the old one. */
static void judge_mixed_timing(struct judgement *judgement)
{
    bool is_heartbeat = is_about(judgement, "heartbeat_interval_ms");
    if (!is_heartbeat && !is_about(judgement, "election_timeout_ms"))
        return;
    uint64_t value = judgement->value;
    uint64_t old = value_before(judgement, CLUSTER_FOR_NODES,
                                is_heartbeat ? "election_timeout_ms" : "heartbeat_interval_ms");
    if (is_heartbeat ? value > old / SHARD_HEARTBEATS_MIN : old > value / SHARD_HEARTBEATS_MIN)
        add_risk(
            judgement, ADMIN_CONFIG_HARMFUL,
            admin_text(
                "nodes may miss heartbeats and start elections until all have restarted. To avoid "
                "that, change one of the two settings, restart, and then change the other"));
}

static void judge_process(struct judgement *judgement, const struct admin_config_process *process)
{
    if (is_about(judgement, "clients_max") && judgement->value <= process->clients)
        add_risk(judgement, ADMIN_CONFIG_HARMFUL,
                 admin_text("the router %s has %" PRIu64 " clients, and refuses new ones",
                            process->name, process->clients));
    if (is_about(judgement, "state.free_size_min") && judgement->value > 0 &&
        process->program == CLUSTER_FOR_NODES && judgement->value >= process->disk_free_bytes)
        add_risk(judgement, ADMIN_CONFIG_HARMFUL,
                 admin_text("node %s counts as full, and shards may refuse writes", process->name));
}

struct admin_config_risk admin_config_risk_of(const struct admin_config_plan *plan,
                                              const struct admin_config_edit *edit,
                                              const struct admin_config_processes *processes)
{
    struct judgement judgement = {.plan = plan, .processes = processes, .name = edit->setting.name};
    const struct base_settings_item *item = admin_config_item(edit->program, judgement.name);
    if (item == NULL || item->storage == BASE_SETTINGS_LOCAL)
        return judgement.risk;
    uint64_t before = value_before(&judgement, edit->program, judgement.name);
    judgement.value = value_after(&judgement, edit->program, judgement.name);
    if (judgement.value == before)
        return judgement.risk;
    for (size_t i = 0; i < sizeof(ranges) / sizeof(ranges[0]); i++) {
        const struct range *range = &ranges[i];
        if (is_about(&judgement, range->name) && judgement.value >= range->from &&
            judgement.value < range->below)
            add_risk(&judgement, range->harm, admin_text("%s", range->text));
    }
    if (is_about(&judgement, "databases") && judgement.value < before)
        add_risk(
            &judgement, ADMIN_CONFIG_HARMFUL,
            admin_text("clients cannot SELECT the databases from %" PRIu64 " on", judgement.value));
    judge_failover(&judgement);
    judge_mixed_timing(&judgement);
    for (size_t i = 0; i < processes->count; i++)
        judge_process(&judgement, &processes->list[i]);
    return judgement.risk;
}
