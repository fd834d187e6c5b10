#include "lib/wire/keyspace.h"

#include "lib/base/key.h"

void wire_keyspace_append(struct base_builder *messages, uint32_t setting,
                          struct wire_keyspace_event event)
{
    struct base_builder channel = base_builder_empty(messages->allocator);
    struct base_bytes name = base_bytes_text(event.name);
    if (!wire_keyspace_is_on(setting, event.class))
        return;
    if (base_bytes_equal(event.key, base_bytes_text(BASE_KEY_EMPTY_NAME)))
        event.key.size = 0;
    for (int by_key = 1; by_key >= 0; by_key--) {
        if ((setting & (by_key ? WIRE_KEYSPACE_BY_KEY : WIRE_KEYSPACE_BY_EVENT)) == 0)
            continue;
        channel.size = 0;
        base_builder_format(&channel, "__key%s@%u__:", by_key ? "space" : "event",
                            (unsigned)event.database);
        base_builder_append(&channel, by_key ? event.key : name);
        wire_published_append(messages,
                              &(struct wire_published){.channel = base_builder_bytes(&channel),
                                                       .text = by_key ? name : event.key});
    }
    base_builder_fini(&channel);
}

void wire_keyspace_append_expiry(struct base_builder *messages, uint32_t setting,
                                 const struct wire_change *change)
{
    bool is_of_key = change->kind == WIRE_CHANGE_EXPIRED;
    if (wire_change_is_expiry(change->kind))
        wire_keyspace_append(
            messages, setting,
            (struct wire_keyspace_event){is_of_key ? WIRE_KEYSPACE_EXPIRED : WIRE_KEYSPACE_HASH,
                                         is_of_key ? "expired" : "hexpired", change->database,
                                         change->name});
    if (change->kind == WIRE_CHANGE_ALL_FIELDS_EXPIRED)
        wire_keyspace_append(messages, setting,
                             (struct wire_keyspace_event){WIRE_KEYSPACE_GENERIC, "del",
                                                          change->database, change->name});
}
