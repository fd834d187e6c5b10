#include "admin/data/backup/missing.h"

#include <inttypes.h>
#include <string.h>

#include "admin/cli/interrupt.h"
#include "admin/cli/wait.h"
#include "admin/client/tenants.h"
#include "admin/client/view.h"
#include "admin/client/vnode_rows.h"
#include "admin/data/backup/parts.h"
#include "admin/data/backup/receipts.h"
#include "admin/data/backup/refill.h"
#include "admin/data/backup/settings.h"
#include "admin/data/backup/shift.h"
#include "admin/cli/frame.h"
#include "admin/cli/json.h"
#include "admin/cli/report.h"
#include "admin/configure/settings/commands.h"
#include "lib/base/glob.h"
#include "lib/base/hlc.h"
#include "lib/base/key.h"
#include "lib/collection/head.h"
#include "router/resp/empty_key.h"

enum {
    TRIES_MAX = 20,
    RETRY_PAUSE_MS = 500,
    PASSES_MAX = 3,
    LEFT_SHOWN_MAX = 20,
    EXIT_KEYS_LEFT = 3
};

/* A shard holds 4 GiB of long transactions, with the keys of their pages and those of other clients. */
#define COLLECTION_SIZE_MAX (UINT64_C(3) << 30)

struct missing {
    const struct admin_missing_wish *wish;
    struct admin_view *view;
    char cluster[33];
    struct admin_ledger ledger;
    struct admin_refill *refill;
    /* The verification fills these in. */
    uint64_t selected, earlier; /* The log of an earlier run has settled so many selected keys. */
    uint64_t selected_bytes[BASE_DATABASES_MAX]; /* By the database that is to have them. */
    struct base_builder too_large, functions;
    struct admin_receipts receipts; /* Only the receipts of selected keys. */
    enum admin_functions_fate functions_fate;
    uint64_t swapped_ms; /* The last SWAPDB before this run. */
    /* The key that is being read: */
    uint64_t number, size;
    bool is_wanted;
    int pass;
    uint8_t key[BASE_KEY_HEAD_SIZE + UINT16_MAX];
};

/* ---- Choosing keys ---- */

static bool is_selected(const struct admin_missing_wish *wish, struct base_key key)
{
    bool matches = wish->patterns.count == 0;
    if (key.kind != BASE_KEY_NAMED ||
        (wish->database != ADMIN_NO_DATABASE && key.database != wish->database))
        return false;
    for (size_t i = 0; i < wish->patterns.count && !matches; i++)
        matches =
            base_glob_match(base_bytes_text(wish->patterns.items[i]), router_key_given(key.name));
    return matches;
}

/* Call it for each record. Returns the key that the cluster is to have. */
static struct base_bytes follow(struct missing *run, const struct admin_record *record)
{
    struct base_key key = base_key_read(record->key);
    if (!record->continues) {
        run->number += key.kind != BASE_KEY_CODE;
        run->size = 0;
        run->is_wanted = is_selected(run->wish, key) && key.name.size <= UINT16_MAX;
    }
    run->size += record->value.size;
    return run->is_wanted && run->wish->into != ADMIN_NO_DATABASE
               ? base_key_write(run->key, (uint8_t)run->wish->into, key.name)
               : record->key;
}

static bool fits(const struct missing *run, const struct admin_record *record)
{
    const struct cluster_map *map = &run->view->map;
    if (!record->is_collection)
        return record->value.size <= map->limits.value_size_max;
    return admin_part_largest_page(record->value) <=
               (size_t)map->limits.value_size_max + COLLECTION_PAGE_SLACK &&
           run->size <= COLLECTION_SIZE_MAX;
}

static bool survey_record(void *context, const struct admin_record *record)
{
    struct missing *run = context;
    struct base_bytes key = follow(run, record);
    if (base_key_is_code(key) &&
        base_bytes_equal(base_key_read(key).name, base_bytes_text(BASE_KEY_FUNCTIONS)))
        base_builder_append(&run->functions, record->value);
    struct base_key popped;
    if (admin_receipt_read(record, &popped) && is_selected(run->wish, popped))
        admin_receipts_add(&run->receipts, popped);
    if (!run->is_wanted)
        return true;
    run->selected += !record->continues;
    run->selected_bytes[base_key_read(key).database] += key.size + record->value.size;
    if (!fits(run, record))
        admin_numbers_add(&run->too_large, run->number);
    return true;
}

