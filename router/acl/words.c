#include "router/acl/words.h"

#include "lib/base/assert.h"

bool acl_words_match(struct base_bytes a, struct base_bytes b)
{
    if (a.size != b.size)
        return false;
    for (size_t i = 0; i < a.size; i++) {
        if (acl_lower(a.data[i]) != acl_lower(b.data[i]))
            return false;
    }
    return true;
}

bool acl_word_is(struct base_bytes word, const char *text)
{
    return acl_words_match(word, base_bytes_text(text));
}

static bool is_blank(uint8_t byte)
{
    return byte == ' ' || byte == '\0' || (byte >= '\t' && byte <= '\r');
}

bool acl_word_has_blank(struct base_bytes word)
{
    for (size_t i = 0; i < word.size; i++) {
        if (is_blank(word.data[i]))
            return true;
    }
    return false;
}

bool acl_word_next(struct base_bytes *text, struct base_bytes *ret_word)
{
    size_t from = 0;
    while (from < text->size && is_blank(text->data[from]))
        from++;
    size_t to = from;
    while (to < text->size && !is_blank(text->data[to]))
        to++;
    if (from == to)
        return false;
    *ret_word = base_bytes_of(text->data + from, to - from);
    *text = acl_word_from(*text, to);
    return true;
}

bool acl_text_has_word(struct base_bytes text, struct base_bytes wanted)
{
    for (struct base_bytes word; acl_word_next(&text, &word);) {
        if (acl_words_match(word, wanted))
            return true;
    }
    return false;
}

/* ---- Lists ---- */

size_t acl_list_find(const struct acl_list *list, struct base_bytes word)
{
    size_t place = 0;
    while (place < list->count && !base_bytes_equal(list->items[place].word, word))
        place++;
    return place;
}

void acl_list_add(const struct base_allocator *allocator, struct acl_list *list,
                  struct acl_item item)
{
    uint8_t *copy = base_alloc(allocator, item.word.size + 1); /* A pattern may be empty. */
    if (item.word.size > 0)
        memcpy(copy, item.word.data, item.word.size);
    item.word.data = copy;
    list->items = base_array_reserve(allocator, list->items, &list->capacity, list->count + 1,
                                     sizeof(*list->items));
    list->items[list->count++] = item;
}

void acl_list_remove(const struct base_allocator *allocator, struct acl_list *list, size_t place)
{
    TORC_ASSERT(place < list->count);
    struct acl_item *item = &list->items[place];
    base_free(allocator, (void *)item->word.data, item->word.size + 1);
    memmove(item, item + 1, (--list->count - place) * sizeof(*item));
}

void acl_list_clear(const struct base_allocator *allocator, struct acl_list *list)
{
    while (list->count > 0)
        acl_list_remove(allocator, list, list->count - 1);
    base_array_free(allocator, list->items, &list->capacity, sizeof(*list->items));
    list->items = NULL;
}
