#include "admin/data/backup/archive.h"

#include <criterion/criterion.h>
#include <fcntl.h>
#include <unistd.h>

#include "router/acl/user.h"
#include "lib/collection/bundle.h"
#include "lib/collection/head.h"
#include "tests/lib/scratch.h"

static char dir[SCRATCH_PATH_SIZE];
static struct admin_manifest manifest;

static void write_archive(size_t value_size)
{
    static uint8_t value[1 << 20];
    struct admin_archive archive;
    cr_assert(admin_archive_create(&archive, scratch_make(dir)));
    for (uint64_t i = 0; i < 3; i++)
        cr_assert(admin_archive_add(
            &archive, &(struct admin_record){.key = base_bytes_text("key"),
                                             .value = base_bytes_of(value, value_size),
                                             .expiry_ms = i}));
    cr_assert_not(admin_archive_manifest(dir, &manifest));
    cr_assert(admin_archive_finish(&archive));
    admin_archive_close(&archive);
    cr_assert(admin_archive_manifest(dir, &manifest));
}

static bool take(void *context, const struct admin_record *record)
{
    cr_assert_eq(record->expiry_ms, (*(uint64_t *)context)++);
    return true;
}

static bool is_whole(void)
{
    uint64_t count = 0;
    return admin_archive_read(dir, &manifest, "reading", take, &count);
}

static int open_keys(void)
{
    cr_assert(is_whole() && chdir(dir) == 0);
    return open("keys.torc", O_RDWR | O_CLOEXEC);
}

/* Every byte is covered, and the file cannot get longer or shorter. */
Test(admin_archive, any_change_is_found)
{
    write_archive(5);
    int fd = open_keys();
    manifest.taken[0] = '2';
    cr_assert_not(is_whole());
    manifest.taken[0] = '\0';
    for (off_t at = 0; at < (off_t)manifest.bytes; at++) {
        uint8_t byte;
        cr_assert(pread(fd, &byte, 1, at) == 1 && pwrite(fd, &(uint8_t){byte ^ 1}, 1, at) == 1);
        cr_assert_not(is_whole());
        cr_assert(pwrite(fd, &byte, 1, at) == 1);
    }
    for (off_t size = (off_t)manifest.bytes + 1; size >= 0; size--)
        cr_assert(ftruncate(fd, size) == 0 && is_whole() == (size == (off_t)manifest.bytes));
    close(fd);
    scratch_remove(dir);
}

/* A block that is whole but in the wrong place gives no record. */
Test(admin_archive, blocks_are_chained)
{
    static uint8_t block[2 << 20];
    write_archive(1 << 20);
    int fd = open_keys();
    size_t size = manifest.bytes / 3;
    cr_assert(pread(fd, block, size, 0) > 0 && pwrite(fd, block, size, (off_t)size) > 0);
    cr_assert_not(is_whole());
    close(fd);
    scratch_remove(dir);
}

/* A cluster without keys has a backup too. */
Test(admin_archive, a_backup_may_have_no_keys)
{
    struct admin_archive archive;
    cr_assert(admin_archive_create(&archive, scratch_make(dir)) && admin_archive_finish(&archive));
    admin_archive_close(&archive);
    cr_assert(admin_archive_manifest(dir, &manifest) && is_whole());
    cr_assert_eq(manifest.keys, 0);
    scratch_remove(dir);
}

static bool take_released(void *context, const struct admin_record *record)
{
    bool expires = base_bytes_equal(record->key, base_bytes_text("later"));
    const char *value = expires                                                      ? "x"
                        : base_bytes_equal(record->key, base_bytes_text("greeting")) ? "hello"
                                                                                     : "";
    ++*(int *)context;
    return base_bytes_equal(record->value, base_bytes_text(value)) &&
           record->expiry_ms == (expires ? 4102444800123 : 0);
}

/* Every later version has to read this backup. */
Test(admin_archive, the_first_format_stays_readable)
{
    static const char released[] = "tests/released/backup-1";
    int count = 0;
    cr_assert(admin_archive_manifest(released, &manifest) &&
              admin_archive_read(released, &manifest, "reading", take_released, &count));
    cr_assert_eq(count, 3);
}

static const char with_users[] = "tests/released/backup-2";

/* Every later version has to read this backup, and has to understand the stored rules in it. */
Test(admin_archive, the_second_format_stays_readable)
{
    struct access_record record;
    int count = 0;
    access_record_init(&record, base_allocator_system());
    cr_assert(admin_archive_manifest(with_users, &manifest) &&
              admin_archive_read(with_users, &manifest, "reading", take_released, &count) &&
              admin_archive_users(with_users, &manifest, &record));
    cr_assert(count == 3 && record.user_count == 2);
    for (size_t i = 0; i < record.user_count; i++) {
        struct acl_user *user =
            acl_user_new(base_allocator_system(), record.users[i].name, record.users[i].rules);
        bool is_shop = base_bytes_equal(record.users[i].name, base_bytes_text("shop"));
        cr_assert(acl_user_admits(user, base_bytes_text("abc")));
        cr_assert_eq(user->selector_count, is_shop ? 2 : 1);
        cr_assert_eq(user->selectors[0].allowed[acl_command_find(base_bytes_text("keys"))],
                     !is_shop);
        acl_user_release(user);
    }
    access_record_fini(&record);
}

