#include "tests/sim/tally.h"

#include <stdlib.h>
#include <string.h>

enum {
    TALLY_LOST_DISKS_SEEDS = 8,
    TALLY_COLLECTIONS_SEEDS = 40,
    TALLY_SMOKE_SEEDS = 200,
    TALLY_BATCH_SEEDS = 1000
};

/* In the lines of a report. */
static const char *const figure_names[SIM_FIGURE_COUNT] = {"operations", "reads", "writes",
                                                           "leaderless"};

struct row {
    const char *name;
    uint32_t need; /* Bits of enum sim_need. */
};

static const struct row rows[] = {
#define ROW(name, need) {#name, need},
    SIM_COVERAGE_LIST(ROW)
#undef ROW
};
enum { ROW_COUNT = sizeof(rows) / sizeof(rows[0]) };
static_assert(sizeof(struct sim_coverage) == ROW_COUNT * sizeof(uint64_t),
              "a coverage table is an array of counters");

static const uint64_t *counters(const struct sim_tally *tally)
{
    return (const uint64_t *)&tally->coverage;
}

/* ---- Sums ---- */

void sim_tally_run(struct sim_tally *tally, uint64_t simulated_us, uint64_t operations)
{
    if (tally->seeds == 0 || operations < tally->operations_least)
        tally->operations_least = operations;
    if (operations > tally->operations_most)
        tally->operations_most = operations;
    tally->seeds++;
    tally->simulated_us += simulated_us;
    sim_histogram_add(&tally->figures[SIM_OPERATIONS], operations);
}

void sim_tally_add(struct sim_tally *tally, const struct sim_tally *other)
{
    tally->failed += other->failed;
    if (other->seeds == 0)
        return;
    if (tally->seeds == 0 || other->operations_least < tally->operations_least)
        tally->operations_least = other->operations_least;
    if (other->operations_most > tally->operations_most)
        tally->operations_most = other->operations_most;
    tally->seeds += other->seeds;
    tally->simulated_us += other->simulated_us;
    tally->cpu_us += other->cpu_us;
    tally->wall_us += other->wall_us;
    for (uint32_t i = 0; i < SIM_FIGURE_COUNT; i++)
        sim_histogram_merge(&tally->figures[i], &other->figures[i]);
    for (uint32_t i = 0; i < ROW_COUNT; i++)
        ((uint64_t *)&tally->coverage)[i] += counters(other)[i];
}

/* ---- Output for people ---- */

static bool is_missing(const struct sim_tally *tally, uint32_t row)
{
    uint32_t need = rows[row].need;
    bool is_long = tally->coverage.long_runs > 0;
    if (tally->coverage.lost_disk_runs > 0)
        return need == SIM_LOST_DISKS && counters(tally)[row] == 0 &&
               tally->seeds >= TALLY_LOST_DISKS_SEEDS;
    if (tally->coverage.old_entries > 0)
        return need == SIM_OF_OLD_LOGS && counters(tally)[row] == 0 &&
               tally->seeds >= TALLY_COLLECTIONS_SEEDS;
    if (tally->coverage.arrivals_judged > 0)
        return need == SIM_OF_MESSAGES && counters(tally)[row] == 0 &&
               tally->seeds >= TALLY_COLLECTIONS_SEEDS;
    if (tally->coverage.hot_key_runs > 0)
        return need == SIM_HOT_KEYS && counters(tally)[row] == 0 &&
               tally->seeds >= TALLY_COLLECTIONS_SEEDS;
    if (tally->coverage.round_runs > 0)
        return need == SIM_ROUNDS && counters(tally)[row] == 0 && !is_long &&
               tally->coverage.losses + tally->coverage.families_judged == 0 &&
               tally->seeds >= TALLY_COLLECTIONS_SEEDS;
    if (tally->coverage.orders_given > 0)
        return need == SIM_OF_ORDERS && counters(tally)[row] == 0 &&
               tally->seeds >= TALLY_SMOKE_SEEDS;
    if (tally->coverage.points_checked > 0)
        return need == SIM_OF_HISTORY && counters(tally)[row] == 0 &&
               tally->seeds >= TALLY_COLLECTIONS_SEEDS;
    if (tally->coverage.keys_invalidated + tally->coverage.caches_forgotten > 0)
        return need == SIM_OF_CACHES && counters(tally)[row] == 0 &&
               tally->seeds >= TALLY_COLLECTIONS_SEEDS;
    if ((need & SIM_LONG) != 0)
        return is_long && tally->coverage.families_judged > 0 && counters(tally)[row] == 0 &&
               tally->seeds >= (need == SIM_LONG ? TALLY_COLLECTIONS_SEEDS : TALLY_BATCH_SEEDS);
    if (tally->coverage.families_judged > 0)
        return need == SIM_COLLECTIONS && counters(tally)[row] == 0 &&
               tally->seeds >= TALLY_COLLECTIONS_SEEDS;
    if (is_long) /* Such runs are too short for the other rows. */
        return false;
    if (((need & SIM_OF_RECOVER) != 0) != (tally->coverage.losses > 0))
        return false;
    if (((need & SIM_OF_PAXOS) != 0 && tally->consensus != SIM_PAXOS) ||
        ((need & SIM_OF_RAFT) != 0 && tally->consensus != SIM_RAFT))
        return false;
    uint64_t seeds = (need & SIM_SMOKE) != 0   ? TALLY_SMOKE_SEEDS
                     : (need & SIM_BATCH) != 0 ? TALLY_BATCH_SEEDS
                                               : UINT64_MAX;
    return counters(tally)[row] == 0 && tally->seeds >= seeds;
}

