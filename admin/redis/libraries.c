#include "admin/redis/libraries.h"

#include "base/hash.h"
#include "rdb/library.h"

enum { TEXT_SIZE_MAX = 1 << 20 }; /* Routers compile no more. */
enum { HASH_SIZE = 8, HASHES_SIZE = 2 * HASH_SIZE };

struct admin_libraries admin_libraries_empty(const struct base_allocator *allocator)
{
    return (struct admin_libraries){.row = base_builder_empty(allocator),
                                    .hashes = base_builder_empty(allocator)};
}

void admin_libraries_fini(struct admin_libraries *libraries)
{
    base_builder_fini(&libraries->row);
    base_builder_fini(&libraries->hashes);
}

bool admin_libraries_add(struct admin_libraries *libraries, struct base_bytes text,
                         size_t row_size_max)
{
    const uint8_t *line_end = text.size > 0 ? memchr(text.data, '\n', text.size) : NULL;
    if (line_end == NULL || text.size > TEXT_SIZE_MAX)
        return false;
    uint64_t line_hash = base_hash(base_bytes_of(text.data, (size_t)(line_end - text.data)));
    for (size_t at = 0; at < libraries->hashes.size; at += HASHES_SIZE) {
        if (base_get_le64(libraries->hashes.data + at) == line_hash)
            return base_get_le64(libraries->hashes.data + at + HASH_SIZE) == base_hash(text);
    }
    size_t row_size = libraries->row.size;
    rdb_library_write(&libraries->row, text);
    if (libraries->count == RDB_LIBRARIES_MAX || libraries->row.size > row_size_max ||
        libraries->text_size + text.size > RDB_LIBRARIES_SIZE_MAX) {
        libraries->row.size = row_size;
        return false;
    }
    uint8_t *hashes = base_builder_grow(&libraries->hashes, HASHES_SIZE);
    base_put_le64(hashes, line_hash);
    base_put_le64(hashes + HASH_SIZE, base_hash(text));
    libraries->count++;
    libraries->text_size += text.size;
    return true;
}
