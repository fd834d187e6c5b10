#include "admin/services/record/users.h"

#include "lib/access/codec.h"

enum { ASK_INTERVAL_US = 200000, ASKS_PER_TRY = 16 };

enum admin_step recorder_users_fetch(struct recorder_users *users, struct recorder_context *context,
                                     struct admin_error *failure)
{
    const struct cluster_map *map = context->client.map;
    if (users->version >= map->access_version)
        return ADMIN_DONE;
    if (context->client.now_us >= users->ask_at_us) {
        if (++users->ask_count % ASKS_PER_TRY == 0)
            return ADMIN_TROUBLE_AS(ADMIN_FAILED, admin_if_first(failure), USERS_UNSENT);
        cut_ask_users(&context->client, map->nodes[users->ask_count % map->node_count].id,
                      users->version);
        users->ask_at_us = context->client.now_us + ASK_INTERVAL_US;
    }
    cut_wake_at(&context->client, users->ask_at_us);
    return ADMIN_WAITS;
}

void recorder_users_take(struct recorder_users *users, struct base_bytes payload)
{
    struct access_record record;
    access_record_init(&record, users->encoded.allocator);
    if (payload.size > 0 && access_record_decode(payload, &record) == TORC_OK &&
        record.version > users->version) {
        struct access_record without_keys = record;
        without_keys.key_count = 0;
        users->version = record.version;
        users->encoded.size = users->ask_at_us = 0;
        if (record.user_count > 0)
            access_record_encode(&without_keys, &users->encoded);
    }
    access_record_fini(&record);
}
