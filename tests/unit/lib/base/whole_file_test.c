#include "lib/base/whole_file.h"

#include <dirent.h>
#include <errno.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include "tests/lib/scratch.h"
#include "tests/lib/test_body.h"

static char dir[SCRATCH_PATH_SIZE], path[PATH_MAX], draft[PATH_MAX];
/* For each sync: what it was of, and what the path had at that moment. */
static char syncs[256];
static const char *failing_sync = "";

/* Valid until the next call. */
static const char *text_of(const char *name)
{
    static char text[64];
    FILE *file = fopen(name, "re");
    if (file == NULL)
        return "nothing";
    text[fread(text, 1, sizeof(text) - 1, file)] = '\0';
    fclose(file);
    return text;
}

/* Takes the place of the C library's function. */
int fsync(int fd)
{
    struct stat synced, parent;
    if (fstat(fd, &synced) != 0 || stat(dir, &parent) != 0)
        return -1;
    const char *kind = synced.st_ino == parent.st_ino ? "directory" : "file";
    size_t size = strlen(syncs);
    snprintf(syncs + size, sizeof(syncs) - size, "%s with %s; ", kind, text_of(path));
    errno = EIO;
    return strcmp(kind, failing_sync) == 0 ? -1 : 0;
}

static void set_up(void)
{
    scratch_make(dir);
    snprintf(path, sizeof(path), "%s/file", dir);
    snprintf(draft, sizeof(draft), "%s/file.new", dir);
    scratch_write(dir, "file", "old");
    syncs[0] = '\0';
    failing_sync = "";
}

static void tear_down(void)
{
    scratch_remove(dir);
}

static size_t name_count(void)
{
    size_t count = 0;
    DIR *listing = opendir(dir);
    cr_assert_not_null(listing);
    for (const struct dirent *entry; (entry = readdir(listing)) != NULL;)
        count += entry->d_name[0] != '.';
    closedir(listing);
    return count;
}

static struct stat facts_of(const char *name)
{
    struct stat facts;
    cr_assert_eq(stat(name, &facts), 0);
    return facts;
}

static enum base_whole_file_result write_new(struct base_whole_file file)
{
    const struct base_bytes parts[] = {base_bytes_text("n"), {NULL, 0}, base_bytes_text("ew")};
    file.path = file.path != NULL ? file.path : path;
    file.mode = file.mode != 0 ? file.mode : 0600;
    return base_whole_file_write(&file, parts, 3);
}

static void assert_fails(struct base_whole_file file, int wanted_error)
{
    enum base_whole_file_result result = write_new(file);
    int error = errno;
    cr_assert_eq(result, BASE_WHOLE_FILE_FAILED);
    cr_assert_eq(error, wanted_error, "%s", strerror(error));
    cr_assert_str_eq(text_of(path), "old");
    cr_assert_eq(name_count(), 1);
}

TEST_BODY(base_whole_file, the_file_is_synced_before_its_rename_and_the_directory_after_it, set_up,
          tear_down)
{
    cr_assert_eq(write_new((struct base_whole_file){0}), BASE_WHOLE_FILE_WRITTEN);
    cr_assert_str_eq(syncs, "file with old; directory with new; ");
    cr_assert_eq(name_count(), 1);
}

TEST_BODY(base_whole_file, a_volatile_file_is_not_synced, set_up, tear_down)
{
    cr_assert_eq(write_new((struct base_whole_file){.is_volatile = true}), BASE_WHOLE_FILE_WRITTEN);
    cr_assert_str_eq(text_of(path), "new");
    cr_assert_str_eq(syncs, "");
}

TEST_BODY(base_whole_file, a_file_that_must_be_new_replaces_none, set_up, tear_down)
{
    const struct base_whole_file file = {.must_be_new = true};
    assert_fails(file, EEXIST);
    cr_assert_eq(unlink(path), 0);
    syncs[0] = '\0';
    cr_assert_eq(write_new(file), BASE_WHOLE_FILE_WRITTEN);
    cr_assert_str_eq(syncs, "file with nothing; directory with new; ");
    cr_assert_eq(name_count(), 1);
}

TEST_BODY(base_whole_file, a_failed_sync_of_the_draft_leaves_the_old_file_alone, set_up, tear_down)
{
    failing_sync = "file";
    assert_fails((struct base_whole_file){0}, EIO);
    assert_fails((struct base_whole_file){.draft_ending = ".new"}, EIO);
}

/* The limit lets the last part's write end after one of its bytes. */
TEST_BODY(base_whole_file, a_short_write_leaves_the_old_file_alone, set_up, tear_down)
{
    struct rlimit before;
    cr_assert_eq(getrlimit(RLIMIT_FSIZE, &before), 0);
    cr_assert_neq(signal(SIGXFSZ, SIG_IGN), SIG_ERR);
    cr_assert_eq(setrlimit(RLIMIT_FSIZE, &(struct rlimit){2, before.rlim_max}), 0);
    enum base_whole_file_result result = write_new((struct base_whole_file){0});
    int error = errno;
    cr_assert_eq(setrlimit(RLIMIT_FSIZE, &before), 0);
    cr_assert(result == BASE_WHOLE_FILE_FAILED && error == EFBIG);
    cr_assert_str_eq(text_of(path), "old");
    cr_assert_eq(name_count(), 1);
}

