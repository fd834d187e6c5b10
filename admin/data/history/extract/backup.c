#include "admin/data/history/extract/backup.h"

#include <inttypes.h>

#include "lib/access/codec.h"
#include "admin/data/backup/extract_keys.h"
#include "admin/cli/report.h"
#include "admin/client/view.h"

/* The spool is emptied between two vnodes once it has so many pages, so that its searches stay short. */
enum { SPOOLED_PAGES_MAX = 1024 };

struct writing {
    uint32_t vnode;
    struct admin_extracted_keys keys;
    struct admin_archive *backup;
    struct admin_history_losses *losses;
    bool is_trial;  /* The parts of a collection are only checked, unless it has just one. */
    bool has_parts; /* The trial has passed some. */
};

static bool record_add(void *context, const struct admin_record *record)
{
    struct writing *writing = context;
    writing->has_parts |= writing->is_trial && record->has_more;
    return writing->has_parts || writing->backup == NULL ||
           admin_archive_add(writing->backup, record);
}

static bool key_lose(struct writing *writing, struct base_bytes stored, const char *reason)
{
    struct admin_extracted_keys *keys = &writing->keys;
    const struct base_key key = base_key_read(stored);
    if (key.kind != BASE_KEY_PAGE && key.kind != BASE_KEY_CODE)
        stored = base_key_write(keys->key, shard_database_given(&keys->databases, key.database),
                                key.name);
    admin_history_losses_add_key(writing->losses, stored, reason);
    return true;
}

static bool row_doubt(void *context, uint32_t vnode, const struct move_row *row)
{
    struct writing *writing = context;
    /* A mark hides only rows that it has really flushed, even if a lost point has removed it. */
    if (base_key_is_flush(row->key))
        return shard_flush_marks_take(&writing->keys.marks, vnode, row->key, row->version);
    return key_lose(writing, row->key, "may have changed in a lost point");
}

/* A backup cannot take a part back. So a large collection is walked twice, and written only if it is whole. */
static bool key_take(struct writing *writing, const struct move_row *row)
{
    writing->is_trial = true;
    bool good = admin_extract_key(&writing->keys, row);
    bool is_unwritten = writing->has_parts && writing->backup != NULL;
    writing->is_trial = writing->has_parts = false;
    if (good || writing->keys.flaw == NULL)
        return good && (!is_unwritten || admin_extract_key(&writing->keys, row));
    writing->keys.flaw = NULL;
    return key_lose(writing, row->key, "is an unfinished or damaged collection");
}

static bool row_take(void *context, uint32_t vnode, const struct move_row *row)
{
    struct writing *writing = context;
    bool is_key;
    if (vnode != writing->vnode && writing->keys.spool.count >= SPOOLED_PAGES_MAX)
        admin_spool_clear(&writing->keys.spool);
    writing->vnode = vnode;
    return admin_extract_row(&writing->keys, vnode, row, &is_key) &&
           (!is_key || key_take(writing, row));
}

static bool users_write(const struct admin_history_state *state, struct admin_archive *backup)
{
    struct access_record record;
    if (state->users.size == 0)
        return true;
    access_record_init(&record, base_allocator_system());
    bool good = access_record_decode(base_builder_bytes(&state->users), &record) == TORC_OK;
    if (!good)
        admin_fail("the users of point %" PRIu64 " do not decode; use the torc-admin of the "
                   "recorder's version",
                   state->head.number);
    good = good && (backup == NULL || admin_archive_set_users(backup, &record));
    access_record_fini(&record);
    return good;
}

void admin_history_manifest_begin(const struct admin_history_head *head,
                                  struct admin_manifest *manifest)
{
    ADMIN_STORE(manifest->cluster, "%s", admin_id_text(head->cluster, sizeof(head->cluster)).text);
    ADMIN_STORE(manifest->taken, "%s", admin_date(head->time_ms, "1970-01-01T00:00:00Z").text);
}

enum torc_status admin_history_backup_write(struct admin_history_reader *reader,
                                            const struct admin_history_state *state,
                                            const struct admin_workspace *space,
                                            struct admin_history_salvage *salvage,
                                            struct admin_history_losses *losses,
                                            struct admin_archive *backup)
{
    if (backup != NULL) {
        admin_history_manifest_begin(&state->head, &backup->manifest);
        admin_saved_settings_of_point(state, &backup->manifest.settings);
    }
    if (!users_write(state, backup))
        return TORC_CLOSED;
    struct writing *writing = base_alloc_zero(space->allocator, sizeof(*writing));
    writing->keys.spool.dir = space->dir;
    writing->keys.vnode_bits = state->head.vnode_bits;
    writing->keys.take = record_add;
    writing->keys.context = writing;
    writing->keys.marks.allocator = space->allocator;
    writing->backup = backup;
    writing->losses = losses;
    const struct admin_history_merging how = {.space = space,
                                              .take = row_take,
                                              .context = writing,
                                              .salvage = salvage,
                                              .doubt = row_doubt,
                                              .is_inconsistent = &losses->is_inconsistent,
                                              .drops_strings = backup == NULL};
    enum torc_status status = admin_history_merge_with(reader, state, &how);
    if (writing->keys.flaw != NULL)
        admin_fail("point %" PRIu64 " cannot be extracted, since at that time %s, and choose a "
                   "later point",
                   state->head.number, writing->keys.flaw);
    admin_extract_forget(&writing->keys);
    base_free(space->allocator, writing, sizeof(*writing));
    return status != TORC_OK || backup == NULL || admin_archive_finish(backup) ? status
                                                                               : TORC_CLOSED;
}
