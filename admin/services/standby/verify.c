/*
 * The command `standby verify`. It adds up hashes of each vnode's rows, in a cut of the standby and in the archive.
 * Versions are left out, since the standby has its own.
 */

#include "admin/cli/interrupt.h"
#include "admin/cli/json.h"
#include "admin/cli/report.h"
#include "admin/client/cut/cut.h"
#include "admin/data/history/extract/merge.h"
#include "admin/services/standby/commands.h"
#include "admin/services/standby/site.h"
#include "lib/base/hash.h"
#include "shard/machine/format/sums.h"

enum { CUT_PATIENCE_MS = 30000, CUT_RETRY_MS = 30, LISTED_MAX = 10 };

struct verification {
    struct admin_site site;
    unsigned vnode_bits;
    struct shard_sum *stored, *recorded; /* For each vnode. */
    struct admin_progress progress;
    uint64_t shards_done;
};

/* ---- Sums ---- */

static bool row_add(struct shard_sum *sum, const struct move_row *row)
{
    uint64_t seed = base_hash_seeded(row->key, row->expiry_ms << 1 | row->is_head);
    shard_sum_add(sum, (struct shard_sum){1, base_hash_seeded(row->value, seed)});
    return true;
}

static bool on_recorded_row(void *context, uint32_t vnode, const struct move_row *row)
{
    return row_add(&((struct verification *)context)->recorded[vnode], row);
}

static bool on_stored_row(void *context, uint32_t vnode, const struct move_row *row)
{
    return row_add(&((struct verification *)context)->stored[vnode], row);
}

static void on_shard(void *context)
{
    struct verification *run = context;
    admin_progress_show(&run->progress, run->shards_done++);
}

/* ---- The standby ---- */

/* The loader may go on. The cut counts if the standby was whole at the same point before and after it, under one
 * loader. */
static int cut_take(struct admin_site *site, struct admin_cut *cut,
                    const struct admin_cut_result **ret_result)
{
    const struct admin_standby *standby = site->standby;
    struct admin_text failure = admin_text("it is never at rest between two points; %s stops it",
                                           ADMIN_COMMAND("standby pause"));
    struct admin_wait wait = admin_wait_for(CUT_PATIENCE_MS, CUT_RETRY_MS);
    do {
        uint64_t version = site->view.map.settings.version;
        if (admin_site_look(site) != 0)
            return 1;
        if (standby->position.base.number == 0)
            return admin_fail("the standby has no point yet");
        uint64_t checksum = standby->position.checksum;
        if (!standby->is_whole)
            continue;
        *ret_result = admin_cut_take(cut, (struct admin_cut_wish){.hold_ms = ADMIN_HOLD_MS_MAX});
        if ((*ret_result)->failure.kind != ADMIN_CUT_TAKEN) {
            failure = admin_text("%s", (*ret_result)->failure.text);
            continue;
        }
        if (admin_site_look(site) != 0)
            return 1;
        if (standby->is_whole && standby->position.checksum == checksum &&
            admin_cut_map(cut)->settings.version == version)
            return 0;
    } while (admin_site_wait_next(site, &wait));
    return admin_fail("the standby cannot be read: %s", failure.text);
}

static int stored_read(struct verification *run, struct admin_cut *cut)
{
    struct admin_error failure = {0};
    const struct admin_cut_result *result = NULL;
    if (cut_take(&run->site, cut, &result) != 0 || result == NULL)
        return 1;
    admin_progress_start(&run->progress, stderr, "reading the standby", "shards",
                         result->shard_count);
    if (!admin_cut_read(cut, (struct cut_taker){on_stored_row, on_shard, run}, 0 /* no limit */,
                        &failure))
        return admin_fail("the standby cannot be read: %s",
                          admin_is_interrupted() ? "interrupted" : failure.text);
    admin_progress_end(&run->progress, result->shard_count);
    return 0;
}

/* ---- The archive ---- */

