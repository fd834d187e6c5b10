/* Reads any bytes as a reply, whole and byte by byte, and also as INFO and as the start of a snapshot. */
#include "admin/data/source/psync.h"
#include "lib/base/assert.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

enum { DEPTH_MAX = 8, PEERS_MAX = 2 };

static void items_walk(struct admin_source_reply reply, struct base_bytes all)
{
    struct admin_source_reply stack[DEPTH_MAX + 1] = {reply};
    for (size_t depth = 1; depth > 0;) {
        const struct admin_source_reply *item = &stack[depth];
        if (!admin_source_reply_next(&stack[depth - 1], &stack[depth])) {
            depth--;
            continue;
        }
        TORC_ASSERT(item->text.size == 0 ||
                    (item->text.data > all.data &&
                     item->text.data + item->text.size < all.data + all.size));
        depth += depth < DEPTH_MAX;
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct admin_source_position position = {"aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa", 100};
    struct base_bytes input = base_bytes_of(data, size);
    struct admin_source_scan scan = {0, 0}, slow_scan = {0, 0};
    struct admin_source_reply reply, slow_reply;
    struct admin_source_peer peers[PEERS_MAX];
    size_t used = 0, slow_used = 0;
    enum router_token_result parsed = admin_source_reply_read(&scan, input, &reply, &used);
    enum router_token_result slow = ROUTER_TOKEN_PARTIAL;
    for (size_t i = 0; i <= size && slow == ROUTER_TOKEN_PARTIAL; i++)
        slow = admin_source_reply_read(&slow_scan, base_bytes_of(data, i), &slow_reply, &slow_used);
    TORC_ASSERT(parsed == slow && used == slow_used && used <= size);
    if (parsed == ROUTER_TOKEN_WHOLE)
        items_walk(reply, base_bytes_of(data, used));
    (void)admin_source_position_judge(&position, input);
    (void)admin_source_primary_find(input, peers);
    (void)admin_source_psync_database(input);
    size_t count = admin_source_replicas_find(input, peers, PEERS_MAX);
    TORC_ASSERT(count == 0 || (count <= PEERS_MAX && peers[0].port != 0));
    return 0;
}
