#include <criterion/criterion.h>
#include <fcntl.h>
#include <glob.h>
#include <signal.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "admin/data/objects/objects.h"
#include "tests/lib/scratch.h"

static char dir[SCRATCH_PATH_SIZE];
static struct admin_error failure;
static struct admin_objects *store;
static const uint8_t large[1 << 16];

static void begin(void)
{
    cr_assert(chdir(scratch_make(dir)) == 0);
    store = admin_objects_directory("store/", true, &failure);
    cr_assert_not_null(store);
}

static void end(void)
{
    admin_objects_close(store);
    scratch_remove(dir);
}

TestSuite(directory, .init = begin, .fini = end);

static size_t count_of(const char *pattern)
{
    glob_t found;
    size_t count = glob(pattern, 0, NULL, &found) == 0 ? found.gl_pathc : 0;
    globfree(&found);
    return count;
}

static mode_t mode_of(const char *path)
{
    struct stat facts;
    cr_assert(stat(path, &facts) == 0);
    return facts.st_mode & 0777;
}

static bool count_name(void *context, const char *name, uint64_t size)
{
    (void)name, (void)size;
    ++*(int *)context;
    return true;
}

/* Objects have keys and the hashes of passwords. */
Test(directory, only_the_owner_may_read)
{
    umask(0);
    cr_assert_eq(admin_objects_put(store, "a/b", base_bytes_text("x")), ADMIN_OBJECTS_OK);
    cr_assert(mode_of("store") == 0700 && mode_of("store/a") == 0700 &&
              mode_of("store/a/b") == 0600);
}

/* A limit on the size of files plays the full disk. */
Test(directory, a_failed_put_leaves_nothing)
{
    cr_assert_eq(admin_objects_put(store, "old", base_bytes_text("x")), ADMIN_OBJECTS_OK);
    signal(SIGXFSZ, SIG_IGN);
    setrlimit(RLIMIT_FSIZE, &(struct rlimit){1000, RLIM_INFINITY});
    enum admin_objects_status replaced =
        admin_objects_put(store, "old", base_bytes_of(large, sizeof(large)));
    enum admin_objects_status added =
        admin_objects_put_new(store, "a/b", base_bytes_of(large, sizeof(large)));
    setrlimit(RLIMIT_FSIZE, &(struct rlimit){RLIM_INFINITY, RLIM_INFINITY});
    cr_assert(replaced == ADMIN_OBJECTS_FAILED && added == ADMIN_OBJECTS_FAILED);
    cr_assert_str_eq(store->failure.text, "store/a/b cannot be written: File too large");
    struct stat facts;
    cr_assert(stat("store/old", &facts) == 0 && facts.st_size == 1);
    cr_assert(count_of("store/*") == 1 && count_of("store/.draft*") == 0);
}

/* The next writer deletes the draft of a dead writer, but not that of a living one. */
Test(directory, a_dead_writers_draft_goes)
{
    pid_t child = fork();
    if (child == 0) {
        signal(SIGXFSZ, SIG_DFL);
        setrlimit(RLIMIT_CORE, &(struct rlimit){0, 0});
        setrlimit(RLIMIT_FSIZE, &(struct rlimit){1000, 1000});
        _exit((int)admin_objects_put(store, "a", base_bytes_of(large, sizeof(large))));
    }
    cr_assert(waitpid(child, NULL, 0) == child);
    cr_assert(count_of("store/.draft*") == 1 && count_of("store/*") == 0);
    int living = open("store/.draft-living", O_RDWR | O_CREAT, 0600);
    cr_assert(flock(living, LOCK_EX) == 0);
    cr_assert_eq(admin_objects_put(store, "b", base_bytes_text("x")), ADMIN_OBJECTS_OK);
    cr_assert(count_of("store/.draft*") == 1 && count_of("store/.draft-living") == 1);
    close(living);
}

/* Neither these files nor empty folders are objects, and reading them does not block. */
Test(directory, lists_leave_out_other_files)
{
    struct base_builder bytes = base_builder_empty(base_allocator_system());
    int count = 0;
    cr_assert(mkdir("store/empty", 0700) == 0 && mkdir("store/empty/too", 0700) == 0);
    cr_assert(mkfifo("store/pipe", 0600) == 0 && symlink(".", "store/loop") == 0);
    scratch_write("store", ".hidden", "x");
    for (int folders = 0; folders < 2; folders++)
        cr_assert_eq(admin_objects_list(store, (struct admin_objects_query){.folders = folders},
                                        count_name, &count),
                     ADMIN_OBJECTS_OK);
    cr_assert_eq(count, 0);
    cr_assert_eq(admin_objects_get(store, "pipe", &bytes), ADMIN_OBJECTS_NOT_FOUND);
}

/* A reader must not take a lost directory for an empty one, and a writer must not begin a new one. */
Test(directory, a_lost_directory_is_a_failure)
{
    struct base_builder bytes = base_builder_empty(base_allocator_system());
    int count = 0;
    cr_assert(rename("store", "moved") == 0);
    cr_assert_eq(admin_objects_get(store, "a", &bytes), ADMIN_OBJECTS_FAILED);
    cr_assert_eq(admin_objects_put(store, "a/b", base_bytes_text("x")), ADMIN_OBJECTS_FAILED);
    cr_assert_eq(admin_objects_delete(store, "a"), ADMIN_OBJECTS_FAILED);
    cr_assert_eq(admin_objects_list(store, (struct admin_objects_query){0}, count_name, &count),
                 ADMIN_OBJECTS_FAILED);
    cr_assert_null(admin_objects_directory("store", false, &failure));
    cr_assert_str_eq(failure.text, "store cannot be read: No such file or directory");
}
