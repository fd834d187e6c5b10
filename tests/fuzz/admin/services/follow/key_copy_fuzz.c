/* Takes any replies for the reads of one key after the other. The cluster must get whole commands. */
#include "admin/services/follow/key_copy.h"
#include "lib/base/assert.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static bool reply_take(struct base_bytes *rest, struct admin_source_reply *ret_reply)
{
    struct admin_source_scan scan = {0, 0};
    size_t used;
    if (admin_source_reply_read(&scan, *rest, ret_reply, &used) != ROUTER_TOKEN_WHOLE)
        return false;
    *rest = base_bytes_of(rest->data + used, rest->size - used);
    return true;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct base_bytes rest = base_bytes_of(data, size);
    struct base_builder out = base_builder_empty(base_allocator_system());
    struct admin_copy_rules rules = {.value_size_max = 1024};
    struct admin_source_reply reply;
    for (enum admin_copy_verdict verdict = ADMIN_COPY_DONE; verdict != ADMIN_COPY_OPEN;) {
        struct admin_key_copy copy;
        admin_key_copy_init(&copy, base_allocator_system(), base_bytes_text("key"));
        verdict = ADMIN_COPY_OPEN;
        while (verdict == ADMIN_COPY_OPEN && reply_take(&rest, &reply)) {
            const struct admin_follow_words read = admin_key_copy_ask(&copy, &rules);
            TORC_ASSERT(read.count >= 2);
            verdict = admin_key_copy_take(&copy, &rules, reply, &out);
        }
        admin_key_copy_fini(&copy);
    }
    for (rest = base_builder_bytes(&out); reply_take(&rest, &reply);)
        TORC_ASSERT(reply.number >= 2);
    TORC_ASSERT(rest.size == 0);
    base_builder_fini(&out);
    return 0;
}
