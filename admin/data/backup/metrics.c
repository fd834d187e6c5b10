#include "admin/data/backup/metrics.h"

#include <inttypes.h>
#include <unistd.h>

#include "admin/cli/report.h"
#include "lib/base/alloc.h"
#include "lib/base/builder.h"
#include "lib/net/small_file.h"

#define METRIC "torc_backup_timestamp_seconds"

bool admin_backup_metrics_write(const char *path, const char *dir, int64_t taken_s)
{
    struct base_builder text = base_builder_empty(base_allocator_system());
    base_builder_text(&text, "# HELP " METRIC " Unix time of the last verified backup. 0: none.\n"
                             "# TYPE " METRIC " gauge\n" METRIC "{directory=\"");
    /* A path may have any bytes, and node_exporter drops a whole file that is not UTF-8. */
    for (const unsigned char *at = (const unsigned char *)dir; *at != '\0'; at++) {
        bool is_plain = *at >= ' ' && *at <= '~' && *at != '"' && *at != '\\';
        base_builder_format(&text, is_plain ? "%c" : "%%%02X", *at);
    }
    base_builder_format(&text, "\"} %" PRId64 "\n", taken_s);
    enum torc_status status =
        net_small_file_replace(path, base_builder_bytes(&text), 0644, NULL /* owner */, admin_why);
    if (status != TORC_OK)
        admin_fail("--metrics-file: %s", admin_why);
    base_builder_fini(&text);
    return status == TORC_OK;
}

bool admin_backup_metrics_begin(const char *path, const char *dir)
{
    return access(path, F_OK) == 0 || admin_backup_metrics_write(path, dir, 0);
}
