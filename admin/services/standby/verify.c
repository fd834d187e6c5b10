/*
 * The command `standby verify`. It adds up hashes of each vnode's rows, in a cut of the standby and in the archive.
 * Versions are left out, since the standby has its own.
 */
#include <stdlib.h>

#include "admin/cli/json.h"
#include "admin/cli/report.h"
#include "admin/data/cut/cut.h"
#include "admin/data/history/extract/merge.h"
#include "admin/services/standby/commands.h"
#include "admin/services/standby/site.h"
#include "lib/base/hash.h"
#include "ring/token.h"
#include "shard/machine/format/pieces.h"
#include "shard/machine/format/sums.h"

enum { CUT_PATIENCE_MS = 30000, CUT_RETRY_MS = 30, LISTED_MAX = 10 };

struct verification {
    struct admin_site site;
    unsigned vnode_bits;
    struct shard_sum *stored, *recorded; /* For each vnode. */
    struct base_builder key, value;      /* The split value whose pieces are coming. */
    struct admin_progress progress;
    bool is_damaged;
};

/* ---- Sums. A row's value counts apart from the rest, since its pieces come later. ---- */

static uint32_t vnode_of(const struct verification *run, struct base_bytes key)
{
    return ring_vnode(ring_token(key, run->vnode_bits), run->vnode_bits);
}

static void row_add(struct shard_sum *sum, struct base_bytes key, uint64_t expiry_ms, bool is_head)
{
    shard_sum_add(sum, (struct shard_sum){1, base_hash_seeded(key, expiry_ms << 1 | is_head)});
}

static void value_add(struct shard_sum *sum, struct base_bytes key, struct base_bytes value)
{
    sum->hash += base_hash_seeded(value, base_hash(key));
}

static bool on_recorded_row(void *context, uint32_t vnode, const struct move_row *row)
{
    struct verification *run = context;
    row_add(&run->recorded[vnode], row->key, row->expiry_ms, row->is_head);
    value_add(&run->recorded[vnode], row->key, row->value);
    return true;
}

static bool on_stored_row(void *context, struct base_bytes state_key, struct base_bytes value)
{
    struct verification *run = context;
    struct shard_data data;
    struct base_bytes key;
    uint64_t token;
    run->is_damaged = shard_key_data_read(state_key, &token, &key) != TORC_OK ||
                      shard_data_read(value, &data) != TORC_OK;
    if (run->is_damaged)
        return false;
    struct shard_sum *sum = &run->stored[vnode_of(run, key)];
    row_add(sum, key, data.expiry_ms, data.is_head);
    if (data.piece_size == 0)
        value_add(sum, key, data.value);
    return true;
}

static void pieces_end(struct verification *run)
{
    struct base_bytes key = base_builder_bytes(&run->key);
    if (key.size > 0)
        value_add(&run->stored[vnode_of(run, key)], key, base_builder_bytes(&run->value));
    run->key.size = run->value.size = 0;
}

static bool on_piece(void *context, struct base_bytes state_key, struct base_bytes piece)
{
    struct verification *run = context;
    struct shard_piece_name name;
    run->is_damaged = shard_piece_key_read(state_key, &name) != TORC_OK;
    if (run->is_damaged)
        return false;
    if (name.index == 0) {
        pieces_end(run);
        base_builder_append(&run->key, name.key);
    }
    base_builder_append(&run->value, piece);
    return true;
}

/* ---- The standby ---- */

/* The loader may go on. The cut counts if the standby was whole at the same point before and after it, under one
 * loader. */
static int cut_take(struct admin_site *site, struct admin_cut *cut,
                    const struct admin_cut_result **ret_result)
{
    const struct admin_standby *standby = site->standby;
    const char *failure =
        "it is never at rest between two points; `torc-admin standby pause` stops it";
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
        if ((*ret_result)->outcome != ADMIN_CUT_TAKEN) {
            failure = (*ret_result)->failure;
            continue;
        }
        if (admin_site_look(site) != 0)
            return 1;
        if (standby->is_whole && standby->position.checksum == checksum &&
            admin_cut_map(cut)->settings.version == version)
            return 0;
    } while (admin_site_wait_next(site, &wait));
    return admin_fail("the standby cannot be read: %s", failure);
}

