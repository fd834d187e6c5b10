/*
 * admin/inspect/txn/list -- `txn list` and `txn show`. Both ask the leader of every shard.
 */
#include <stdlib.h>
#include <strings.h>

#include "admin/cli/array.h"
#include "admin/cli/json.h"
#include "admin/cli/report.h"
#include "admin/client/txns.h"
#include "admin/client/view.h"
#include "admin/inspect/txn/commands.h"
#include "admin/inspect/txn/table.h"
#include "lib/base/hex.h"

enum { EXIT_INCOMPLETE = 3, LIMIT = 50, LIMIT_MAX = 100000, MISSING_SHOWN_MAX = 20 };

/* ---- Asking ---- */

struct findings {
    json_t *txns;
    json_t *missing; /* Shards whose transactions are not all known, with the reasons. */
    json_int_t splits;
};

/* Returns 0, or the exit status after it has printed what is wrong. */
static int gather(const struct admin_target_options *where, uint64_t locks_of,
                  struct findings *ret_findings)
{
    static struct admin_view view;
    int code = admin_view_open_to_read(&view, where);
    if (code != 0)
        return code;
    struct admin_caller *caller = admin_caller_new(&view.target.cluster);
    struct admin_txn_answer *answers = admin_array(view.status.map->group_count, sizeof(*answers));
    json_t *missing = json_array();
    size_t count = 0;
    uint64_t splits = 0;
    for (size_t i = 0; i < view.status.map->group_count; i++) {
        struct admin_txn_answer answer = {.shard = view.status.map->groups[i].id};
        if (answer.shard == 0)
            continue; /* The placement group has no keys. */
        const char *why = admin_txn_ask(caller, &view.status, locks_of, &answer);
        if (why != NULL)
            ADMIN_JSON_APPEND(missing, "shard", answer.shard, "why", why);
        if (answer.txns == NULL)
            continue;
        answers[count++] = answer;
        splits += answer.splits;
    }
    *ret_findings = (struct findings){admin_txn_join(answers, count), missing, (json_int_t)splits};
    admin_txn_answers_free(answers, count);
    free(answers);
    admin_caller_free(caller);
    admin_view_close(&view);
    return 0;
}

/* Names the missing shards and frees the findings. Returns the exit status. */
static int conclude(const struct findings *findings)
{
    size_t count = json_array_size(findings->missing);
    fflush(stdout);
    for (size_t i = 0; i < count && i < MISSING_SHOWN_MAX; i++) {
        const json_t *shard = json_array_get(findings->missing, i);
        fprintf(stderr, "transactions of shard %lld may be missing: %s\n",
                admin_json_get_number(shard, "shard"), admin_json_get_text(shard, "why"));
    }
    if (count > MISSING_SHOWN_MAX)
        fprintf(stderr, "and those of %zu more shards\n", count - MISSING_SHOWN_MAX);
    if (count > 0)
        fprintf(stderr, "%s says more\n", ADMIN_COMMAND("status"));
    json_decref(findings->txns);
    json_decref(findings->missing);
    return count > 0 ? EXIT_INCOMPLETE : 0;
}

/* ---- The commands ---- */

#define FIELDS_HELP                                                                                \
    "    id            the same for all attempts\n"                                                \
    "    age_ms        the longest that a present leader has coordinated it, or a lock is held\n"  \
    "    state         voting, retrying, aborting, precommit, committing, committed; unknown:\n"   \
    "                  the coordinator does not answer, or does not have it any more;\n"           \
    "                  long: a router is committing it in parts;\n"                                \
    "                  round: the writes of several clients, which the coordinator orders\n"       \
    "    coordinator   the shard that decides; 0 for a long transaction\n"                         \
    "    retries       attempts that gave way to older transactions, or met a busy shard\n"        \
    "    participants  its shards\n"                                                               \
    "    awaited       shards whose vote or acknowledgement is missing\n"                          \
    "    locks_held    how many keys it has locked\n"                                              \
    "    waits_for     ids of transactions that it waits for, one for each waiting part\n"         \
    "    blocks        ids of transactions that wait for it\n"                                     \
    "    parts[]       shard, state (waiting, preparing, prepared, precommitted, committing,\n"    \
    "                  aborting, staging, round), holds (false: it only wants its locks),\n"       \
    "                  held_ms, lock_count, and:\n"                                                \
    "      locks[]     only with `show`: key (with \\xNN), cut, mode (read, write)\n"              \
    "      blocked     null, or the lock that it waits for, with `by`: an id\n"                    \
    "  missing[]       shard, why: its transactions may be missing\n"

