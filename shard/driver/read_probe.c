#include "shard/driver/read_probe.h"

#include <dirent.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/base/hash.h"

enum { PROBE_SIZE = 4096 };

static uint64_t draw(const struct shard_read_probe *probe, uint64_t salt)
{
    return base_hash_seeded(base_bytes_of(&salt, sizeof(salt)), probe->ended_count);
}

/* Opens a random table file. Returns -1 if there is none. */
static int open_table(const struct shard_read_probe *probe)
{
    DIR *directory = opendir(probe->directory);
    if (directory == NULL)
        return -1;
    char name[NAME_MAX + 1] = "";
    uint64_t count = 0;
    for (const struct dirent *entry; (entry = readdir(directory)) != NULL;) {
        const char *suffix = strrchr(entry->d_name, '.');
        if (suffix == NULL || strcmp(suffix, ".sst") != 0)
            continue;
        count++;
        if (draw(probe, count) % count == 0)
            snprintf(name, sizeof(name), "%s", entry->d_name);
    }
    int fd = openat(dirfd(directory), name, O_RDONLY | O_CLOEXEC);
    closedir(directory);
    return fd;
}

/* Errors do not matter here: a compaction may delete the file at any time, and the scrubber finds damage. */
static void run(struct store_read_job *job)
{
    struct shard_read_probe *probe = (struct shard_read_probe *)job;
    alignas(PROBE_SIZE) char block[PROBE_SIZE];
    struct stat file;
    probe->has_read = false;
    int fd = open_table(probe);
    if (fd < 0)
        return;
    /* The page cache would hide the disk. Some file systems refuse to bypass the cache. */
    (void)fcntl(fd, F_SETFL, O_DIRECT);
    if (fstat(fd, &file) == 0 && file.st_size > 0) {
        uint64_t offset = draw(probe, 0) % (uint64_t)file.st_size / PROBE_SIZE * PROBE_SIZE;
        probe->has_read = pread(fd, block, sizeof(block), (off_t)offset) > 0;
    }
    close(fd);
}

static void done(struct store_read_job *job)
{
    struct shard_read_probe *probe = (struct shard_read_probe *)job;
    probe->is_running = false;
    probe->ended_count++;
}

void shard_read_probe_start(struct shard_read_probe *probe, struct store_readers *readers,
                            const char *directory)
{
    if (probe->is_running)
        return;
    probe->job = (struct store_read_job){.run = run, .done = done};
    probe->directory = directory;
    probe->is_running = true;
    store_readers_submit(readers, STORE_READ_GET, &probe->job);
}