static int recorded_read(struct verification *run, const char *workspace)
{
    const struct admin_position *position = &run->site.standby->position;
    struct admin_history_reader *reader = run->site.input.reader;
    struct admin_history_state state;
    const struct admin_workspace space = {base_allocator_system(), workspace,
                                          ADMIN_HISTORY_SORT_MEMORY};
    int code = 0;
    admin_history_state_init(&state, base_allocator_system());
    enum torc_status status = admin_history_read_state(reader, position->target.number, &state);
    if (status == TORC_OK && state.checksum != position->checksum)
        code = admin_fail("the standby's point is not from this archive");
    else if (status == TORC_OK && state.head.vnodes_missing != 0)
        code = admin_fail("the archive lacks %u images for the standby's point; try again when the "
                          "recorder has stored them",
                          state.head.vnodes_missing);
    else if (status == TORC_OK)
        status = admin_history_merge(reader, &state, &space, on_recorded_row, run);
    if (status != TORC_OK)
        code = status == TORC_CLOSED ? 1 : admin_fail("%s", admin_history_reader_failure(reader));
    admin_history_state_fini(&state);
    return code;
}

static int compare(const struct verification *run, bool json)
{
    struct admin_standby_point point = run->site.standby->position.target;
    struct admin_text list = {""};
    json_t *different = json_array();
    uint64_t rows = 0;
    for (uint32_t vnode = 0; vnode >> run->vnode_bits == 0; vnode++) {
        rows += run->recorded[vnode].rows;
        if (shard_sum_equal(run->stored[vnode], run->recorded[vnode]))
            continue;
        json_array_append_new(different, json_integer(vnode));
        if (json_array_size(different) <= LISTED_MAX)
            admin_text_add(&list, "%s%u", list.text[0] != '\0' ? ", " : "", vnode);
    }
    size_t count = json_array_size(different);
    json_t *result = admin_standby_point_json(point);
    ADMIN_JSON_SET(result, "rows", rows, "different_vnodes", different);
    if (json)
        admin_json_print(json_incref(result));
    else if (count == 0)
        printf("The standby has exactly the %s keys and pages of %s.\n", admin_count(rows).text,
               admin_standby_point_text(point).text);
    json_decref(result);
    return count == 0 ? 0
                      : admin_fail("%zu vnodes differ from %s: %s%s. To load all keys again, run "
                                   "%s, and follow again",
                                   count, admin_standby_point_text(point).text, list.text,
                                   count > LISTED_MAX ? " and more" : "",
                                   ADMIN_COMMAND("standby promote --empty"));
}

static int verify(struct verification *run, const char *archive, bool json)
{
    struct admin_site *site = &run->site;
    const struct base_allocator *allocator = base_allocator_system();
    struct admin_history_head newest;
    int code = admin_site_look(site);
    if (code != 0 || (code = admin_site_equip(site, archive, &newest)) != 0)
        return code;
    if (site->input.reader == NULL)
        return admin_fail("%s", site->archive_failure.text);
    struct admin_cut *cut = admin_cut_new(&site->view.map);
    if (cut == NULL)
        return 1;
    size_t size = sizeof(struct shard_sum) << site->view.map.vnode_bits;
    run->vnode_bits = site->view.map.vnode_bits;
    run->stored = base_alloc_zero(allocator, size);
    run->recorded = base_alloc_zero(allocator, size);
    code = stored_read(run, cut);
    admin_cut_free(cut);
    if (code == 0 && (code = recorded_read(run, site->spool_name)) == 0)
        code = compare(run, json);
    base_free(allocator, run->stored, size);
    base_free(allocator, run->recorded, size);
    return code;
}

int admin_standby_verify_main(int argc, char **argv)
{
    static struct verification run;
    struct admin_target_options where = {NULL, NULL};
    const char *archive = NULL;
    bool json = false;
    const struct admin_option options[] = {
        ADMIN_STANDBY_ARCHIVE_OPTION(archive),
        ADMIN_TARGET_OPTIONS(where),
        ADMIN_FLAG_OPTION("--json", "for programs", &json),
    };
    static const struct admin_usage usage = {
        "torc-admin standby verify [OPTIONS]",
        "Reads all keys of a standby, and compares them with its point in the archive. The "
        "standby\n"
        "continues to load meanwhile. $TMPDIR, or /var/tmp, needs room for the point's keys.\n"
        "\n"
        "Exit status: 0, they are equal; 1, they differ, or something did not work.\n"
        "\n"
        "Fields of --json: point, time_ms, rows (keys and pages), different_vnodes[]\n",
        "  torc-admin standby verify --profile dr\n", 0, 0};
    int code = admin_options_read(&usage, ADMIN_OPTIONS(options), argc, argv, NULL);
    if (code >= 0)
        return code;
    code = admin_site_open(&run.site, &where);
    if (code == 0)
        code = verify(&run, archive, json);
    admin_site_close(&run.site);
    return code;
}
