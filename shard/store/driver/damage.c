#include "shard/store/driver/damage.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "lib/base/whole_file.h"

enum { FILE_MODE = 0600 };

static bool path_join(char path[PATH_MAX], const char *directory)
{
    int size = snprintf(path, PATH_MAX, "%s/%s", directory, STORE_DAMAGE_FILE);
    errno = ENAMETOOLONG;
    return size > 0 && size < PATH_MAX;
}

bool store_damage_note(const char *directory, const char *text)
{
    char path[PATH_MAX], line[STORE_DAMAGE_TEXT_SIZE], time_text[32];
    struct tm utc;
    struct timespec now;
    if (!path_join(path, directory))
        return false;
    int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, FILE_MODE);
    if (fd < 0)
        return errno == EEXIST;
    clock_gettime(CLOCK_REALTIME, &now);
    gmtime_r(&now.tv_sec, &utc);
    strftime(time_text, sizeof(time_text), "%Y-%m-%dT%H:%M:%SZ", &utc);
    snprintf(line, sizeof(line), "%s %s", time_text, text);
    size_t size = strlen(line);
    line[size] = '\n';
    /* If the disk has no space for the text, an empty file is enough. */
    bool written = write(fd, line, size + 1) == (ssize_t)size + 1 && fsync(fd) == 0;
    int error = errno;
    close(fd);
    if (!base_directory_sync(directory))
        return false;
    errno = error;
    return written || access(path, F_OK) == 0;
}

bool store_damage_read(const char *directory, char ret_text[STORE_DAMAGE_TEXT_SIZE])
{
    char path[PATH_MAX];
    if (!path_join(path, directory))
        return false;
    size_t size = 0;
    if (!base_whole_file_read(path, ret_text, STORE_DAMAGE_TEXT_SIZE - 1, &size) && errno == ENOENT)
        return false;
    ret_text[size] = '\0';
    ret_text[strcspn(ret_text, "\n")] = '\0';
    if (ret_text[0] == '\0')
        snprintf(ret_text, STORE_DAMAGE_TEXT_SIZE, "it does not read back");
    return true;
}
