#include "tests/sim/narrowing.h"

#include <string.h>

#include "tests/sim/sim.h"

enum { NARROWING_REPLACE_AFTER_MS = 5000 };

const char *sim_consensus_name(enum sim_consensus consensus)
{
    return consensus == SIM_PAXOS ? "paxos" : consensus == SIM_RAFT ? "raft" : "mixed";
}

bool sim_consensus_parse(const char *name, enum sim_consensus *ret_consensus)
{
    for (enum sim_consensus consensus = 0; consensus < SIM_CONSENSUS_COUNT; consensus++) {
        if (strcmp(name, sim_consensus_name(consensus)) == 0) {
            *ret_consensus = consensus;
            return true;
        }
    }
    return false;
}

bool sim_narrowing_any(const struct sim_narrowing *n)
{
    return n->nodes != 0 || n->replicas != 0 || n->groups != 0 || n->routers != 0 ||
           n->clients != 0 || n->seconds != 0 || n->operations != 0 || n->faults_given ||
           n->three_phase || n->zones || n->recover || n->collections || n->long_transactions ||
           n->rounds || n->hot_keys || n->caches || n->bandwidth || n->confirm || n->history ||
           n->overload || n->partial || n->orders || n->old_logs || n->messages || n->lost_disks ||
           n->workload != NULL;
}

static void set(uint32_t *value, uint32_t given)
{
    if (given != 0)
        *value = given;
}

void sim_narrowing_apply(const struct sim_narrowing *narrowing, struct sim_options *options)
{
    options->narrowing = *narrowing;
    if (narrowing->zones)
        sim_options_draw_repairs(options, true /* always */);
    if (narrowing->recover)
        sim_options_draw_recovery(options);
    if (narrowing->lost_disks)
        sim_options_draw_lost_disks(options);
    if (narrowing->collections)
        sim_options_draw_collections(options);
    if (narrowing->bitmaps)
        sim_options_draw_bitmaps(options);
    if (narrowing->long_transactions)
        sim_options_draw_long(options);
    if (narrowing->caches)
        sim_options_draw_caches(options);
    if (narrowing->bandwidth)
        sim_options_draw_bandwidth(options);
    if (narrowing->overload)
        overload_plan_draw(options);
    if (narrowing->partial)
        partial_plan_draw(options);
    if (narrowing->orders)
        sim_options_draw_orders(options);
    if (narrowing->history)
        sim_options_draw_history(options);
    if (narrowing->old_logs)
        sim_options_draw_old_logs(options);
    if (narrowing->rounds)
        sim_options_draw_rounds(options);
    if (narrowing->hot_keys)
        sim_options_draw_hot_keys(options);
    if (narrowing->messages)
        sim_options_draw_messages(options);
    if (narrowing->confirm)
        sim_options_draw_confirm(options);
    set(&options->nodes, narrowing->nodes);
    set(&options->replicas, narrowing->replicas);
    set(&options->groups, narrowing->groups);
    set(&options->routers, narrowing->routers);
    set(&options->clients, narrowing->clients);
    if (options->replicas > options->nodes && narrowing->nodes != 0)
        options->replicas = options->nodes;
    if (options->nodes < options->replicas)
        options->nodes = options->replicas;
    if (narrowing->seconds != 0)
        options->chaos_us = narrowing->seconds * UINT64_C(1000000);
    if (narrowing->operations != 0)
        options->operations_max = narrowing->operations;
    if (narrowing->faults_given)
        options->faults = narrowing->faults;
    /* The checkers of repairs expect successors for lost replicas, also if the seed itself has drawn no repairs. */
    if ((options->faults >> SIM_FAULT_repairs & 1) != 0 && options->node.replace_after_ms == 0)
        options->node.replace_after_ms = NARROWING_REPLACE_AFTER_MS;
}

static void print_count(const char *name, uint64_t value, FILE *out)
{
    if (value != 0)
        fprintf(out, " --%s %llu", name, (unsigned long long)value);
}

void sim_narrowing_print(const struct sim_narrowing *narrowing, FILE *out)
{
    if (narrowing->consensus != SIM_PAXOS)
        fprintf(out, " --consensus %s", sim_consensus_name(narrowing->consensus));
    if (narrowing->three_phase)
        fprintf(out, " --commit 3pc");
    if (narrowing->zones)
        fprintf(out, " --zones");
    if (narrowing->recover)
        fprintf(out, " --recover");
    if (narrowing->collections)
        fprintf(out, " --collections");
    if (narrowing->bitmaps)
        fprintf(out, " --bitmaps");
    if (narrowing->long_transactions)
        fprintf(out, " --long");
    if (narrowing->rounds)
        fprintf(out, " --rounds");
    if (narrowing->hot_keys)
        fprintf(out, " --hot-keys");
    if (narrowing->caches)
        fprintf(out, " --caches");
    if (narrowing->messages)
        fprintf(out, " --messages");
    if (narrowing->bandwidth)
        fprintf(out, " --bandwidth");
    if (narrowing->overload)
        fprintf(out, " --overload");
    if (narrowing->random_faults)
        fprintf(out, " --random-faults");
    if (narrowing->lost_disks)
        fprintf(out, " --lost-disks");
    if (narrowing->partial)
        fprintf(out, " --partial");
    if (narrowing->orders)
        fprintf(out, " --orders");
    if (narrowing->confirm)
        fprintf(out, " --confirm");
    if (narrowing->history)
        fprintf(out, " --history");
    if (narrowing->old_logs)
        fprintf(out, " --old-logs");
    print_count("schedule", narrowing->schedule, out);
    print_count("nodes", narrowing->nodes, out);
    print_count("replicas", narrowing->replicas, out);
    print_count("groups", narrowing->groups, out);
    print_count("routers", narrowing->routers, out);
    print_count("clients", narrowing->clients, out);
    print_count("seconds", narrowing->seconds, out);
    print_count("operations", narrowing->operations, out);
    if (narrowing->workload != NULL)
        fprintf(out, " --workload %s", narrowing->workload);
    if (narrowing->faults_given) {
        fprintf(out, " --faults ");
        sim_faults_print(narrowing->faults, out);
    }
}
