/*
 * Reads an RDB file with any content, with so little memory that small collections take the way of huge ones.
 * The memory stays under a cap. The keys of a file that is accepted can be exported, and reading and exporting
 * that output gives the same bytes again.
 */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "lib/base/assert.h"
#include "router/rdb/window.h"
#include "tests/lib/counting.h"
#include "tests/lib/scratch.h"
#include "tests/unit/admin/data/redis/rewrite.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* A string may have a little more than 1 MiB, and a few copies of it are held. */
enum { MEMORY_MAX = 8 << 20 };

static char dir[SCRATCH_PATH_SIZE];

static void remove_dir(void)
{
    scratch_remove(dir);
}

/* Drops the reader's complaints about thousands of bad files. */
static ssize_t print_assertions(void *cookie, const char *line, size_t size)
{
    (void)cookie;
    bool is_assertion = memmem(line, size, "assertion", strlen("assertion")) != NULL;
    return is_assertion ? write(STDERR_FILENO, line, size) : (ssize_t)size;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (dir[0] == '\0') {
        scratch_make(dir);
        atexit(remove_dir);
        stderr = fopencookie(NULL, "w", (cookie_io_functions_t){.write = print_assertions});
        TORC_ASSERT(stderr != NULL);
        setlinebuf(stderr);
    }
    struct counting counting;
    const struct admin_workspace space = {counting_init(&counting), dir, REWRITE_MEMORY_SMALL};
    struct base_builder file = base_builder_empty(base_allocator_system());
    struct base_builder first = file, second = file;
    base_builder_append(&file, base_bytes_of(data, size));
    if (size >= RDB_CHECKSUM_SIZE && size % 8 != 0) /* Most inputs get past the checksum. */
        memset(file.data + size - RDB_CHECKSUM_SIZE, 0, RDB_CHECKSUM_SIZE);
    enum torc_status status = rewrite(&space, base_builder_bytes(&file), &first);
    TORC_ASSERT(status == TORC_OK || status == TORC_MALFORMED);
    TORC_ASSERT(counting.bytes_peak <= MEMORY_MAX);
    if (status == TORC_OK) {
        status = rewrite(&space, base_builder_bytes(&first), &second);
        TORC_ASSERT(status == TORC_OK);
        TORC_ASSERT(base_bytes_equal(base_builder_bytes(&first), base_builder_bytes(&second)));
    }
    base_builder_fini(&file);
    base_builder_fini(&first);
    base_builder_fini(&second);
    counting_fini(&counting);
    return 0;
}