TEST_BODY(base_whole_file, a_failed_rename_leaves_no_draft, set_up, tear_down)
{
    cr_assert(unlink(path) == 0 && mkdir(path, 0700) == 0);
    cr_assert(write_new((struct base_whole_file){0}) == BASE_WHOLE_FILE_FAILED && errno == EISDIR);
    cr_assert_eq(name_count(), 1);
}

TEST_BODY(base_whole_file, a_failed_sync_of_the_directory_is_reported, set_up, tear_down)
{
    failing_sync = "directory";
    cr_assert(write_new((struct base_whole_file){0}) == BASE_WHOLE_FILE_UNSYNCED && errno == EIO);
    cr_assert_str_eq(text_of(path), "new");
}

/* The slashes make the path so long that a draft with a cut name would be the file itself. */
TEST_BODY(base_whole_file, a_draft_with_too_long_a_name_is_refused, set_up, tear_down)
{
    char longest[PATH_MAX];
    memset(longest, '/', sizeof(longest));
    memcpy(longest + sizeof(longest) - strlen(path) - 1, path, strlen(path) + 1);
    assert_fails((struct base_whole_file){.path = longest, .draft_ending = ".new"}, ENAMETOOLONG);
}

TEST_BODY(base_whole_file, the_umask_holds_unless_it_is_ignored, set_up, tear_down)
{
    mode_t before = umask(0077);
    struct base_whole_file file = {.mode = 0644};
    cr_assert_eq(write_new(file), BASE_WHOLE_FILE_WRITTEN);
    cr_assert_eq(facts_of(path).st_mode & ACCESSPERMS, 0600);
    file.ignores_umask = true;
    cr_assert_eq(write_new(file), BASE_WHOLE_FILE_WRITTEN);
    cr_assert_eq(facts_of(path).st_mode & ACCESSPERMS, 0644);
    umask(before);
}

/* Only root may give a file away, and in a user namespace only to the users that it has. */
TEST_BODY(base_whole_file, the_file_gets_its_owner_or_is_not_written, set_up, tear_down)
{
    const struct base_whole_file file = {
        .has_owner = true, .user = geteuid() + 1, .group = getegid() + 1};
    scratch_write(dir, "file.new", "");
    int error = chown(draft, file.user, file.group) == 0 ? 0 : errno;
    cr_assert_eq(unlink(draft), 0);
    if (error != 0) {
        assert_fails(file, error);
        return;
    }
    cr_assert_eq(write_new(file), BASE_WHOLE_FILE_WRITTEN);
    cr_assert(facts_of(path).st_uid == file.user && facts_of(path).st_gid == file.group);
}

/* The old draft is a link to the file, so a write into it would show at the first sync. */
TEST_BODY(base_whole_file, the_draft_of_a_crash_is_replaced_and_not_reused, set_up, tear_down)
{
    cr_assert_eq(symlink("file", draft), 0);
    cr_assert_eq(write_new((struct base_whole_file){.draft_ending = ".new"}),
                 BASE_WHOLE_FILE_WRITTEN);
    cr_assert_str_eq(syncs, "file with old; directory with new; ");
    cr_assert_eq(name_count(), 1);
}

TEST_BODY(base_whole_file, a_callers_draft_stays_unless_it_is_published, set_up, tear_down)
{
    struct base_whole_file file = {.path = path, .must_be_new = true};
    scratch_write(dir, "file.new", "new");
    cr_assert_eq(base_whole_file_publish(&file, draft), BASE_WHOLE_FILE_FAILED);
    file.must_be_new = false;
    cr_assert_eq(base_whole_file_publish(&file, draft), BASE_WHOLE_FILE_WRITTEN);
    cr_assert_str_eq(syncs, "directory with new; ");
    cr_assert_eq(name_count(), 1);
}

TEST_BODY(base_whole_file, a_read_stops_at_the_end_of_the_file_or_of_the_buffer, set_up, tear_down)
{
    for (size_t capacity = 0, size; capacity <= 5; capacity++) {
        char text[6] = "";
        cr_assert(base_whole_file_read(path, text, capacity, &size));
        cr_assert(size == (capacity < 3 ? capacity : 3) && strlen(text) == size);
        cr_assert_eq(memcmp(text, "old", size), 0);
    }
}

TEST_BODY(base_whole_file, a_failed_read_leaves_its_reason, set_up, tear_down)
{
    char text[8];
    size_t size;
    bool is_missing = !base_whole_file_read(draft, text, sizeof(text), &size) && errno == ENOENT;
    bool is_directory = !base_whole_file_read(dir, text, sizeof(text), &size) && errno == EISDIR;
    cr_assert(is_missing && is_directory);
}
