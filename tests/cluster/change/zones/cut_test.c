/*
 * Five nodes stand in three zones, 5 ms apart in each direction. Under load, each zone gets all leaders, and is
 * then cut off for longer than replace_after. Every shard takes writes again within 2 s, all histories are
 * linearizable, and no replica is copied although other zones have free nodes.
 *
 *     cut_test --measure DELAY_MS [SETTING=VALUE...]
 *
 * does the same with another delay and other settings, and allows any outage. It first watches the whole cluster
 * for 20 s, and prints its figures in the last line.
 */
#include <string.h>

#include "tests/cluster/lib/probe.h"
#include "tests/cluster/lib/workload.h"
#include "tests/cluster/change/repair/hosts.h"

enum { SHARDS = 3, OUTAGE_MS_MAX = 2000, WAIT_MS = 60000, MS_NS = 1000000, SETTINGS_SIZE = 512 };

static struct probe *probes[SHARDS];

static json_t *ask(const char *command)
{
    json_t *json = json_loads(shell_admin(SHELL_ANY, "%s --json", command), 0, NULL);
    CLUSTER_CHECK(json != NULL);
    return json;
}

static json_int_t number_of(const json_t *object, const char *name)
{
    return json_integer_value(json_object_get(object, name));
}

static void start_probes(void)
{
    static char keys[SHARDS][16];
    for (unsigned i = 0, found = 0; found < SHARDS; i++) {
        char command[24];
        snprintf(command, sizeof(command), "key probe%u", i);
        json_t *key = ask(command);
        json_int_t at = number_of(key, "group") - 1;
        json_decref(key);
        CLUSTER_CHECK(at >= 0 && at < SHARDS);
        if (probes[at] != NULL)
            continue;
        snprintf(keys[at], sizeof(keys[at]), "probe%u", i);
        probes[at] = probe_start(HOSTS_RESP_PORT, keys[at]);
        found++;
    }
}

/* Sums the newest ballots of all shards. Each election raises one of them. */
static json_int_t count_rounds(void)
{
    json_t *status = ask("status"), *group, *replica;
    json_int_t sum = 0;
    size_t i, j;
    json_array_foreach(json_object_get(status, "groups"), i, group)
    {
        json_int_t newest = 0;
        json_array_foreach(json_object_get(group, "replicas"), j, replica)
        {
            json_int_t round = number_of(json_object_get(replica, "ballot"), "round");
            newest = round > newest ? round : newest;
        }
        sum += newest;
    }
    json_decref(status);
    return sum;
}

static bool zone_leads(void *zone)
{
    json_t *status = ask("status");
    bool leads = strcmp(json_string_value(json_object_get(status, "health")), "healthy") == 0;
    for (size_t shard = 1; shard <= SHARDS; shard++) {
        json_t *group = json_array_get(json_object_get(status, "groups"), shard);
        leads &= HOSTS_ZONE(number_of(group, "leader")) == *(unsigned *)zone;
    }
    json_decref(status);
    return leads;
}

static bool all_written_since(void *time_ns)
{
    bool all = true;
    for (size_t i = 0; i < SHARDS; i++)
        all &= probe_first_after(probes[i], *(uint64_t *)time_ns) != 0;
    return all;
}

/* Waits until every shard has taken a write that is sent from now on. Returns the longest time since `from_ns`
 * in which a shard has acknowledged none. */
static uint64_t await_writes(uint64_t from_ns)
{
    uint64_t now_ns = cluster_now_ns(), longest_ns = 0;
    cluster_wait(all_written_since, &now_ns, WAIT_MS, "every shard takes a write");
    for (size_t i = 0; i < SHARDS; i++) {
        uint64_t pause_ns = probe_longest_pause(probes[i], from_ns, UINT64_MAX);
        longest_ns = pause_ns > longest_ns ? pause_ns : longest_ns;
    }
    return longest_ns / MS_NS;
}

/* Returns the longest outage of a shard, from the cut until the zone is back. */
static uint64_t cut_off(unsigned zone, struct workload *workload)
{
    shell_admin(0, "leader prefer z%u", zone);
    cluster_wait(zone_leads, &zone, WAIT_MS, "the zone has all leaders");
    uint64_t cut_ns = cluster_now_ns();
    hosts_cut_off(zone);
    /* Now replace_after is over, and only the rule for zones keeps the replicas where they are. */
    shell_await_problem("replacement_blocked", CLUSTER_ANY, true);
    workload_wait(workload, 50, WAIT_MS);
    uint64_t outage_ms = await_writes(cut_ns);
    hosts_heal();
    shell_await("status", "the cluster is healthy");
    uint64_t whole_ms = await_writes(cut_ns);
    printf("zone z%u: no write for %u ms while it was cut off, and for %u ms with its return\n",
           zone, (unsigned)outage_ms, (unsigned)whole_ms);
    return whole_ms;
}

