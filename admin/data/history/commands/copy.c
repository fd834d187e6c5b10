#include "admin/data/history/commands/copy.h"

#include <errno.h>
#include <inttypes.h>
#include <sys/statvfs.h>

#include "admin/cli/json.h"
#include "admin/cli/report.h"
#include "admin/data/history/extract/backup.h"

enum { LOSSES_SHOWN_MAX = 1000, LOSS_SIZE_SHOWN_MAX = 500 };

static bool size_add(void *context, uint64_t, const struct admin_history_summary *summary)
{
    *(uint64_t *)context += summary != NULL ? summary->changes_size : 0;
    return true;
}

/* The sorter writes all images and at most all changes. It needs that room twice while it merges its runs, or
 * once beside the backup. Only the images are certain, so only they are a reason to refuse. */
static int room_check(struct admin_history_source *source, const struct admin_history_head *head,
                      const char *dir)
{
    uint64_t size = head->images_size;
    struct statvfs disk;
    if (statvfs(dir, &disk) != 0)
        return admin_refuse(
            "%s cannot take temporary files: %s. --temp-dir names another directory", dir,
            strerror(errno));
    enum torc_status status = admin_history_read_summaries(
        source->reader, &source->span, head->oldest_image, head->number, size_add, &size);
    if (status != TORC_OK)
        return admin_history_source_fail(source, status);
    uint64_t free_size = (uint64_t)disk.f_bavail * disk.f_frsize;
    struct admin_text free_text = admin_bytes(free_size);
    struct admin_text need_text = admin_bytes(2 * size);
    if (free_size < head->images_size)
        return admin_refuse("the point needs up to %s of temporary files, and %s has only %s free. "
                            "--temp-dir names another directory",
                            need_text.text, dir, free_text.text);
    if (free_size < 2 * size)
        fprintf(stderr,
                "warning: the point may need up to %s of temporary files, and %s has %s free. "
                "--temp-dir names another directory.\n",
                need_text.text, dir, free_text.text);
    return 0;
}

static void loss_tell(void *texts, const char *text)
{
    if (json_array_size(texts) == LOSSES_SHOWN_MAX)
        return;
    json_t *string = json_string(text); /* NULL if a path is no UTF-8. */
    json_array_append_new(texts, string != NULL ? string : json_null());
    fprintf(stderr, "LOST: %.*s%s.\n", LOSS_SIZE_SHOWN_MAX, text,
            strlen(text) > LOSS_SIZE_SHOWN_MAX ? "... (--json has all)" : "");
}

static int backup_fill(struct admin_history_source *source, const struct admin_history_head *head,
                       const struct admin_history_copying *how, struct admin_history_losses *losses,
                       struct admin_archive *backup)
{
    const struct admin_workspace space = {base_allocator_system(), how->temp_dir,
                                          ADMIN_HISTORY_SORT_MEMORY};
    struct admin_history_salvage salvage = {
        .reader = source->reader, .span = source->span, .losses = losses};
    struct admin_history_state state;
    admin_history_state_init(&state, space.allocator);
    enum torc_status status = how->is_partial
                                  ? admin_history_salvage_state(&salvage, head, &state)
                                  : admin_history_read_state(source->reader, head->number, &state);
    int code = 0;
    if (status == TORC_OK && state.head.vnodes_missing > 0)
        code =
            admin_refuse("the points of %s contradict each other: they are from several archives",
                         source->location);
    else if (status == TORC_OK)
        status = admin_history_backup_write(source->reader, &state, &space,
                                            how->is_partial ? &salvage : NULL, losses, backup);
    admin_history_salvage_fini(&salvage);
    admin_history_state_fini(&state);
    source->offers_partial = !how->is_partial;
    return status == TORC_OK ? code : admin_history_source_fail(source, status);
}

static json_t *losses_report(const struct admin_history_source *source,
                             const struct admin_history_head *head,
                             const struct admin_history_losses *losses,
                             const struct admin_manifest *manifest)
{
    if (json_array_size(losses->context) == LOSSES_SHOWN_MAX)
        fprintf(stderr, "Only the first %d losses are shown.\n", LOSSES_SHOWN_MAX);
    fprintf(stderr,
            "warning: the copy is PARTIAL. It has %s of the %s keys of point %" PRIu64
            ", each with its value of that time.\n",
            admin_count(manifest->keys + manifest->code_rows).text, admin_count(head->keys).text,
            head->number);
    if (losses->vnodes > 0)
        fprintf(
            stderr,
            "`restore --missing` can add the others from another point; %s lists the sound ones.\n",
            ADMIN_COMMAND("history check %s", source->word));
    return ADMIN_JSON("objects", losses->objects, "vnodes", losses->vnodes, "keys", losses->keys,
                      "texts", json_incref(losses->context));
}

int admin_history_copy(struct admin_history_source *source, const struct admin_history_head *head,
                       const struct admin_history_copying *how, struct admin_manifest *ret_manifest)
{
    static struct admin_archive backup;
    struct admin_history_losses losses = {.tell = loss_tell, .context = json_array()};
    int code =
        admin_archive_create(&backup, how->dir) ? room_check(source, head, how->temp_dir) : 2;
    if (code == 0)
        code = backup_fill(source, head, how, &losses, &backup);
    *ret_manifest = backup.manifest;
    admin_archive_close(&backup);
    if (code == 0 && (losses.vnodes + losses.keys > 0 || losses.has_old_users)) {
        ADMIN_JSON_SET(how->fields, "lost", losses_report(source, head, &losses, ret_manifest));
        code = ADMIN_EXIT_PARTIAL;
    } else if (code == 0 && losses.objects > 0) {
        fputs("The other objects have all keys of the point, so the copy is whole.\n", stderr);
    }
    json_decref(losses.context);
    return code;
}