/* Functions belong to no database, and have no name that a pattern could mean. */
static bool takes_functions(const struct missing *run)
{
    const struct cluster_map *map = &run->view->map;
    return run->functions.size > 0 && run->wish->patterns.count == 0 &&
           run->wish->database == ADMIN_NO_DATABASE &&
           run->functions.size <= map->limits.value_size_max;
}

/* ---- When the databases were last swapped ---- */

/* Each swap writes the table of databases in every vnode, and the version of a row is the time of its write.
 * No operation of a client may read a table. But in its vnode it has the lowest token, so the first rows have it. */
static bool swap_ask(const struct admin_view *view, struct admin_caller *caller,
                     uint64_t *ret_unix_ms)
{
    struct admin_vnode_page page = {.caller = caller,
                                    .address =
                                        admin_view_shard(view, view->map.owners[0]).leader_address,
                                    .shard = view->map.owners[0],
                                    .vnode_bits = view->map.vnode_bits};
    if (page.address == NULL || admin_vnode_page_next(&page) != NULL)
        return false;
    *ret_unix_ms = 0;
    for (size_t i = 0; i < page.count; i++) {
        if (base_key_read(page.rows[i].key).kind == BASE_KEY_TABLE)
            *ret_unix_ms = base_hlc_to_ms(page.rows[i].version);
    }
    admin_vnode_page_free(&page);
    return true;
}

/* *ret_unix_ms is the time of the last SWAPDB by the shard's clock, or 0 if there never was one. Refreshes the view
 * if it has to try again. False: no leader has answered for some seconds. */
static bool last_swap_find(struct admin_view *view, uint64_t *ret_unix_ms)
{
    struct admin_caller *caller = admin_caller_new(&view->map.cluster);
    bool is_known = swap_ask(view, caller, ret_unix_ms);
    struct admin_wait wait = admin_wait_tries(TRIES_MAX, RETRY_PAUSE_MS);
    while (!is_known && admin_wait_next(&wait)) {
        admin_view_refresh(view);
        is_known = swap_ask(view, caller, ret_unix_ms);
    }
    admin_caller_free(caller);
    return is_known;
}

/* ---- Before the first write ---- */

/* After a swap all keys of both databases seem to be missing, and only the operator knows where they belong. */
static int check_swaps(struct missing *run)
{
    const struct admin_missing_wish *wish = run->wish;
    if (!last_swap_find(run->view, &run->swapped_ms))
        return admin_fail(
            "shard %u has no leader that answers, so nothing was restored. %s may say more",
            run->view->map.owners[0], ADMIN_COMMAND("status"));
    if (wish->into != ADMIN_NO_DATABASE || strcmp(run->cluster, wish->manifest->cluster) != 0 ||
        run->swapped_ms == 0 || run->swapped_ms < wish->taken_ms)
        return 0;
    return admin_fail("a SWAPDB ran at %s, and the backup is of %s, so its keys may belong into "
                      "other databases now. Nothing was restored. Restore one database at a time, "
                      "with --database N (its number in the backup) and --into M (its number now)",
                      admin_date(run->swapped_ms, "an unknown time").text, wish->manifest->taken);
}

static bool log_open(struct missing *run)
{
    const struct admin_missing_wish *wish = run->wish;
    json_t *name = ADMIN_JSON("backup", admin_text("%016" PRIx64, wish->manifest->checksum).text,
                              "taken", wish->manifest->taken, "cluster", run->cluster, "into",
                              admin_json_number(wish->into != ADMIN_NO_DATABASE, wish->into));
    if (wish->replaces)
        ADMIN_JSON_SET(name, "replace", json_true());
    bool good = admin_ledger_open(&run->ledger, wish->log, name, wish->manifest->keys);
    json_decref(name);
    return good;
}

