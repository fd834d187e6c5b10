/* A directory plays the bucket. */
#include "admin/data/backup/archive_bucket.h"

#include <criterion/criterion.h>

#include "tests/lib/scratch.h"

static char dir[SCRATCH_PATH_SIZE];
static struct admin_upload upload;

static void begin(void)
{
    cr_assert(admin_upload_open(&upload, scratch_make(dir)) &&
              admin_upload_users(&upload, base_bytes_text("users")));
    cr_assert_eq(admin_bucket_state(dir), ADMIN_BUCKET_UNFINISHED);
}

static void end(void)
{
    scratch_remove(dir);
}

TestSuite(archive_bucket, .init = begin, .fini = end);

/* A rotation has seen an unfinished backup, but its writer finishes first. */
Test(archive_bucket, a_backup_that_has_finished_since_stays)
{
    cr_assert(admin_upload_finish(&upload, base_bytes_text("{}")));
    admin_upload_close(&upload);
    cr_assert(admin_bucket_delete(dir, ADMIN_BUCKET_UNFINISHED));
    cr_assert_eq(admin_bucket_state(dir), ADMIN_BUCKET_FINISHED);
    cr_assert(admin_bucket_delete(dir, ADMIN_BUCKET_FINISHED));
    cr_assert_eq(admin_bucket_state(dir), ADMIN_BUCKET_EMPTY);
}

/* The rotation is first, and the writer leaves no manifest without objects. */
Test(archive_bucket, a_deleted_backup_does_not_finish)
{
    cr_assert(admin_bucket_delete(dir, ADMIN_BUCKET_UNFINISHED));
    cr_assert_not(admin_upload_finish(&upload, base_bytes_text("{}")));
    admin_upload_close(&upload);
    cr_assert_eq(admin_bucket_state(dir), ADMIN_BUCKET_EMPTY);
}

/* A file that fills its last piece exactly has no empty piece behind it. */
Test(archive_bucket, a_full_piece_may_be_the_last)
{
    static uint8_t bytes[ADMIN_BUCKET_PIECE_SIZE];
    bytes[sizeof(bytes) - 1] = 7;
    cr_assert(admin_upload_keys(&upload, base_bytes_of(bytes, sizeof(bytes))) &&
              admin_upload_flush(&upload));
    cr_assert_eq(upload.piece_count, 1);
    struct admin_download download = {.objects = admin_bucket_open(dir),
                                      .folder = upload.folder,
                                      .size = sizeof(bytes),
                                      .piece = base_builder_empty(base_allocator_system())};
    cr_assert(admin_download_read(&download, bytes, sizeof(bytes) - 1) &&
              admin_download_read(&download, bytes, 1) && bytes[0] == 7);
    admin_download_close(&download);
    admin_upload_close(&upload);
}