static int stored_read(struct verification *run, struct admin_cut *cut)
{
    static const char spaces[] = {SHARD_PIECE_SPACE, SHARD_PAGE_SPACE, 'd'};
    const struct admin_cut_result *result = NULL;
    if (cut_take(&run->site, cut, &result) != 0 || result == NULL)
        return 1;
    admin_progress_start(&run->progress, stderr, "reading the standby", "shards",
                         result->shard_count);
    for (size_t at = 0; at < result->shard_count; at++) {
        for (size_t i = 0; i < sizeof(spaces); i++) {
            uint8_t first[SHARD_KEY_SPACE_SIZE], end[SHARD_KEY_SPACE_SIZE];
            shard_key_space_write(first, spaces[i], result->shards[at]);
            shard_key_space_end_write(end, spaces[i], result->shards[at]);
            const struct admin_row_range range = {
                at, base_bytes_of(first, sizeof(first)), base_bytes_of(end, sizeof(end)),
                spaces[i] == SHARD_PIECE_SPACE ? on_piece : on_stored_row, run};
            if (!admin_cut_read(cut, &range))
                return admin_fail("the standby cannot be read: %s", run->is_damaged
                                                                        ? "a row does not decode"
                                                                        : admin_cut_failure(cut));
            pieces_end(run);
        }
        admin_progress_show(&run->progress, at + 1);
    }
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
    char text[ADMIN_POINT_TEXT_SIZE], number[ADMIN_NUMBER_SIZE], list[128] = "";
    json_t *different = json_array();
    uint64_t rows = 0;
    for (uint32_t vnode = 0; vnode >> run->vnode_bits == 0; vnode++) {
        rows += run->recorded[vnode].rows;
        if (shard_sum_equal(run->stored[vnode], run->recorded[vnode]))
            continue;
        json_array_append_new(different, json_integer(vnode));
        if (json_array_size(different) <= LISTED_MAX)
            admin_text_add(list, sizeof(list), "%s%u", list[0] != '\0' ? ", " : "", vnode);
    }
    size_t count = json_array_size(different);
    json_t *result = admin_standby_point_json(point);
    json_object_set_new(result, "rows", json_integer((json_int_t)rows));
    json_object_set_new(result, "different_vnodes", different);
    if (json)
        admin_json_print(json_incref(result));
    else if (count == 0)
        printf("The standby has exactly the %s keys and pages of %s.\n", admin_count(rows, number),
               admin_standby_point_text(point, text));
    json_decref(result);
    return count == 0 ? 0
                      : admin_fail("%zu vnodes differ from %s: %s%s. To load all keys again, run "
                                   "`torc-admin standby promote --empty`, and follow again",
                                   count, admin_standby_point_text(point, text), list,
                                   count > LISTED_MAX ? " and more" : "");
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
        return admin_fail("%s", site->archive_failure);
    struct admin_cut *cut = admin_cut_new(&site->view.map);
    if (cut == NULL)
        return 1;
    size_t size = sizeof(struct shard_sum) << site->view.map.vnode_bits;
    run->vnode_bits = site->view.map.vnode_bits;
    run->stored = base_alloc_zero(allocator, size);
    run->recorded = base_alloc_zero(allocator, size);
    run->key = run->value = base_builder_empty(allocator);
    code = stored_read(run, cut);
    admin_cut_free(cut);
    if (code == 0 && (code = recorded_read(run, site->spool_name)) == 0)
        code = compare(run, json);
    base_builder_fini(&run->key);
    base_builder_fini(&run->value);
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
        {"--json", ADMIN_OPTION_FLAG, NULL, "for programs", &json, 0, 0},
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
    size_t none;
    int code = admin_options_read(&usage, options, sizeof(options) / sizeof(options[0]), argc, argv,
                                  &none);
    if (code >= 0)
        return code;
    code = admin_site_open(&run.site, &where);
    if (code == 0)
        code = verify(&run, archive, json);
    admin_site_close(&run.site);
    return code;
}