/* Takes the worst case, in which all selected keys are missing. */
static void quotas_describe(const struct missing *run, FILE *out)
{
    const struct admin_databases used = admin_databases_of(&run->view->status);
    for (unsigned i = 0; i < BASE_DATABASES_MAX; i++) {
        const uint64_t quota = run->view->map.quotas.bytes[i];
        if (quota != 0 && run->selected_bytes[i] > 0 &&
            used.bytes[i] + run->selected_bytes[i] >= quota)
            fprintf(out,
                    "Database %u has %s, and gets up to %s. The restore ignores its quota of %s, "
                    "but beyond that its clients cannot add data. %s raises the quota.\n",
                    i, admin_bytes(used.bytes[i]).text, admin_bytes(run->selected_bytes[i]).text,
                    admin_bytes(quota).text, ADMIN_COMMAND("quota set %u SIZE", i));
    }
}

static void describe(const struct missing *run, FILE *out)
{
    const struct admin_missing_wish *wish = run->wish;
    bool is_own = strcmp(run->cluster, wish->manifest->cluster) == 0;
    fprintf(out, "%s of %s keys are selected, as of %s, from %s%s.\n",
            admin_count(run->selected).text, admin_count(wish->manifest->keys).text,
            wish->manifest->taken, is_own ? "this cluster" : "ANOTHER cluster, ",
            is_own ? "" : wish->manifest->cluster);
    admin_harm(ADMIN_DELETES_DATA, "%s",
               wish->replaces
                   ? "These keys lose all writes since then. Keys that were made since then stay."
                   : "Missing keys come back, also if they were deleted on purpose.");
    if (wish->shift_ms > 0)
        fprintf(out, "They expire %s later than in the backup.\n",
                admin_duration(wish->shift_ms).text);
    if (takes_functions(run))
        fputs("The backup's functions come back if the cluster has none.\n", out);
    quotas_describe(run, out);
}

static int prepare(struct missing *run)
{
    const struct admin_missing_wish *wish = run->wish;
    const struct cluster_map *map = &run->view->map;
    if (cluster_map_is_loading(map))
        return admin_loading_refuse(map->settings.loading, "restored");
    int code = check_swaps(run);
    if (code != 0)
        return code;
    if (!admin_archive_read(wish->dir, wish->manifest, "verifying", survey_record, run))
        return 2;
    if (run->selected == 0 && run->receipts.count == 0 && !takes_functions(run))
        return admin_fail("nothing was restored: %s",
                          wish->manifest->keys == 0
                              ? "the backup has no keys. Is it from after the accident?"
                              : "no key of the backup fits --match and --database");
    describe(run, admin_out());
    admin_settings_print(json_object_get(wish->fields, "settings"), admin_out());
    return 0;
}

/* ---- Restoring ---- */

static bool offer_record(void *context, const struct admin_record *record)
{
    struct missing *run = context;
    struct base_bytes key = follow(run, record);
    if (admin_is_interrupted())
        return admin_fail_false("interrupted");
    if (run->is_wanted && !record->continues &&
        admin_numbers_have(&run->ledger.settled, run->number)) {
        run->earlier += run->pass == 1;
        run->is_wanted = false;
    }
    if (!run->is_wanted)
        return true;
    struct base_builder scratch = base_builder_empty(base_allocator_system());
    struct admin_offer offer = {.record = admin_record_shift(record, run->wish->shift_ms, &scratch),
                                .number = run->number,
                                .is_too_large = admin_numbers_have(&run->too_large, run->number),
                                .is_last_try = run->pass == PASSES_MAX};
    offer.record.key = key;
    bool good = admin_refill_offer(run->refill, &offer);
    base_builder_fini(&scratch);
    return good;
}

static uint64_t unsettled_count(const struct missing *run)
{
    uint64_t count = run->selected - run->earlier;
    for (int fate = 0; fate < ADMIN_FATES; fate++)
        count -= run->ledger.counts[fate];
    return count;
}

