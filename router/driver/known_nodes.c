#include "router/driver/known_nodes.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#include "lib/base/assert.h"
#include "lib/base/hex.h"
#include "lib/base/log.h"
#include "lib/base/slice.h"
#include "lib/base/whole_file.h"
#include "lib/net/address.h"

enum { RETRY_MS = 60000, ID_SIZE = 2 * WIRE_ID_SIZE + 1 };

void router_known_nodes_init(struct router_known_nodes *known,
                             const struct router_driver_config *config)
{
    char id[ID_SIZE], file[ID_SIZE + sizeof(known->addresses)];
    struct base_bytes rest = base_bytes_of(file, 0);
    *known = (struct router_known_nodes){
        .config = config, .text = base_builder_empty(base_allocator_system()), .work.data = known};
    known->seeds = calloc(config->seeds.count + ROUTER_KNOWN_NODES_MAX, sizeof(*known->seeds));
    TORC_ASSERT(known->seeds != NULL);
    for (; known->seed_count < config->seeds.count; known->seed_count++)
        known->seeds[known->seed_count] = config->seeds.items[known->seed_count];
    base_hex_write(config->cluster, WIRE_ID_SIZE, id);
    if (!base_whole_file_read(config->known_nodes_file, file, sizeof(file), &rest.size) ||
        !base_slice_is(base_slice_split(&rest, '\n'), id))
        return;
    for (size_t i = 0; i < ROUTER_KNOWN_NODES_MAX && rest.size > 0; i++) {
        const struct base_bytes line = base_slice_split(&rest, '\n');
        (void)snprintf(known->addresses[i], ROUTER_ADDRESS_SIZE_MAX, "%.*s", (int)line.size,
                       (const char *)line.data);
        if (net_address_is_peer(known->addresses[i]))
            known->seeds[known->seed_count++] = known->addresses[i];
    }
}

void router_known_nodes_fini(struct router_known_nodes *known)
{
    free((void *)known->seeds);
    base_builder_fini(&known->text);
}

static void write_file(uv_work_t *work)
{
    struct router_known_nodes *known = work->data;
    const struct base_whole_file file = {.path = known->config->known_nodes_file, .mode = 0600};
    const struct base_bytes text = base_builder_bytes(&known->text);
    known->error = base_whole_file_write(&file, &text, 1) == BASE_WHOLE_FILE_WRITTEN ? 0 : errno;
}

static void on_written(uv_work_t *work, int)
{
    struct router_known_nodes *known = work->data;
    known->is_writing = false;
    if (known->error == 0)
        return;
    known->retry_ms = uv_now(work->loop) + RETRY_MS;
    base_log(BASE_LOG_WARN, "known_nodes_unsaved",
             "id=%s why=\"%s\" remedy=\"let the router write to the directory of known_nodes_file, "
             "or keep its seeds current\"",
             known->config->id, strerror(known->error));
}

void router_known_nodes_follow(struct router_known_nodes *known, uv_loop_t *loop,
                               const struct router_courier *courier)
{
    const struct router_map *map = router_courier_map(courier);
    if (map == NULL || known->config->known_nodes_file[0] == '\0' || known->is_writing ||
        uv_now(loop) < known->retry_ms)
        return;
    struct base_builder text = base_builder_empty(base_allocator_system());
    base_hex_write(known->config->cluster, WIRE_ID_SIZE, (char *)base_builder_grow(&text, ID_SIZE));
    text.data[ID_SIZE - 1] = '\n';
    /* The nodes of a machine are neighbours in the map, so the steps reach several machines. */
    for (size_t i = 0; i < map->node_count;
         i += 1 + (map->node_count - 1) / ROUTER_KNOWN_NODES_MAX) {
        uint32_t peer;
        base_builder_format(&text, "%s\n",
                            router_courier_find_peer(courier, &map->nodes[i], &peer)
                                ? router_courier_peer_address(courier, peer)
                                : map->nodes[i].address);
    }
    known->is_writing = known->error != 0 || !base_bytes_equal(base_builder_bytes(&text),
                                                               base_builder_bytes(&known->text));
    base_builder_fini(&known->text);
    known->text = text;
    if (known->is_writing)
        (void)uv_queue_work(loop, &known->work, write_file,
                            on_written); /* It fails only without a function. */
}
