/*
 * Loads files of a dev cluster's directory with any content, since people may have edited them. The
 * first input byte chooses the file: cluster.json, run.json or load.digest. Ids from an accepted
 * cluster.json must be valid.
 */
#include <fcntl.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "lib/base/assert.h"
#include "admin/devcluster/data/digest.h"
#include "admin/devcluster/run_file.h"
#include "tests/lib/scratch.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* The loaders print the errors of a file. The test drops this output, because it loads thousands of
 * bad files. */
static int standard_error = -1;

static void errors_hide(void)
{
    int null = open("/dev/null", O_WRONLY | O_CLOEXEC);
    standard_error = dup(STDERR_FILENO);
    dup2(null, STDERR_FILENO);
    close(null);
}

static void errors_show(void)
{
    dup2(standard_error, STDERR_FILENO);
    close(standard_error);
}

static void write_file(const char *path, const uint8_t *data, size_t size)
{
    int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    TORC_ASSERT(fd >= 0 && write(fd, data, size) == (ssize_t)size);
    close(fd);
}

static bool is_id(const char *text)
{
    return strspn(text, "0123456789abcdef") == 32 && text[32] == '\0';
}

static void load_cluster(const char *dir)
{
    struct admin_dev dev;
    errors_hide();
    enum admin_dev_found found = admin_dev_load(dir, &dev);
    errors_show();
    if (found != ADMIN_DEV_FOUND)
        return;
    TORC_ASSERT(is_id(dev.cluster));
    for (uint32_t i = 0; i < dev.node_count && dev.phase != ADMIN_DEV_FORMATTING; i++)
        TORC_ASSERT(is_id(dev.storage[i]));
}

static void load_run(const char *dir)
{
    struct admin_dev dev = {.node_count = 3};
    struct admin_run run;
    snprintf(dev.dir, sizeof(dev.dir), "%s", dir);
    admin_run_load(&dev, &run);
}

static void load_digest(const char *path)
{
    struct admin_digest digest;
    errors_hide();
    int code = admin_digest_read(path, &digest);
    errors_show();
    TORC_ASSERT(code != 0 || digest.state == ADMIN_DIGEST_NONE || digest.count > 0);
    admin_digest_free(&digest);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const char *const names[] = {"cluster.json", "run.json", "load.digest"};
    char dir[SCRATCH_PATH_SIZE], path[SCRATCH_PATH_SIZE + 16];
    if (size == 0)
        return 0;
    unsigned file = data[0] % 3;
    scratch_make(dir);
    snprintf(path, sizeof(path), "%s/%s", dir, names[file]);
    write_file(path, data + 1, size - 1);
    if (file == 0)
        load_cluster(dir);
    else if (file == 1)
        load_run(dir);
    else
        load_digest(path);
    unlink(path);
    rmdir(dir);
    return 0;
}