/* No part of a collection is kept in memory, so one whose transaction was aborted needs another pass. */
static bool fill(struct missing *run)
{
    const struct admin_missing_wish *wish = run->wish;
    run->refill = admin_refill_new(run->view, &run->ledger, wish->keys_per_second, wish->replaces);
    bool good = run->refill != NULL;
    run->functions_fate = run->functions.size == 0 ? ADMIN_FUNCTIONS_NONE : ADMIN_FUNCTIONS_SKIPPED;
    if (good && takes_functions(run))
        good = admin_refill_functions(run->refill, base_builder_bytes(&run->functions),
                                      &run->functions_fate);
    for (run->pass = 1; good && run->pass <= PASSES_MAX && unsettled_count(run) > 0; run->pass++) {
        const char *label = run->ledger.is_dry ? "comparing"
                            : run->pass == 1   ? "restoring"
                                               : "retrying";
        run->number = 0;
        good = admin_archive_read(wish->dir, wish->manifest, label, offer_record, run) &&
               admin_refill_flush(run->refill);
    }
    admin_refill_free(run->refill);
    return good;
}

/* ---- The report ---- */

static void count_print(uint64_t count, const char *text)
{
    if (count > 0)
        printf("%12s %s\n", admin_count(count).text, text);
}

static void differences_print(const struct admin_ledger *ledger, FILE *out)
{
    const size_t count = json_array_size(ledger->differences);
    for (size_t i = 0; i < count && i < LEFT_SHOWN_MAX; i++) {
        const json_t *key = json_array_get(ledger->differences, i);
        fprintf(out, "\"%s\" in database %lld %s\n", admin_json_get_text(key, "key"),
                admin_json_get_number(key, "database"), admin_json_get_text(key, "text"));
    }
    if (count > LEFT_SHOWN_MAX)
        fputs("Further keys differ. --dry-run with --log FILE lists all.\n", out);
}

static void report_text(const struct missing *run)
{
    static const char *const functions[] = {
        [ADMIN_FUNCTIONS_NONE] = "",
        [ADMIN_FUNCTIONS_SKIPPED] = "The backup's functions were left out.\n",
        [ADMIN_FUNCTIONS_RESTORED] = "The backup's functions are restored too.\n",
        [ADMIN_FUNCTIONS_SAME] = "",
        [ADMIN_FUNCTIONS_DIFFER] =
            "The cluster keeps its functions, which differ from the backup's.\n",
    };
    const uint64_t *counts = run->ledger.counts;
    if (admin_is_dry_run)
        differences_print(&run->ledger, stdout);
    printf("%12s %s\n", admin_count(counts[ADMIN_FATE_RESTORED]).text,
           admin_is_dry_run ? "would be restored; this dry run has changed nothing" : "restored");
    count_print(run->earlier, "skipped: the log has them from an earlier run");
    count_print(counts[ADMIN_FATE_EXISTS], run->wish->replaces ? "as in the backup, and left alone"
                                                               : "already there, and left alone");
    count_print(counts[ADMIN_FATE_EXPIRED],
                run->wish->shift_ms > 0 ? "expired"
                                        : "expired; --shift-expiries would bring them back");
    count_print(
        counts[ADMIN_FATE_TOO_LARGE],
        admin_text("NOT restored: too large for a transaction, or for %s", ADMIN_COMMAND("limits"))
            .text);
    count_print(counts[ADMIN_FATE_BUSY],
                "NOT restored: their transactions were aborted; try again");
    count_print(unsettled_count(run), "NOT reached");
    if (admin_is_dry_run && run->functions_fate == ADMIN_FUNCTIONS_RESTORED)
        puts("The backup's functions would be restored too.");
    else
        fputs(functions[run->functions_fate], stdout);
    for (size_t i = 0; i < json_array_size(run->ledger.left) && i < LEFT_SHOWN_MAX; i++) {
        const json_t *left = json_array_get(run->ledger.left, i);
        printf("%s: \"%s\" in database %d\n", admin_json_get_text(left, "outcome"),
               admin_json_get_text(left, "key"), (int)admin_json_get_number(left, "database"));
    }
    if (json_array_size(run->ledger.left) > LEFT_SHOWN_MAX)
        puts("The file of --log lists all keys.");
}

