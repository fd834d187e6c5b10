#include "admin/install/cluster/batch.h"

#include "tests/unit/admin/install/cluster/fixture.h"

static struct admin_batch batch;
static volatile sig_atomic_t interrupts;

static int add(const char *path, const char *text, bool keeps_old)
{
    return admin_batch_add(&batch, &(struct admin_batch_file){.path = path,
                                                              .content = base_bytes_text(text),
                                                              .mode = ADMIN_BATCH_SECRET,
                                                              .keeps_old = keeps_old});
}

static bool file_is(const char *path, const char *text)
{
    return hash_of(path) == base_hash(base_bytes_text(text));
}

static void begin(void)
{
    char dir[SCRATCH_PATH_SIZE];
    cr_assert_eq(chdir(scratch_make(dir)), 0);
    scratch_write(dir, "key", "1");
    admin_batch_begin(&batch);
}

Test(admin_batch, a_full_disk_leaves_all_old_files)
{
    begin();
    files_limit(4);
    int first = add("key", "2", true), second = add("crt", "too long", false);
    files_limit(RLIM_INFINITY);
    cr_assert(first == 0 && second == 1 && admin_batch_end(&batch, second) == 1);
    cr_assert(file_is("key", "1") && hash_of("crt") == 0);
    cr_assert(hash_of("key.draft") == 0 && hash_of("key.old") == 0);
}

static void on_interrupt(int number)
{
    (void)number;
    interrupts++;
}

Test(admin_batch, an_interrupt_waits_for_the_last_file)
{
    begin();
    signal(SIGINT, on_interrupt);
    cr_assert(add("key", "2", false) == 0 && raise(SIGINT) == 0 && add("crt", "2", false) == 0);
    cr_assert(interrupts == 0 && file_is("key", "1"));
    cr_assert(admin_batch_end(&batch, 0) == 0 && interrupts == 1);
    cr_assert(file_is("key", "2") && file_is("crt", "2"));
}

Test(admin_batch, a_kept_file_never_replaces_an_earlier_one)
{
    begin();
    cr_assert_eq(admin_batch_end(&batch, add("key", "2", true)), 0);
    admin_batch_begin(&batch);
    cr_assert_eq(admin_batch_end(&batch, add("key", "3", true)), 0);
    cr_assert(file_is("key.old", "1") && file_is("key.old.2", "2") && file_is("key", "3"));
}
