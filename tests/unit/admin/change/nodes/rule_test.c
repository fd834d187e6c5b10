#include "admin/change/nodes/rule.h"

#include <criterion/criterion.h>
#include <criterion/redirect.h>
#include <string.h>

#include "admin/change/nodes/guard.h"
#include "lib/base/version.h"
#include "tests/lib/simple_map.h"

static struct cluster_map map;
static char said[1024];

/* Each letter is the zone of a node. '-': the node has none. Every group has a replica on every node. */
static FILE *begin(const char *zones)
{
    simple_map_init(&map, (uint32_t)strlen(zones), 1, 1);
    map.feature_level = TORC_LEVEL_MAX;
    for (uint32_t i = 0; i < map.node_count; i++)
        map.nodes[i].zone[0] = (char)(zones[i] == '-' ? '\0' : zones[i]);
    return fmemopen(said, sizeof(said), "w");
}

static void end(FILE *out, const char *wanted)
{
    fclose(out);
    cluster_map_fini(&map);
    cr_assert(wanted == NULL ? said[0] == '\0' : strstr(said, wanted) != NULL, "%s", said);
}

static void warn_of_successor(struct cluster_map_node node)
{
    struct cluster_map later;
    admin_guard_map_without(&map, 3 /* leaver */, &later);
    cluster_map_add_node(&later, &node);
    admin_rule_warn(&map, &later);
    cluster_map_fini(&later);
}

Test(admin_rule, a_successor_in_the_same_zone_needs_no_warning)
{
    cr_redirect_stderr();
    FILE *out = begin("xyz");
    warn_of_successor((struct cluster_map_node){.id = 4, .zone = "z"});
    admin_rule_advise(out, &map);
    end(out, NULL);
    fflush(stderr);
    cr_assert_stderr_eq_str("");
}

Test(admin_rule, the_loss_of_a_zone_is_announced)
{
    char warned[256] = "";
    cr_redirect_stderr();
    FILE *out = begin("xyz");
    warn_of_successor((struct cluster_map_node){.id = 4, .zone = "y"});
    fclose(out);
    cluster_map_fini(&map);
    fflush(stderr);
    cr_assert_gt(fread(warned, 1, sizeof(warned) - 1, cr_get_redirected_stderr()), 0);
    cr_assert_not_null(strstr(warned, "2 of its 3 replicas in one zone, instead of 1"), "%s",
                       warned);
}

Test(admin_rule, a_node_without_a_zone_is_named_with_its_remedy)
{
    FILE *out = begin("xy-");
    admin_rule_advise(out, &map);
    end(out, "node zone 3 NAME");
}
