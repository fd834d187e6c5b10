#include "admin/install/init/saved.h"

#include <criterion/criterion.h>
#include <string.h>

#include "lib/base/version.h"
#include "tests/lib/scratch.h"

static struct admin_map_spec spec = {
    .cluster = {{1}},
    .nodes = {{.id = 3, .storage = {{3}}, .address = "tcp://a:1", .host = "a"}},
    .node_count = 1,
    .shard_count = 2,
    .replica_count = 1,
    .vnode_count = 16,
    .feature_level = TORC_LEVEL_MAX};
static struct admin_saved saved;
static char dir[SCRATCH_PATH_SIZE], text[1024];

static bool save(const char *profile)
{
    Torc__Wire__Init init = TORC__WIRE__INIT__INIT;
    init.made_ms = 77;
    struct cluster_map *map;
    cr_assert_null(admin_map_make(&spec, &map));
    init.map = admin_map_message(map);
    admin_map_free(map);
    bool is_saved = admin_saved_write(profile, &init, text, sizeof(text));
    torc__wire__map__free_unpacked(init.map, NULL);
    return is_saved;
}

/* A pod may have come to another host since. */
Test(saved, the_map_reads_back_and_labels_make_no_difference)
{
    cr_assert(admin_saved_read(scratch_make(dir), &spec.cluster, &saved) == 0 &&
              saved.init == NULL);
    cr_assert(!admin_saved_exists(dir) && save(dir) && admin_saved_exists(dir));
    cr_assert_eq(admin_saved_read(dir, &spec.cluster, &saved), 0);
    cr_assert(saved.init->made_ms == 77 && saved.spec.shard_count == 2);
    cr_assert_str_eq(saved.spec.nodes[0].host, "a");
    spec.nodes[0].host[0] = 'b';
    cr_assert(admin_saved_compare(&saved, &spec).text[0] == '\0');
    spec.nodes[0].storage.bytes[0]++;
    cr_assert(admin_saved_compare(&saved, &spec).text[0] != '\0');
    admin_saved_free(&saved);
    cr_assert(admin_saved_remove(dir) == 0 && !admin_saved_exists(dir));
    scratch_remove(dir);
}

Test(saved, a_foreign_or_damaged_file_is_not_taken_for_none)
{
    cr_assert(save(scratch_make(dir)));
    cr_assert_eq(admin_saved_read(dir, &(struct wire_id){{2}}, &saved), 2);
    scratch_write(dir, ADMIN_SAVED_FILE, "");
    cr_assert_eq(admin_saved_read(dir, &spec.cluster, &saved), 2);
    cr_assert(admin_saved_exists(dir));
    scratch_remove(dir);
    cr_assert_not(save(dir));
    cr_assert_not_null(strstr(text, "No node has changed"), "%s", text);
}
