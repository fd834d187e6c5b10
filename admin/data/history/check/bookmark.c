#include "admin/data/history/check/bookmark.h"

#include <endian.h>

#include "lib/base/hash.h"

/* The object has the fields in their order, and then a checksum, each as a little-endian u64. */
enum { FIELDS = 9 };
static_assert(sizeof(struct admin_bookmark) == FIELDS * sizeof(uint64_t), "the stored layout");

/* The seed makes the bookmark of another history look damaged. */
static uint64_t checksum_of(const uint64_t words[FIELDS], const struct admin_history_head *head)
{
    return htole64(base_hash_seeded(base_bytes_of(words, FIELDS * sizeof(*words)), head->history));
}

bool admin_bookmark_put(struct admin_objects *objects, const struct admin_history_head *head,
                        struct admin_bookmark bookmark)
{
    uint64_t words[FIELDS + 1];
    memcpy(words, &bookmark, sizeof(bookmark));
    for (size_t i = 0; i < FIELDS; i++)
        words[i] = htole64(words[i]);
    words[FIELDS] = checksum_of(words, head);
    return admin_objects_put(objects, ADMIN_HISTORY_BOOKMARK,
                             base_bytes_of(words, sizeof(words))) == ADMIN_OBJECTS_OK;
}

/* An archive that has lost its newest points uses their numbers again. */
static bool fits(const struct admin_bookmark *bookmark, const struct admin_history_head *head)
{
    return bookmark->verdict.healed_point <= head->number &&
           bookmark->verdict.sound_from_ms <= head->time_ms &&
           bookmark->verdict.verified_ms <= head->time_ms &&
           bookmark->round.reached <= bookmark->round.newest &&
           bookmark->round.newest <= head->number;
}

struct admin_bookmark admin_bookmark_get(struct admin_objects *objects,
                                         const struct admin_history_head *head)
{
    static const struct admin_bookmark none;
    struct admin_bookmark bookmark;
    struct base_builder bytes = base_builder_empty(base_allocator_system());
    uint64_t words[FIELDS + 1] = {0};
    if (admin_objects_get(objects, ADMIN_HISTORY_BOOKMARK, &bytes) == ADMIN_OBJECTS_OK &&
        bytes.size == sizeof(words))
        memcpy(words, bytes.data, sizeof(words));
    base_builder_fini(&bytes);
    if (words[FIELDS] != checksum_of(words, head))
        return none;
    for (size_t i = 0; i < FIELDS; i++)
        words[i] = le64toh(words[i]);
    memcpy(&bookmark, words, sizeof(bookmark));
    return fits(&bookmark, head) ? bookmark : none;
}