/* tests/cluster/data/backups/kept_collections.py restores this backup, and looks at its elements. */
Test(admin_archive, the_third_format_stays_readable)
{
    static const char released[] = "tests/released/backup-3";
    cr_assert(admin_archive_manifest(released, &manifest) &&
              admin_archive_read(released, &manifest, "reading", NULL, NULL));
    cr_assert(manifest.format == 3 && manifest.keys == 6 && manifest.collections-- == 5);
    cr_assert_not(admin_archive_read(released, &manifest, "reading", NULL, NULL));
}

/* tests/cluster/router/functions restores this backup, and runs its code. */
Test(admin_archive, the_fourth_format_stays_readable)
{
    static const char released[] = "tests/released/backup-4";
    cr_assert(admin_archive_manifest(released, &manifest) &&
              admin_archive_read(released, &manifest, "reading", NULL, NULL));
    cr_assert(manifest.keys == 1 && manifest.code_rows-- == 4);
    cr_assert_not(admin_archive_read(released, &manifest, "reading", NULL, NULL));
}

/* tests/cluster/data/redis_files/timed_fields.py restores this backup, and looks at its expiries. */
Test(admin_archive, the_fifth_format_stays_readable)
{
    static const char released[] = "tests/released/backup-5";
    cr_assert(admin_archive_manifest(released, &manifest) &&
              admin_archive_read(released, &manifest, "reading", NULL, NULL));
    cr_assert(manifest.keys == 3 && manifest.timed_hashes-- == 3);
    cr_assert_not(admin_archive_read(released, &manifest, "reading", NULL, NULL));
}

Test(admin_archive, the_sixth_format_stays_readable)
{
    static const char released[] = "tests/released/backup-6";
    cr_assert(admin_archive_manifest(released, &manifest) &&
              admin_archive_read(released, &manifest, "reading", NULL, NULL));
    cr_assert(manifest.keys == 1 && manifest.long_strings-- == 1);
    cr_assert_not(admin_archive_read(released, &manifest, "reading", NULL, NULL));
}

/* `parts` has a word for each record: its key, and its flags as a digit. */
static bool accepts(const char *parts, size_t cut_size)
{
    struct base_builder head = base_builder_empty(base_allocator_system()), bundle = head;
    struct admin_archive archive;
    collection_head_write(&(struct collection_head){.type = BASE_TYPE_LIST,
                                                    .page_size = COLLECTION_PAGE_SIZE,
                                                    .next_page = 1},
                          &head);
    collection_bundle_begin(&bundle, base_builder_bytes(&head), base_bytes_of(NULL, 0));
    cr_assert(admin_archive_create(&archive, scratch_make(dir)));
    for (size_t at = 0; at < strlen(parts); at += 3)
        cr_assert(admin_archive_add(
            &archive,
            &(struct admin_record){.key = base_bytes_of(parts + at, 1),
                                   .value = base_bytes_of(bundle.data, bundle.size - cut_size),
                                   .is_collection = (parts[at + 1] & 1) != 0,
                                   .continues = (parts[at + 1] & 2) != 0,
                                   .has_more = (parts[at + 1] & 4) != 0}));
    bool good = admin_archive_finish(&archive) && admin_archive_manifest(dir, &manifest);
    admin_archive_close(&archive);
    scratch_remove(dir);
    base_builder_fini(&head);
    base_builder_fini(&bundle);
    return good;
}

/* A restore relies on that, and on parts that decode. */
Test(admin_archive, the_parts_of_a_collection_follow_each_other)
{
    cr_assert(accepts("a0 b1 c5 c7 c3", 0));
    cr_assert(manifest.keys == 3 && manifest.collections == 2);
    static const char *const wrong[] = {"a3", "a0 b5", "a5 b3", "a5 a1", "a5 a0 a3", "a5 a2"};
    for (size_t i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++)
        cr_assert_not(accepts(wrong[i], 0), "%s", wrong[i]);
    cr_assert_not(accepts("a1", 1));
}

/* Otherwise a restore would leave the keys open to all. */
Test(admin_archive, users_cannot_be_lost_unnoticed)
{
    const struct access_user user = {base_bytes_text("default"), base_bytes_text("off")};
    struct admin_archive archive;
    cr_assert(
        admin_archive_create(&archive, scratch_make(dir)) &&
        admin_archive_set_users(
            &archive, &(struct access_record){.version = 1, .user_count = 1, .users = &user}) &&
        admin_archive_finish(&archive));
    admin_archive_close(&archive);
    cr_assert(admin_archive_manifest(dir, &manifest) && is_whole() && chdir(dir) == 0);
    manifest.users = manifest.users_checksum = 0;
    cr_assert_not(is_whole());
    cr_assert(admin_archive_manifest(dir, &manifest) && truncate("users.torc", 2) == 0);
    cr_assert_not(is_whole());
    cr_assert(unlink("users.torc") == 0);
    cr_assert_not(is_whole());
    scratch_remove(dir);
}
