#include "admin/install/setup/data.h"

#include "lib/base/version.h"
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

Test(admin_setup_data, a_node_below_the_served_level_is_refused_unless_it_is_new)
{
    static const struct {
        const char *dir;
        uint32_t node, level;
        int code;
    } cases[] = {{"new", 0, TORC_LEVEL_MIN, 0},
                 {"old", 1, TORC_LEVEL_SERVED - 1, 2},
                 {"served", 1, TORC_LEVEL_SERVED, 0}};
    struct store_superblock superblock;
    char text[STORE_DIRECTORY_TEXT_SIZE];
    fixture_begin("");
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        const struct store_directory_format_options options = {.node = cases[i].node,
                                                               .feature_level = cases[i].level,
                                                               .block_size = 512,
                                                               .segment_size = 20 << 20};
        cr_assert_eq(
            store_directory_format(cases[i].dir, &options, &superblock, text, sizeof(text)),
            TORC_OK);
        cr_assert_eq(admin_setup_data_check_level(cases[i].dir), cases[i].code);
    }
}