uint32_t sim_tally_missing(const struct sim_tally *tally, char *text, size_t size)
{
    uint32_t missing = 0;
    size_t at = 0;
    text[0] = '\0';
    for (uint32_t i = 0; i < ROW_COUNT; i++) {
        if (!is_missing(tally, i))
            continue;
        missing++;
        if (at < size)
            at += (size_t)snprintf(text + at, size - at, " %s", rows[i].name);
    }
    return missing;
}

static double per(double value, double unit)
{
    return unit == 0 ? 0 : value / unit;
}

static void print_figures(const struct sim_tally *tally, FILE *out)
{
    const struct sim_coverage *coverage = &tally->coverage;
    double hours = (double)tally->simulated_us / 3.6e9, cpu_s = (double)tally->cpu_us / 1e6;
    const struct sim_histogram *operations = &tally->figures[SIM_OPERATIONS];
    double messages = (double)coverage->messages_delivered;
    fprintf(out, "\n%llu seeds, %.2f simulated hours", (unsigned long long)tally->seeds, hours);
    if (cpu_s > 0)
        fprintf(out, ", %.0f simulated hours an hour of one core", per(hours * 3600, cpu_s));
    fprintf(out, "\n%.0f messages delivered", messages);
    if (cpu_s > 0)
        fprintf(out, ", %.0f a second of one core", per(messages, cpu_s));
    fprintf(out, ", %.0f %% of them carry operations\n",
            100 * per((double)coverage->messages_with_operations, messages));
    fprintf(out, "%llu transactions over RESP, %.0f %% of them over several shards\n",
            (unsigned long long)coverage->atomic_done,
            100 * per((double)coverage->atomic_spread, (double)coverage->atomic_done));
    fprintf(out, "%llu deaths of nodes, %llu partitions\n", (unsigned long long)coverage->deaths,
            (unsigned long long)(coverage->partitions + coverage->shapes + coverage->singled +
                                 coverage->ambush));
    fprintf(out,
            "%llu operations completed; of one seed: least %llu, 1 %% below %llu, median %llu, "
            "99 %% below %llu, most %llu\n",
            (unsigned long long)coverage->answered, (unsigned long long)tally->operations_least,
            (unsigned long long)sim_histogram_percentile(operations, 1),
            (unsigned long long)sim_histogram_percentile(operations, 50),
            (unsigned long long)sim_histogram_percentile(operations, 99),
            (unsigned long long)tally->operations_most);
}

static void print_times(const char *what, const struct sim_histogram *times, FILE *out)
{
    uint64_t count = sim_histogram_count(times);
    fprintf(out, "%llu %s, in ms: median %.1f, 90 %% below %.1f, 99 %% below %.1f, mean %.1f\n",
            (unsigned long long)count, what, (double)sim_histogram_percentile(times, 50) / 1e3,
            (double)sim_histogram_percentile(times, 90) / 1e3,
            (double)sim_histogram_percentile(times, 99) / 1e3,
            per((double)times->sum / 1e3, (double)count));
}

/* Prints the figures by which protocols can be compared. */
static void print_costs(const struct sim_tally *tally, FILE *out)
{
    fprintf(out, "%s: %.2f messages of consensus for each completed operation\n",
            sim_consensus_name((enum sim_consensus)tally->consensus),
            per((double)tally->coverage.group_messages, (double)tally->coverage.answered));
    print_times("reads", &tally->figures[SIM_READ_US], out);
    print_times("writes", &tally->figures[SIM_WRITE_US], out);
    print_times("times that a group had no leader", &tally->figures[SIM_LEADERLESS_US], out);
}

