#include "admin/data/source/position.h"

#include "admin/data/source/reply.h"
#include "lib/base/hex.h"
#include "lib/base/number.h"
#include "lib/base/slice.h"

bool admin_source_id_read(struct base_bytes text, char ret_id[ADMIN_SOURCE_ID_SIZE])
{
    if (!base_hex_is_lower(text, ADMIN_SOURCE_ID_SIZE - 1))
        return false;
    memcpy(ret_id, text.data, text.size);
    ret_id[text.size] = '\0';
    return true;
}

/* Redis numbers the bytes of its stream from 1, so the first byte that the tool lacks is offset + 1. */
enum admin_source_verdict admin_source_position_judge(const struct admin_source_position *position,
                                                      struct base_bytes info)
{
    struct base_bytes id = admin_source_info_text(info, "master_replid");
    uint64_t wanted = position->offset + 1;
    if (id.size > 0 && !base_slice_is(id, position->id)) {
        if (!base_slice_is(admin_source_info_text(info, "master_replid2"), position->id))
            return ADMIN_SOURCE_UNRELATED;
        if (wanted > admin_source_info_number(info, "second_repl_offset", 0))
            return ADMIN_SOURCE_DIVERGED;
    }
    if (position->offset > admin_source_info_number(info, "master_repl_offset", UINT64_MAX))
        return ADMIN_SOURCE_DIVERGED;
    if (admin_source_info_number(info, "repl_backlog_active", 1) == 0 ||
        wanted < admin_source_info_number(info, "repl_backlog_first_byte_offset", 0))
        return ADMIN_SOURCE_OUTRUN;
    return ADMIN_SOURCE_CONTINUES;
}

bool admin_source_peer_make(struct base_bytes host, uint64_t port,
                            struct admin_source_peer *ret_peer)
{
    if (host.size == 0 || host.size >= sizeof(ret_peer->host) || port == 0 || port > UINT16_MAX)
        return false;
    *ret_peer = (struct admin_source_peer){.port = (uint16_t)port};
    memcpy(ret_peer->host, host.data, host.size);
    return true;
}

bool admin_source_peer_equal(const struct admin_source_peer *a, const struct admin_source_peer *b)
{
    return a->port == b->port && strcmp(a->host, b->host) == 0;
}

bool admin_source_is_replica(struct base_bytes info)
{
    return base_slice_is(admin_source_info_text(info, "role"), "slave");
}

bool admin_source_is_sentinel(struct base_bytes info)
{
    return base_slice_is(admin_source_info_text(info, "redis_mode"), "sentinel") ||
           base_slice_is(admin_source_info_text(info, "server_mode"), "sentinel");
}

bool admin_source_is_shutting_down(struct base_bytes info)
{
    return admin_source_info_text(info, "shutdown_in_milliseconds").size > 0;
}

bool admin_source_primary_find(struct base_bytes info, struct admin_source_peer *ret_peer)
{
    return admin_source_peer_make(admin_source_info_text(info, "master_host"),
                                  admin_source_info_number(info, "master_port", 0), ret_peer);
}

size_t admin_source_replicas_find(struct base_bytes info, struct admin_source_peer *ret_peers,
                                  size_t max)
{
    struct base_bytes name, value;
    size_t count = 0;
    while (count < max && admin_source_info_next(&info, &name, &value)) {
        uint64_t number, port;
        if (base_slice_skip(&name, "slave") && base_number_read_unsigned(name, &number) &&
            base_number_read_unsigned(admin_source_info_part(value, "port"), &port) &&
            admin_source_peer_make(admin_source_info_part(value, "ip"), port, &ret_peers[count]))
            count++;
    }
    return count;
}
