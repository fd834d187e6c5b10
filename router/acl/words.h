/*
 * router/acl/words -- the words of rules: how they are split and compared, and lists that own some.
 */
#ifndef TORC_ROUTER_ACL_WORDS_H
#define TORC_ROUTER_ACL_WORDS_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/alloc.h"
#include "lib/base/bytes.h"

static inline uint8_t acl_lower(uint8_t byte)
{
    return byte >= 'A' && byte <= 'Z' ? (uint8_t)(byte - 'A' + 'a') : byte;
}

/* The word without its first `count` bytes. */
static inline struct base_bytes acl_word_from(struct base_bytes word, size_t count)
{
    return base_bytes_of(word.data + count, word.size - count);
}

/* Both ignore the case of ASCII letters. */
bool acl_words_match(struct base_bytes a, struct base_bytes b);
bool acl_word_is(struct base_bytes word, const char *text);
/* Whether it has white space or a zero byte. These separate the words of a text. */
bool acl_word_has_blank(struct base_bytes word);
/* Takes the next word off the front of *text. False: there is none. */
bool acl_word_next(struct base_bytes *text, struct base_bytes *ret_word);
/* Ignores the case of ASCII letters. */
bool acl_text_has_word(struct base_bytes text, struct base_bytes wanted);

struct acl_item {
    struct base_bytes word; /* The list owns it. */
    unsigned kind;          /* These two mean what the list's owner wants. */
    size_t number;
};

struct acl_list { /* All zero: empty. */
    struct acl_item *items;
    size_t count, capacity;
};

/* Returns the place of the item with exactly this word, or list->count. */
size_t acl_list_find(const struct acl_list *list, struct base_bytes word);
/* Appends an item with a copy of its word. */
void acl_list_add(const struct base_allocator *allocator, struct acl_list *list,
                  struct acl_item item);
void acl_list_remove(const struct base_allocator *allocator, struct acl_list *list, size_t place);
/* Empties the list, and frees its memory. */
void acl_list_clear(const struct base_allocator *allocator, struct acl_list *list);

#endif /* TORC_ROUTER_ACL_WORDS_H */
