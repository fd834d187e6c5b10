#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include "tests/sim/lockstep/lockstep.h"

/* Counts the rows of the table in docs/understand/protocols.md, and compares them with that
 * page. */

enum { COLUMNS = 4, PAGE_SIZE_MAX = 1 << 16 };

static const struct lockstep_plan columns[COLUMNS] = {{.consensus = LOCKSTEP_PAXOS},
                                                      {.consensus = LOCKSTEP_RAFT},
                                                      {.commit = LOCKSTEP_TWO_PHASE},
                                                      {.commit = LOCKSTEP_THREE_PHASE}};

struct row {
    char cells[COLUMNS][LOCKSTEP_TEXT_SIZE];
};

static void expect_row(const char *label, const struct row *row)
{
    static char page[PAGE_SIZE_MAX];
    char line[(COLUMNS + 2) * LOCKSTEP_TEXT_SIZE];
    FILE *file = fopen("docs/understand/protocols.md", "r");
    cr_assert_not_null(file);
    page[fread(page, 1, sizeof(page) - 1, file)] = '\0';
    fclose(file);
    snprintf(line, sizeof(line), "\n| %s | %s | %s | %s | %s |\n", label, row->cells[0],
             row->cells[1], row->cells[2], row->cells[3]);
    cr_expect_not_null(strstr(page, line), "docs/understand/protocols.md lacks this row:%s", line);
}

/* Runs a plan, which must end well. The result has no events. */
static struct lockstep_run run_well(const struct lockstep_plan *plan)
{
    struct lockstep_run run;
    lockstep_run(plan, &run);
    cr_assert_null(lockstep_flaw(&run), "message %u: %s", plan->at, lockstep_flaw(&run));
    cr_assert(run.is_acknowledged);
    lockstep_run_fini(&run);
    return run;
}

/* One operation, alone in the cluster. */
Test(costs, the_table_has_the_costs_of_an_operation)
{
    struct row messages = {0}, between = {0}, syncs = {0}, entries = {0}, delays = {0};
    for (size_t i = 0; i < COLUMNS; i++) {
        struct lockstep_run run = run_well(&columns[i]);
        lockstep_append(messages.cells[i], "%u", run.costs.messages);
        lockstep_append(between.cells[i], "%u", run.costs.between_shards);
        lockstep_append(syncs.cells[i], "%u", run.costs.syncs);
        lockstep_append(entries.cells[i], "%u", run.costs.entries);
        lockstep_append(delays.cells[i], "%u", (unsigned)(run.reply_ms - run.request_ms));
    }
    expect_row("messages", &messages);
    expect_row("messages between shards, among these", &between);
    expect_row("syncs", &syncs);
    expect_row("log entries", &entries);
    expect_row("messages and syncs that the reply waits for, one after another", &delays);
}

/* The names of one kind of message: in Multi-Paxos and, if it differs, in Raft. */
static const char *const kinds[][2] = {
    {"REQUEST"}, {"REPLY"},      {"ACCEPT", "APPEND"}, {"ACCEPTED", "APPENDED"},
    {"PREPARE"}, {"VOTE"},       {"PRECOMMIT"},        {"PRECOMMITTED"},
    {"COMMIT"},  {"ACKNOWLEDGE"}};
enum { KINDS = sizeof(kinds) / sizeof(kinds[0]) };

static size_t kind_of(const char *name)
{
    for (size_t i = 0; i < KINDS; i++) {
        if (strcmp(name, kinds[i][0]) == 0 ||
            (kinds[i][1] != NULL && strcmp(name, kinds[i][1]) == 0))
            return i;
    }
    cr_assert_fail("the table has no row for a lost %s", name);
    return 0;
}

struct loss { /* The most that one lost message of a kind adds. */
    bool happened;
    int64_t reply_ms, changed_ms, messages;
};

static void raise_to(int64_t *most, uint64_t with_loss, uint64_t without)
{
    int64_t more = (int64_t)with_loss - (int64_t)without;
    *most = more > *most ? more : *most;
}

static void lose_each(struct lockstep_plan plan, struct loss losses[KINDS])
{
    const struct lockstep_run plain = run_well(&plan);
    plan.fault = LOCKSTEP_LOSS;
    for (plan.at = 1; plan.at <= plain.costs.messages; plan.at++) {
        struct lockstep_run run = run_well(&plan);
        cr_assert_not_null(run.lost);
        struct loss *loss = &losses[kind_of(run.lost)];
        loss->happened = true;
        raise_to(&loss->reply_ms, run.reply_ms, plain.reply_ms);
        raise_to(&loss->changed_ms, run.changed_ms, plain.changed_ms);
        raise_to(&loss->messages, run.costs.messages, plain.costs.messages);
    }
}

/* Each message of the operation is lost in turn. The operation still takes effect once. */
Test(costs, the_table_has_the_costs_of_each_lost_message)
{
    struct loss losses[COLUMNS][KINDS] = {0};
    for (size_t i = 0; i < COLUMNS; i++)
        lose_each(columns[i], losses[i]);
    for (size_t kind = 0; kind < KINDS; kind++) {
        char label[LOCKSTEP_TEXT_SIZE] = "";
        struct row row = {0};
        lockstep_append(label, "lost %s", kinds[kind][0]);
        if (kinds[kind][1] != NULL)
            lockstep_append(label, " or %s", kinds[kind][1]);
        for (size_t i = 0; i < COLUMNS; i++) {
            const struct loss *loss = &losses[i][kind];
            if (loss->happened)
                lockstep_append(row.cells[i], "%d / %d ms, +%d", (int)loss->reply_ms,
                                (int)loss->changed_ms, (int)loss->messages);
            else
                lockstep_append(row.cells[i], "-");
        }
        expect_row(label, &row);
    }
}
