#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include "shard/store/state/kv.h"
#include "tests/unit/shard/store/driver/rocks_rig.h"

/* RocksDB saves the options with which it runs. The defaults of these differ between its versions. */
Test(store_rocks_options, are_the_same_with_every_version, .init = rig_set_up,
     .fini = rig_tear_down)
{
    static const char *const lines[] = {
        " level_compaction_dynamic_level_bytes=false\n",
        " format_version=5\n",
        " optimize_filters_for_memory=false\n",
        " compaction_readahead_size=262144\n",
        " compression_per_level=kNoCompression:kNoCompression:kLZ4Compression:",
    };
    static char text[1 << 16];
    store_kv_close(rig_open(NULL));
    glob_t files = rig_files("OPTIONS-*");
    FILE *file = fopen(files.gl_pathv[0], "r");
    cr_assert_not_null(file);
    cr_assert_gt(fread(text, 1, sizeof(text) - 1, file), 0);
    fclose(file);
    globfree(&files);
    for (size_t i = 0; i < sizeof(lines) / sizeof(lines[0]); i++)
        cr_expect_not_null(strstr(text, lines[i]), "%s", lines[i]);
    cr_expect_null(strstr(text, "fail_if_options_file_error=true"));
}
