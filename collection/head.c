#include "collection/head.h"

#include "collection/page.h"
#include "collection/words.h"

enum { ID_AT = 4, FIXED_SIZE = 28 };

bool collection_head_read(struct base_bytes bytes, struct collection_head *ret_head)
{
    if (bytes.size < FIXED_SIZE || bytes.size > COLLECTION_HEAD_SIZE_MAX)
        return false;
    struct collection_head head = {
        .type = (enum base_type)bytes.data[0],
        .is_flat = bytes.data[1] == 1,
        .page_size = base_get_le16(bytes.data + 2),
        .id = base_get_le64(bytes.data + ID_AT),
        .next_page = base_get_le64(bytes.data + 12),
        .size = base_get_le64(bytes.data + 20),
    };
    size_t at = FIXED_SIZE;
    for (int i = 0; i < COLLECTION_TREES; i++) {
        if (!collection_word_next(bytes, &at, &head.roots[i]))
            return false;
    }
    if (at != bytes.size || head.type < BASE_TYPE_LIST || head.type > BASE_TYPE_STREAM ||
        bytes.data[1] > 1 || head.page_size < COLLECTION_PAGE_SIZE_MIN ||
        head.page_size > COLLECTION_PAGE_SIZE_MAX || head.next_page == 0 ||
        head.next_page > COLLECTION_PAGE_NUMBER_MAX)
        return false;
    *ret_head = head;
    return true;
}

void collection_head_write(const struct collection_head *head, struct base_builder *out)
{
    uint8_t *at = base_builder_grow(out, FIXED_SIZE);
    at[0] = (uint8_t)head->type;
    at[1] = head->is_flat;
    base_put_le16(at + 2, (uint16_t)head->page_size);
    base_put_le64(at + ID_AT, head->id);
    base_put_le64(at + 12, head->next_page);
    base_put_le64(at + 20, head->size);
    for (int i = 0; i < COLLECTION_TREES; i++)
        collection_word_append(out, head->roots[i]);
}

void collection_head_set_id(uint8_t *head, uint64_t id)
{
    base_put_le64(head + ID_AT, id);
}

uint64_t collection_head_summary(struct base_bytes head)
{
    struct collection_head read = {.type = BASE_TYPE_LIST};
    (void)collection_head_read(head, &read);
    return base_summary(read.type, read.is_flat, FIXED_SIZE + read.size);
}

void collection_children_append(struct base_bytes page, struct base_builder *references)
{
    struct collection_page read;
    if (page.size == 0 || page.data[0] == 0)
        return;
    collection_page_init(&read, references->allocator, 0 /* level */);
    (void)collection_page_read(&read, page);
    for (size_t i = 0; i < read.count; i++)
        base_builder_append(references, collection_page_item(&read, i).value);
    collection_page_fini(&read);
}
