/* Reads any bytes as an invite. What is accepted must come back unchanged when it is written and read again. */
#include "admin/install/cluster/invite.h"
#include "lib/base/assert.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static struct admin_invite first, second;

static bool write_and_parse(const struct admin_invite *invite, struct admin_invite *ret_invite)
{
    struct admin_error error = {};
    struct base_builder text = base_builder_empty(base_allocator_system());
    admin_invite_write(invite, &text);
    bool is_invite = admin_invite_parse(base_builder_bytes(&text), &error, ret_invite);
    TORC_ASSERT(is_invite || error.text[0] != '\0');
    base_builder_fini(&text);
    return is_invite;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct admin_error error = {};
    bool is_invite = admin_invite_parse(base_bytes_of(data, size), &error, &first);
    TORC_ASSERT(is_invite || error.text[0] != '\0');
    /* A mutation breaks the checksum. With a new one, it reaches the checks of the files. */
    if (!write_and_parse(&first, &second)) {
        TORC_ASSERT(!is_invite);
        return 0;
    }
    TORC_ASSERT(second.cluster.seed_count > 0 && second.files[ADMIN_INVITE_ROUTER_KEY].size > 0);
    for (enum admin_invite_file i = 0; is_invite && i < ADMIN_INVITE_FILES; i++)
        TORC_ASSERT(
            base_bytes_equal(admin_invite_content(&first, i), admin_invite_content(&second, i)));
    TORC_ASSERT(!is_invite || first.made_ms == second.made_ms);
    return 0;
}
