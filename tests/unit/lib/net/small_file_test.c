#include <criterion/criterion.h>
#include <glob.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/net/small_file.h"

/* A file gets its mode whatever the umask, leaves no temporary file, and is not read in part. */
Test(net_small_file, a_file_is_whole)
{
    static struct net_small_file file;
    static const uint8_t large[sizeof(file.bytes) + 1];
    char path[PATH_MAX], pattern[PATH_MAX + 2], error[NET_KEY_ERROR_SIZE];
    glob_t found;
    snprintf(path, sizeof(path), "%s/small%d", getenv("TEST_TMPDIR"), (int)getpid());
    umask(ACCESSPERMS);
    cr_assert_eq(net_small_file_make(path, base_bytes_text("abc"), S_IRUSR, error), TORC_OK);
    cr_assert_eq(net_small_file_read(path, error, &file), TORC_OK);
    cr_assert(file.size == 3 && file.mode == S_IRUSR);
    cr_assert_eq(net_small_file_make(path, base_bytes_text("d"), S_IRUSR, error), TORC_EXISTS);
    cr_assert_eq(net_small_file_replace(path, base_bytes_text("d"), S_IRWXU, NULL, error), TORC_OK);
    cr_assert_eq(net_small_file_read(path, error, &file), TORC_OK);
    cr_assert(file.size == 1 && file.mode == S_IRWXU);
    snprintf(pattern, sizeof(pattern), "%s.*", path);
    cr_assert_eq(glob(pattern, 0, NULL, &found), GLOB_NOMATCH);
    unlink(path);
    cr_assert_eq(net_small_file_make(path, base_bytes_of(large, sizeof(large)), S_IRUSR, error),
                 TORC_OK);
    cr_assert_eq(net_small_file_read(path, error, &file), TORC_INVALID);
}
