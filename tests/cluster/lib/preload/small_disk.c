/*
 * A library for LD_PRELOAD that makes disks as full as a test wants. The file DIR.free beside a
 * node's data directory DIR has the number of free bytes, and the disk then has 10 GiB. Without
 * that file, the program sees the real disk.
 */
#ifndef _GNU_SOURCE
#define _GNU_SOURCE
#endif
#include <dlfcn.h>
#include <stdio.h>
#include <string.h>
#include <sys/statvfs.h>

enum { BLOCK_SIZE = 4096, BLOCKS = 10 * 1024 * (1024 / 4) };

/* Reads the free bytes from PATH.free. Returns 0 if there is no such file. */
static int free_read(const char *path, size_t path_size, unsigned long long *ret_free)
{
    char name[4096];
    snprintf(name, sizeof(name), "%.*s.free", (int)path_size, path);
    FILE *in = fopen(name, "re");
    if (in == NULL)
        return 0;
    int count = fscanf(in, "%llu", ret_free);
    fclose(in);
    return count == 1;
}

int statvfs(const char *path, struct statvfs *ret_disk)
{
    unsigned long long free_bytes;
    int (*real)(const char *, struct statvfs *) =
        (int (*)(const char *, struct statvfs *))dlsym(RTLD_NEXT, "statvfs");
    const char *last = strrchr(path, '/');
    int status = real(path, ret_disk);
    if (status != 0 || (!free_read(path, strlen(path), &free_bytes) &&
                        (last == NULL || !free_read(path, (size_t)(last - path), &free_bytes))))
        return status;
    ret_disk->f_frsize = BLOCK_SIZE;
    ret_disk->f_blocks = BLOCKS;
    ret_disk->f_bavail = ret_disk->f_bfree = free_bytes / BLOCK_SIZE;
    return 0;
}
