#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include "shard/store/state/kv.h"
#include "tests/unit/shard/store/driver/rocks_rig.h"

/* RocksDB saves the options with which it runs. The text is valid until the next call. */
static const char *saved_options(void)
{
    static char text[1 << 16];
    glob_t files = rig_files("OPTIONS-*");
    FILE *file = fopen(files.gl_pathv[files.gl_pathc - 1], "r");
    cr_assert_not_null(file);
    text[fread(text, 1, sizeof(text) - 1, file)] = '\0';
    fclose(file);
    globfree(&files);
    return text;
}

/* The defaults of these options differ between the versions of RocksDB. */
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
    store_kv_close(rig_open(NULL));
    const char *text = saved_options();
    for (size_t i = 0; i < sizeof(lines) / sizeof(lines[0]); i++)
        cr_expect_not_null(strstr(text, lines[i]), "%s", lines[i]);
    cr_expect_null(strstr(text, "fail_if_options_file_error=true"));
}

/* A store may be opened with another block size, and still reads its older files. */
Test(store_rocks_options, the_block_size_may_change, .init = rig_set_up, .fini = rig_tear_down)
{
    enum { ROWS = 200, VALUE_SIZE = 1000 };
    struct store_kv *kv = rig_open(NULL);
    rig_write(kv, (struct rig_rows){.end = ROWS, .step = 2, .size = VALUE_SIZE});
    rig_flush(kv);
    store_kv_close(kv);
    cr_expect_not_null(strstr(saved_options(), " block_size=16384\n"));

    struct store_rocks_config config = store_rocks_config_default(rig_path);
    config.block_size = 4096;
    kv = rig_open(&config);
    rig_write(kv, (struct rig_rows){.first = 1, .end = ROWS, .step = 2, .size = VALUE_SIZE});
    rig_flush(kv);
    for (unsigned row = 0; row < ROWS; row++) {
        struct store_value value;
        cr_assert_eq(store_kv_get(kv, NULL, rig_key(row), &value), TORC_OK);
        cr_assert(base_bytes_equal(value.bytes, rig_value(row, VALUE_SIZE)));
        store_value_release(&value);
    }
    store_kv_close(kv);
    cr_expect_not_null(strstr(saved_options(), " block_size=4096\n"));
}