/* Writes the figures of a time without faults. */
static void watch(char *ret_text, size_t text_size)
{
    uint64_t median_ns = 0, slow_ns = 0;
    shell(0, "sleep 3");
    json_int_t rounds = count_rounds();
    uint64_t from_ns = cluster_now_ns();
    shell(0, "sleep 20");
    for (size_t i = 0; i < SHARDS; i++) {
        uint64_t own_ns = probe_latency(probes[i], from_ns, 99);
        median_ns += probe_latency(probes[i], from_ns, 50) / SHARDS;
        slow_ns = own_ns > slow_ns ? own_ns : slow_ns;
    }
    snprintf(ret_text, text_size, "write_p50_ms=%.1f write_p99_ms=%.1f needless_elections=%lld ",
             (double)median_ns / MS_NS, (double)slow_ns / MS_NS, count_rounds() - rounds);
    /* A leader that hands its shard over causes an election too. These lines tell the two apart. */
    shell(0, "cd '%s'; date -u; grep -hE 'event=(leads|node_slow)' s?.log | sort", hosts_dir());
}

static void begin(unsigned delay_ms, char **assignments)
{
    /* The hand-overs of the automatic balance would count as needless elections. */
    static char nodes[SETTINGS_SIZE] = "replace_after: 4s\nleader_balance: false\n";
    static char router[SETTINGS_SIZE];
    for (; *assignments != NULL; assignments++) {
        const char *text = *assignments, *value = strchr(text, '=');
        CLUSTER_CHECK(value != NULL);
        char *to = strstr(text, "silence_timeout_ms=") == text ? router : nodes;
        snprintf(to + strlen(to), SETTINGS_SIZE - strlen(to), "%.*s: %s\n", (int)(value - text),
                 text, value + 1);
    }
    hosts_begin_in_zones(nodes, router, delay_ms);
    shell_aim("--nodes", HOSTS_ADDRESS(1) "," HOSTS_ADDRESS(2) "," HOSTS_ADDRESS(3));
    CLUSTER_CHECK(strstr(shell_admin(0, "status"), "warning") == NULL);
    start_probes();
}

int main(int argc, char **argv)
{
    bool measures = argc >= 3 && strcmp(argv[1], "--measure") == 0;
    CLUSTER_CHECK(measures || argc == 1);
    unsigned delay_ms = measures ? (unsigned)strtoul(argv[2], NULL, 10) : 5;
    begin(delay_ms, argv + (measures ? 3 : 1));
    struct workload *workload = workload_start(&(struct workload_options){.port = HOSTS_RESP_PORT,
                                                                          .threads = 6,
                                                                          .registers = 24,
                                                                          .counters = 6,
                                                                          .timeout_ms = 20000,
                                                                          .pause_us = 2000,
                                                                          .ops_per_key_max = 20000,
                                                                          .seed = 1});
    char figures[128] = "";
    if (measures)
        watch(figures, sizeof(figures));
    uint64_t outages_ms[HOSTS_ZONES];
    for (unsigned zone = 1; zone <= HOSTS_ZONES; zone++) {
        outages_ms[zone - 1] = cut_off(zone, workload);
        CLUSTER_CHECK(measures || outages_ms[zone - 1] <= OUTAGE_MS_MAX);
    }
    workload_end(workload);
    for (size_t i = 0; i < SHARDS; i++) {
        probe_end(probes[i]);
        /* The delay works: a write goes to the leader and back, and so do its entries to a follower. */
        CLUSTER_CHECK(probe_latency(probes[i], 0, 0 /* percent */) >=
                      UINT64_C(4) * delay_ms * MS_NS);
        probe_free(probes[i]);
    }
    workload_check(workload);
    workload_free(workload);
    shell(1,
          "cd '%s'; grep -E 'event=(replacement_ordered|members_changed|snapshot_begins)' s?.log",
          hosts_dir());
    hosts_end();
    printf("delay_ms=%u %soutages_ms=%u,%u,%u\n", delay_ms, figures, (unsigned)outages_ms[0],
           (unsigned)outages_ms[1], (unsigned)outages_ms[2]);
    return 0;
}