static void report_json(const struct missing *run, int code)
{
    static const char *const functions[] = {"none", "skipped", "restored", "same", "differ"};
    const struct admin_missing_wish *wish = run->wish;
    json_t *result = ADMIN_JSON("taken", wish->manifest->taken, "dry_run", admin_is_dry_run,
                                "shifted_ms", wish->shift_ms, "selected", run->selected);
    for (int fate = 0; fate < ADMIN_FATES; fate++)
        ADMIN_JSON_SET(result, admin_fate_name((enum admin_fate)fate), run->ledger.counts[fate]);
    json_object_update(result, wish->fields);
    ADMIN_JSON_SET(result, "earlier", run->earlier, "not_reached", unsettled_count(run),
                   "functions", functions[run->functions_fate]);
    json_object_set(result, "left", run->ledger.left);
    if (wish->replaces)
        json_object_set(result, "differences", run->ledger.differences);
    ADMIN_JSON_SET(result, "error", admin_json_error(code == 1), "exit_status", json_integer(code));
    admin_json_print(result);
}

static int conclude(struct missing *run, bool is_complete)
{
    const struct admin_missing_wish *wish = run->wish;
    const uint64_t *counts = run->ledger.counts;
    uint64_t swapped_ms;
    int code = counts[ADMIN_FATE_TOO_LARGE] + counts[ADMIN_FATE_BUSY] > 0 || wish->lacks_keys
                   ? EXIT_KEYS_LEFT
                   : 0;
    if (admin_receipts_report(&run->receipts))
        code = EXIT_KEYS_LEFT;
    if (!is_complete)
        code = 1;
    else if (last_swap_find(run->view, &swapped_ms) && swapped_ms > run->swapped_ms)
        code = admin_fail("a SWAPDB ran meanwhile, so the keys of a swapped database may be "
                          "spread over both databases");
    if (admin_is_json)
        report_json(run, code);
    else
        report_text(run);
    if (!is_complete && !admin_is_dry_run)
        fprintf(stderr, "Each restored key is whole. Run the command again for the others.\n");
    return code;
}

/* The operator sees what differs before the question. That takes a dry run of its own. */
static bool preview(struct missing *run)
{
    const struct admin_ledger real = run->ledger;
    admin_ledger_init(&run->ledger, true /* is_dry */);
    const bool good = fill(run);
    differences_print(&run->ledger, admin_out());
    if (good)
        fprintf(admin_out(), "%s of them would be written.\n",
                admin_count(run->ledger.counts[ADMIN_FATE_RESTORED]).text);
    admin_ledger_fini(&run->ledger);
    run->ledger = real;
    return good;
}

static int agree(struct missing *run)
{
    if (run->wish->log != NULL && !log_open(run))
        return 2;
    if (run->wish->replaces && !admin_is_dry_run && !admin_has_yes && !preview(run))
        return 1;
    if (!admin_is_dry_run && !admin_agree("Restore them?"))
        return 1;
    /* Lets the command unlock a collection, and say what it has done. */
    admin_interrupt_catch(ADMIN_INTERRUPT_ONCE);
    return 0;
}

int admin_missing_restore(const struct admin_missing_wish *wish, struct admin_view *view)
{
    const struct base_allocator *allocator = base_allocator_system();
    struct missing *run = base_alloc_zero(allocator, sizeof(*run));
    run->wish = wish;
    run->view = view;
    run->too_large = run->functions = base_builder_empty(allocator);
    ADMIN_STORE(run->cluster, "%s", admin_id_text(view->map.cluster.bytes, WIRE_ID_SIZE).text);
    admin_ledger_init(&run->ledger, admin_is_dry_run);
    int code = prepare(run);
    if (code == 0)
        code = agree(run);
    if (code == 0)
        code = conclude(run, fill(run));
    admin_ledger_fini(&run->ledger);
    base_builder_fini(&run->functions);
    base_builder_fini(&run->too_large);
    base_free(allocator, run, sizeof(*run));
    return code;
}
