#include "admin/client/mark.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "admin/cli/text.h"
#include "lib/base/slice.h"
#include "lib/wire/superseded.h"
#include "ring/cluster/settings.h"

#define BACKUP   "backup "
#define POINT    ", point "
#define FILES    "RDB data "
#define SNAPSHOT FILES "of "

void admin_mark_encode(struct admin_mark mark, char ret_source[CLUSTER_SOURCE_SIZE])
{
    if (mark.kind == ADMIN_MARK_SNAPSHOT)
        admin_store(ret_source, CLUSTER_SOURCE_SIZE, SNAPSHOT "%.100s", mark.name);
    else if (mark.kind == ADMIN_MARK_FILES)
        admin_store(ret_source, CLUSTER_SOURCE_SIZE, FILES "%016" PRIx64 " (%zu file%s)",
                    mark.checksum, mark.file_count, mark.file_count == 1 ? "" : "s");
    else
        admin_store(ret_source, CLUSTER_SOURCE_SIZE,
                    BACKUP "%016" PRIx64 " of cluster %.32s (taken %.24s%.24s)", mark.checksum,
                    mark.name, mark.taken,
                    mark.point == 0 ? "" : admin_text(POINT "%" PRIu64, mark.point).text);
}

struct admin_mark admin_mark_decode(const char *source)
{
    if (base_starts_with(source, "redis://") || base_starts_with(source, "rediss://"))
        return (struct admin_mark){ADMIN_MARK_FOLLOWER, .command = "import",
                                   .input = "address and spool"};
    if (base_starts_with(source, SNAPSHOT))
        return (struct admin_mark){ADMIN_MARK_SNAPSHOT, .command = "import", .input = "address"};
    if (base_starts_with(source, FILES))
        return (struct admin_mark){ADMIN_MARK_FILES, .command = "import", .input = "files"};
    struct admin_mark mark = {ADMIN_MARK_BACKUP, .command = "restore", .input = "backup"};
    const char *point = strstr(source, POINT);
    if (strcmp(source, CLUSTER_STANDBY_SOURCE) == 0) {
        mark.kind = ADMIN_MARK_STANDBY;
    } else if (strcmp(source, WIRE_SUPERSEDED_SOURCE) == 0) {
        mark.kind = ADMIN_MARK_SUPERSEDED;
    } else if (point != NULL && base_starts_with(source, BACKUP)) {
        mark.point = strtoull(point + strlen(POINT), NULL, 10);
        mark.checksum = strtoull(source + strlen(BACKUP), NULL, 16);
    }
    return mark;
}
