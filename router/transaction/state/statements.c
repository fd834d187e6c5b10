#include "router/transaction/state/statements.h"

/* The buffer begins with u32 statements, u32 words. A statement is u16 place in the table of commands,
 * u8 database, u32 words; and then u32 size and the bytes of each word. */
enum { TOTALS_SIZE = 8, HEAD_SIZE = 7 };

void router_statement_append(const struct router_command_table *table, struct base_builder *bytes,
                             const struct router_statement *statement)
{
    if (bytes->size == 0) {
        /* Most transactions have one statement. Its buffer would otherwise move at each doubling. */
        size_t size = TOTALS_SIZE + HEAD_SIZE;
        for (size_t i = 0; i < statement->arg_count; i++)
            size += 4 + statement->args[i].size;
        base_builder_reserve(bytes, size);
        memset(base_builder_grow(bytes, TOTALS_SIZE), 0, TOTALS_SIZE);
    }
    base_put_le32(bytes->data, base_get_le32(bytes->data) + 1);
    base_put_le32(bytes->data + 4, base_get_le32(bytes->data + 4) + (uint32_t)statement->arg_count);
    uint8_t *head = base_builder_grow(bytes, HEAD_SIZE);
    base_put_le16(head, (uint16_t)router_command_place(table, statement->command));
    head[2] = statement->database;
    base_put_le32(head + 3, (uint32_t)statement->arg_count);
    for (size_t i = 0; i < statement->arg_count; i++) {
        base_put_le32(base_builder_grow(bytes, 4), (uint32_t)statement->args[i].size);
        base_builder_append(bytes, statement->args[i]);
    }
}

bool router_statement_peek(const struct router_command_table *table,
                           const struct base_builder *bytes, size_t *cursor,
                           struct base_bytes *words, size_t words_max,
                           struct router_statement *ret_statement)
{
    size_t offset = *cursor == 0 ? TOTALS_SIZE : *cursor;
    if (offset >= bytes->size)
        return false;
    const uint8_t *at = bytes->data + offset;
    size_t count = base_get_le32(at + 3);
    *ret_statement = (struct router_statement){.command = &table->rows[base_get_le16(at)],
                                               .args = words,
                                               .arg_count = count < words_max ? count : words_max,
                                               .database = at[2]};
    at += HEAD_SIZE;
    for (size_t i = 0; i < count; i++, at += 4 + base_get_le32(at)) {
        if (i < words_max)
            words[i] = base_bytes_of(at + 4, base_get_le32(at));
    }
    *cursor = (size_t)(at - bytes->data);
    return true;
}

struct router_statements router_statements_take(const struct router_command_table *table,
                                                struct base_builder *bytes)
{
    if (bytes->size == 0)
        return (struct router_statements){.count = 0};
    struct router_statements all = {.bytes = *bytes, .count = base_get_le32(bytes->data)};
    all.list_size =
        all.count * sizeof(*all.list) + base_get_le32(bytes->data + 4) * sizeof(struct base_bytes);
    all.list = base_alloc(bytes->allocator, all.list_size);
    struct base_bytes *arg = (struct base_bytes *)(void *)(all.list + all.count);
    for (size_t i = 0, cursor = 0;
         router_statement_peek(table, bytes, &cursor, arg, SIZE_MAX, &all.list[i]); i++)
        arg += all.list[i].arg_count;
    *bytes = base_builder_empty(bytes->allocator);
    return all;
}

void router_statements_fini(struct router_statements *statements)
{
    if (statements->count == 0)
        return;
    base_free(statements->bytes.allocator, statements->list, statements->list_size);
    base_builder_fini(&statements->bytes);
    statements->count = 0;
}
