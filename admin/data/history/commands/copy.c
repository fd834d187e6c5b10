#include "admin/data/history/commands/copy.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/statvfs.h>

#include "admin/cli/report.h"
#include "admin/data/history/extract/backup.h"

/* /tmp is often kept in memory. */
const char *admin_history_temp_dir(void)
{
    const char *dir = getenv("TMPDIR");
    return dir != NULL && dir[0] != '\0' ? dir : "/var/tmp";
}

static bool size_add(void *context, uint64_t number, const struct admin_history_summary *summary)
{
    (void)number;
    *(uint64_t *)context += summary != NULL ? summary->changes_size : 0;
    return true;
}

/* The sorter writes all images and at most all changes. It needs that room twice while it merges its runs, or
 * once beside the backup. Only the images are certain, so only they are a reason to refuse. */
static int room_check(struct admin_history_source *source, const struct admin_history_head *head,
                      const char *dir)
{
    char free_text[ADMIN_NUMBER_SIZE], need_text[ADMIN_NUMBER_SIZE];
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
    admin_bytes(free_size, free_text);
    admin_bytes(2 * size, need_text);
    if (free_size < head->images_size)
        return admin_refuse("the point needs up to %s of temporary files, and %s has only %s free. "
                            "--temp-dir names another directory",
                            need_text, dir, free_text);
    if (free_size < 2 * size)
        fprintf(stderr,
                "warning: the point may need up to %s of temporary files, and %s has %s free. "
                "--temp-dir names another directory.\n",
                need_text, dir, free_text);
    return 0;
}

static int backup_fill(struct admin_history_source *source, uint64_t number, const char *temp_dir,
                       struct admin_archive *backup)
{
    const struct admin_workspace space = {base_allocator_system(), temp_dir,
                                          ADMIN_HISTORY_SORT_MEMORY};
    struct admin_history_state state;
    admin_history_state_init(&state, space.allocator);
    enum torc_status status = admin_history_read_state(source->reader, number, &state);
    int code = 0;
    if (status == TORC_OK && state.head.vnodes_missing > 0)
        code =
            admin_refuse("the points of %s contradict each other: they are from several archives",
                         source->location);
    else if (status == TORC_OK)
        status = admin_history_backup_write(source->reader, &state, &space, backup);
    admin_history_state_fini(&state);
    return status == TORC_OK ? code : admin_history_source_fail(source, status);
}

int admin_history_copy(struct admin_history_source *source, const struct admin_history_head *head,
                       const char *dir, const char *temp_dir, struct admin_manifest *ret_manifest)
{
    static struct admin_archive backup;
    int code = admin_archive_create(&backup, dir) ? room_check(source, head, temp_dir) : 2;
    if (code == 0)
        code = backup_fill(source, head->number, temp_dir, &backup);
    *ret_manifest = backup.manifest;
    admin_archive_close(&backup);
    return code;
}