static const struct admin_usage list_usage = {
    "torc-admin txn list [--nodes ADDRESSES | --dir DIR] [--limit N] [--json]",
    "Lists the transactions over several shards that are under way, the oldest first. The shards\n"
    "are asked one after the other, so the list is not of one instant.\n"
    "\n"
    "Exit status: 0, all shards answered; 3, some did not, and are named; 1, no node answers;\n"
    "2, the command line is wrong.\n"
    "\n"
    "Fields of --json:\n"
    "  count           all transactions, also those past --limit\n"
    "  splits          with three-phase commit: how often the present leaders have noticed that\n"
    "                  their shard aborted a transaction which another shard committed\n"
    "  transactions[]\n" FIELDS_HELP,
    "  torc-admin txn list\n"
    "  torc-admin txn list --limit 1 --json | jq '.transactions[0].age_ms'\n",
    0, 0};

int admin_txn_list_main(int argc, char **argv)
{
    bool json = false;
    uint64_t limit = LIMIT;
    struct admin_target_options where = {NULL, NULL};
    const struct admin_option options[] = {
        ADMIN_TARGET_OPTIONS(where),
        {"--limit", ADMIN_OPTION_NUMBER, "N", "list at most so many (50)", &limit, 1, LIMIT_MAX},
        ADMIN_FLAG_OPTION("--json", "for programs", &json),
    };
    struct findings findings;
    int code = admin_options_read(&list_usage, ADMIN_OPTIONS(options), argc, argv, NULL);
    if (code >= 0)
        return code;
    code = gather(&where, 0 /* no locks */, &findings);
    if (code != 0)
        return code;
    size_t count = json_array_size(findings.txns);
    for (size_t i = count; i > limit; i--)
        json_array_remove(findings.txns, i - 1);
    if (json)
        admin_json_print(ADMIN_JSON("count", count, "splits", findings.splits, "transactions",
                                    json_incref(findings.txns), "missing",
                                    json_incref(findings.missing)));
    else if (count == 0)
        printf("no transaction over several shards was found\n");
    else
        admin_txn_print_list(findings.txns, stdout);
    if (!json && count > limit)
        printf("and %zu more; --limit lists them\n", count - (size_t)limit);
    if (!json && findings.splits > 0)
        printf("transactions that three-phase commit has split: %lld; see transaction_split in the "
               "logs\n",
               findings.splits);
    return conclude(&findings);
}

static const struct admin_usage show_usage = {
    "torc-admin txn show ID [--nodes ADDRESSES | --dir DIR] [--json]",
    "Shows one transaction of `torc-admin txn list` with its locks: at most 100 in each shard, "
    "and\n"
    "128 bytes of each key.\n"
    "\n"
    "Exit status: 0, all shards answered; 3, some did not, and are named; 1, the transaction is\n"
    "not under way, or no node answers; 2, the command line is wrong.\n"
    "\n"
    "Fields of --json:\n"
    "  transaction     null, if only missing shards may have it\n" FIELDS_HELP,
    "  torc-admin txn show 5f0c2e1d4b3a6978\n"
    "  torc-admin txn show 5f0c2e1d4b3a6978 --json | jq '.transaction.parts[].locks[].key'\n",
    1, 1};

static json_t *txn_find(const json_t *txns, const char *id)
{
    for (size_t i = 0; i < json_array_size(txns); i++) {
        json_t *txn = json_array_get(txns, i);
        if (strcasecmp(admin_json_get_text(txn, "id"), id) == 0)
            return txn;
    }
    return NULL;
}

int admin_txn_show_main(int argc, char **argv)
{
    struct findings findings;
    struct admin_command_line line;
    int code = admin_command_line_read(&show_usage, NULL /* json_help */, argc, argv, &line);
    if (code >= 0)
        return code;
    const char *id = argv[1];
    uint64_t number;
    if (!base_hex_read_u64(base_bytes_text(id), &number))
        return admin_refuse("'%s' is not 16 hexadecimal digits; %s has the ids", id,
                            ADMIN_COMMAND("txn list"));
    code = gather(&line.where, number, &findings);
    if (code != 0)
        return code;
    json_t *txn = txn_find(findings.txns, id);
    if (txn == NULL && json_array_size(findings.missing) == 0) {
        conclude(&findings);
        return admin_fail("transaction %s is not under way; ended ones are not kept", id);
    }
    if (line.json)
        admin_json_print(ADMIN_JSON("transaction", admin_json_shared(txn), "missing",
                                    json_incref(findings.missing)));
    else if (txn == NULL)
        printf("the shards that answer do not have transaction %s\n", id);
    else
        admin_txn_print(txn, stdout);
    return conclude(&findings);
}
