#include "admin/services/follow/suspects.h"

#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/key.h"

enum { HEAD_SIZE = 2, ENTRY_SIZE_MAX = HEAD_SIZE + ADMIN_SUSPECTS_NAME_SIZE_MAX };

static_assert((BASE_DATABASES_MAX * HEAD_SIZE) + ENTRY_SIZE_MAX <= ADMIN_SUSPECTS_SIZE_MAX,
              "cutting ends, since an empty prefix for each database fits");

static size_t prefix_size(const struct admin_suspects *suspects)
{
    return (size_t)(ADMIN_SUSPECTS_NAME_SIZE_MAX - suspects->cut);
}

static struct base_bytes name_cut(const struct admin_suspects *suspects, struct base_bytes name)
{
    return name.size < prefix_size(suspects) ? name
                                             : base_bytes_of(name.data, prefix_size(suspects));
}

bool admin_suspects_next(const struct admin_suspects *suspects, size_t *at,
                         struct admin_suspect *ret_suspect)
{
    const uint8_t *entry = suspects->entries + *at;
    if (*at + HEAD_SIZE > suspects->size || *at + HEAD_SIZE + entry[1] > suspects->size)
        return false;
    *ret_suspect = (struct admin_suspect){entry[0], base_bytes_of(entry + HEAD_SIZE, entry[1]),
                                          entry[1] == prefix_size(suspects)};
    *at += HEAD_SIZE + (size_t)entry[1];
    return true;
}

/* Returns where the key's entry ends, or 0. */
static size_t find(const struct admin_suspects *suspects, uint8_t database, struct base_bytes name)
{
    struct admin_suspect suspect;
    name = name_cut(suspects, name);
    for (size_t at = 0; admin_suspects_next(suspects, &at, &suspect);) {
        if (suspect.database == database && base_bytes_equal(suspect.name, name))
            return at;
    }
    return 0;
}

bool admin_suspects_have(const struct admin_suspects *suspects, uint8_t database,
                         struct base_bytes name)
{
    return find(suspects, database, name) != 0;
}

static void insert(struct admin_suspects *suspects, uint8_t database, struct base_bytes name)
{
    if (admin_suspects_have(suspects, database, name))
        return;
    name = name_cut(suspects, name);
    TORC_ASSERT(suspects->size + HEAD_SIZE + name.size <= sizeof(suspects->entries));
    suspects->entries[suspects->size++] = database;
    suspects->entries[suspects->size++] = (uint8_t)name.size;
    if (name.size > 0)
        memcpy(suspects->entries + suspects->size, name.data, name.size);
    suspects->size += name.size;
}

/* Cuts one byte off the longest names. */
static void shorten(struct admin_suspects *suspects)
{
    const struct admin_suspects before = *suspects;
    struct admin_suspect suspect;
    size_t longest = 1;
    for (size_t at = 0; admin_suspects_next(&before, &at, &suspect);)
        longest = suspect.name.size > longest ? suspect.name.size : longest;
    suspects->cut = (uint8_t)(ADMIN_SUSPECTS_NAME_SIZE_MAX - (longest - 1));
    suspects->size = 0;
    for (size_t at = 0; admin_suspects_next(&before, &at, &suspect);)
        insert(suspects, suspect.database, suspect.name);
}

void admin_suspects_add(struct admin_suspects *suspects, uint8_t database, struct base_bytes name)
{
    while (suspects->size + ENTRY_SIZE_MAX > sizeof(suspects->entries))
        shorten(suspects);
    insert(suspects, database, name);
}

void admin_suspects_add_all(struct admin_suspects *suspects)
{
    *suspects = (struct admin_suspects){.cut = ADMIN_SUSPECTS_NAME_SIZE_MAX};
    for (unsigned database = 0; database < BASE_DATABASES_MAX; database++)
        insert(suspects, (uint8_t)database, base_bytes_text(""));
}

void admin_suspects_remove(struct admin_suspects *suspects, uint8_t database,
                           struct base_bytes name)
{
    const size_t end = name.size < prefix_size(suspects) ? find(suspects, database, name) : 0;
    if (end == 0)
        return;
    memmove(suspects->entries + end - HEAD_SIZE - name.size, suspects->entries + end,
            suspects->size - end);
    suspects->size -= HEAD_SIZE + name.size;
}

void admin_suspects_swap(struct admin_suspects *suspects, const uint32_t databases[2])
{
    struct admin_suspect suspect;
    for (size_t at = 0, first = 0; admin_suspects_next(suspects, &at, &suspect); first = at) {
        if (suspect.database == databases[0] || suspect.database == databases[1])
            suspects->entries[first] = (uint8_t)databases[suspect.database == databases[0]];
    }
}

bool admin_suspects_read(uint8_t cut, struct base_bytes entries,
                         struct admin_suspects *ret_suspects)
{
    struct admin_suspects suspects = {.cut = cut, .size = entries.size};
    struct admin_suspect suspect;
    if (entries.size > sizeof(suspects.entries))
        return false;
    if (entries.size > 0)
        memcpy(suspects.entries, entries.data, entries.size);
    for (size_t at = 0; at < entries.size;) {
        if (!admin_suspects_next(&suspects, &at, &suspect) ||
            suspect.name.size > prefix_size(&suspects))
            return false;
    }
    *ret_suspects = suspects;
    return true;
}
