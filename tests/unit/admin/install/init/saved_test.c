#include "admin/client/first_map.h"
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
static char dir[SCRATCH_PATH_SIZE];
static struct admin_error error;

static bool save(const char *profile)
{
    struct base_builder first = base_builder_empty(base_allocator_system());
    struct cluster_map *map;
    cr_assert_null(admin_map_make(&spec, &map));
    admin_first_map_encode(map, 77, &first);
    admin_map_free(map);
    bool is_saved = admin_saved_write(profile, base_builder_bytes(&first), &error);
    base_builder_fini(&first);
    return is_saved;
}

/* A pod may have come to another host since. */
Test(saved, the_map_reads_back_and_labels_make_no_difference)
{
    cr_assert(admin_saved_read(scratch_make(dir), &spec.cluster, &saved) == 0 &&
              saved.first.size == 0);
    cr_assert(!admin_saved_exists(dir) && save(dir) && admin_saved_exists(dir));
    cr_assert_eq(admin_saved_read(dir, &spec.cluster, &saved), 0);
    Torc__Wire__Init *init = torc__wire__init__unpack(NULL, saved.first.size, saved.first.data);
    cr_assert(init->made_ms == 77 && saved.spec.shard_count == 2);
    torc__wire__init__free_unpacked(init, NULL);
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
    cr_assert_not_null(strstr(error.text, "No node has changed"), "%s", error.text);
}