void sim_tally_print(const struct sim_tally *tally, FILE *out)
{
    for (uint32_t i = 0; i < ROW_COUNT; i++)
        fprintf(out, "%-24s %12llu%s\n", rows[i].name, (unsigned long long)counters(tally)[i],
                counters(tally)[i] > 0 ? ""
                : is_missing(tally, i) ? "  NEVER"
                                       : "  never");
    print_figures(tally, out);
    print_costs(tally, out);
}

/* ---- Lines of a report: name=value, with blanks between them ---- */

static void write_histogram(const char *name, const struct sim_histogram *histogram, FILE *out)
{
    fprintf(out, " %s_sum=%llu", name, (unsigned long long)histogram->sum);
    for (uint32_t i = 0; i < SIM_BUCKETS; i++) {
        if (histogram->counts[i] != 0)
            fprintf(out, " %s_%u=%llu", name, i, (unsigned long long)histogram->counts[i]);
    }
}

void sim_tally_write(const struct sim_tally *tally, const char *commit, uint64_t first, FILE *out)
{
    fprintf(out,
            "commit=%s first=%llu seeds=%llu failed=%llu simulated_us=%llu cpu_us=%llu wall_us=%llu"
            " operations_least=%llu operations_most=%llu consensus=%llu",
            commit, (unsigned long long)first, (unsigned long long)tally->seeds,
            (unsigned long long)tally->failed, (unsigned long long)tally->simulated_us,
            (unsigned long long)tally->cpu_us, (unsigned long long)tally->wall_us,
            (unsigned long long)tally->operations_least, (unsigned long long)tally->operations_most,
            (unsigned long long)tally->consensus);
    for (uint32_t i = 0; i < ROW_COUNT; i++)
        fprintf(out, " %s=%llu", rows[i].name, (unsigned long long)counters(tally)[i]);
    for (uint32_t i = 0; i < SIM_FIGURE_COUNT; i++)
        write_histogram(figure_names[i], &tally->figures[i], out);
    fprintf(out, "\n");
}

/* Returns the number that NAME_sum or NAME_BUCKET stands for, given the text after NAME, or NULL. */
static uint64_t *part_of(struct sim_histogram *histogram, const char *suffix)
{
    unsigned bucket;
    int end = 0;
    if (strcmp(suffix, "_sum") == 0)
        return &histogram->sum;
    if (sscanf(suffix, "_%u%n", &bucket, &end) == 1 && suffix[end] == '\0' && bucket < SIM_BUCKETS)
        return &histogram->counts[bucket];
    return NULL;
}

static uint64_t *figure_of(struct sim_tally_line *line, const char *name)
{
    const struct {
        const char *name;
        uint64_t *value;
    } figures[] = {
        {"first", &line->first},
        {"consensus", &line->tally.consensus},
        {"seeds", &line->tally.seeds},
        {"failed", &line->tally.failed},
        {"simulated_us", &line->tally.simulated_us},
        {"cpu_us", &line->tally.cpu_us},
        {"wall_us", &line->tally.wall_us},
        {"operations_least", &line->tally.operations_least},
        {"operations_most", &line->tally.operations_most},
    };
    for (size_t i = 0; i < sizeof(figures) / sizeof(figures[0]); i++) {
        if (strcmp(name, figures[i].name) == 0)
            return figures[i].value;
    }
    for (uint32_t i = 0; i < ROW_COUNT; i++) {
        if (strcmp(name, rows[i].name) == 0)
            return &((uint64_t *)&line->tally.coverage)[i];
    }
    for (uint32_t i = 0; i < SIM_FIGURE_COUNT; i++) {
        if (strncmp(name, figure_names[i], strlen(figure_names[i])) == 0)
            return part_of(&line->tally.figures[i], name + strlen(figure_names[i]));
    }
    return NULL;
}

bool sim_tally_read(char *line, struct sim_tally_line *ret_line)
{
    memset(ret_line, 0, sizeof(*ret_line));
    char *rest;
    for (char *word = strtok_r(line, " \n", &rest); word != NULL;
         word = strtok_r(NULL, " \n", &rest)) {
        char *value = strchr(word, '='), *end;
        if (value == NULL)
            return false;
        *value++ = '\0';
        if (strcmp(word, "commit") == 0) {
            snprintf(ret_line->commit, sizeof(ret_line->commit), "%s", value);
            continue;
        }
        uint64_t *figure = figure_of(ret_line, word);
        if (figure == NULL)
            return false;
        *figure = strtoull(value, &end, 10);
        if (end == value || *end != '\0')
            return false;
    }
    return ret_line->tally.seeds > 0 && ret_line->commit[0] != '\0' &&
           ret_line->tally.consensus < SIM_CONSENSUS_COUNT;
}
