#include "admin/install/setup/data.h"

#include "shard/store/driver/directory.h"
#include "tests/unit/admin/install/setup/fixture.h"

static struct admin_setup_process node;
static bool is_empty;

static int look(void)
{
    admin_setup_process_of(&machine, &wishes, ADMIN_SETUP_NODE, 1, &node);
    return admin_setup_data_look(&node, &invite.cluster, &is_empty);
}

Test(admin_setup_data, only_an_empty_directory_or_this_clusters_is_taken)
{
    const struct store_directory_format_options options = {
        .feature_level = 1, .block_size = 512, .segment_size = 20 << 20};
    struct store_superblock superblock;
    char text[STORE_DIRECTORY_TEXT_SIZE];
    fixture_begin("");
    cr_assert(look() == 0 && is_empty);
    cr_assert(mkdir("node-1", S_IRWXU) == 0 && mkdir("node-1/lost+found", S_IRWXU) == 0);
    cr_assert(look() == 0 && is_empty);
    scratch_write(dir, "node-1/letter", "");
    cr_assert(look() == 2 && unlink("node-1/letter") == 0);
    cr_assert_eq(store_directory_format("node-1", &options, &superblock, text, sizeof(text)),
                 TORC_OK);
    cr_assert(look() == 0 && !is_empty);
    invite.cluster.cluster[0] = 1;
    cr_assert_eq(look(), 2);
}
