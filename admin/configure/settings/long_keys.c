#include "admin/configure/settings/long_keys.h"

#include "admin/cli/json.h"
#include "admin/cli/report.h"
#include "admin/cli/wait.h"
#include "admin/client/read.h"
#include "lib/base/key.h"

enum { PAGE_KEYS = 1000, PATIENCE_MS = 10000, PAUSE_MS = 100, NAME_SHOWN = 60 };

/* Lists keys of the shard from a token on. Returns NULL, or what is wrong. */
static const char *page_ask(struct admin_view *view, struct admin_caller *caller, uint32_t shard,
                            uint64_t from, struct wire_result *ret_page)
{
    for (struct admin_wait wait = admin_wait_for(PATIENCE_MS, PAUSE_MS);;
         admin_view_refresh(view)) {
        const char *address = admin_status_shard(&view->status, shard).leader_address;
        const char *problem = admin_read_keys(caller, address, shard, from, PAGE_KEYS, ret_page);
        if (problem == NULL || !admin_wait_next(&wait))
            return problem;
    }
}

static int key_refuse(struct base_key key)
{
    json_t *name = admin_json_escaped(key.name);
    int code = admin_fail("key_size_max cannot fall below the name of a stored key. The key that "
                          "begins with \"%.*s\" in database %u has a name of %s bytes. Delete or "
                          "rename all longer keys first",
                          NAME_SHOWN, json_string_value(name), key.database,
                          admin_count(key.name.size).text);
    json_decref(name);
    return code;
}

static int shard_check(struct admin_view *view, struct admin_caller *caller, uint32_t shard,
                       uint32_t size_max)
{
    struct wire_result page = {.number = 0};
    do {
        struct base_bytes listed;
        uint64_t token;
        const char *problem = page_ask(view, caller, shard, page.number, &page);
        if (problem != NULL)
            return admin_fail("shard %u does not list its keys: %s", shard, problem);
        for (size_t at = 0; wire_key_next(page.bytes, &at, &token, &listed) == TORC_OK;) {
            if (base_key_read(listed).name.size > size_max)
                return key_refuse(base_key_read(listed));
        }
    } while (page.number != 0);
    return 0;
}

/* Each move of a vnode makes this number rise. 0: a vnode is moving. */
static uint64_t ring_age(const struct cluster_map *map)
{
    uint64_t age = 1;
    for (uint32_t vnode = 0; vnode < UINT32_C(1) << map->vnode_bits; vnode++) {
        if (map->orders[vnode] > map->epochs[vnode])
            return 0;
        age += map->epochs[vnode];
    }
    return age;
}

int admin_long_keys_refuse(struct admin_view *view, uint32_t size_max)
{
    struct admin_caller *caller = admin_caller_new(&view->map.cluster);
    uint64_t age = ring_age(&view->map);
    int code = 0;
    for (uint32_t shard = 1; shard < view->map.next_group && age != 0 && code == 0; shard++) {
        if (cluster_map_find_group(&view->map, shard) != NULL)
            code = shard_check(view, caller, shard, size_max);
    }
    admin_caller_free(caller);
    admin_view_refresh(view);
    /* A key may have moved to a shard that had been read already. */
    if (code == 0 && (age == 0 || age != ring_age(&view->map)))
        return admin_fail("key_size_max cannot be lowered while vnodes move. Try again when "
                          "`torc-admin status` shows no moves");
    return code;
}
