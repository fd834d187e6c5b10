#include "router/transaction/code/libraries.h"

#include "lib/base/assert.h"
#include "router/rdb/library.h"

struct router_libraries router_libraries_empty(const struct base_allocator *allocator)
{
    return (struct router_libraries){.functions = base_hash_table_empty(allocator)};
}

void router_libraries_clear(struct router_libraries *libraries)
{
    const struct base_allocator *allocator = libraries->functions.allocator;
    for (size_t i = 0; i < libraries->count; i++)
        router_script_release(libraries->list[i]);
    base_array_free(allocator, libraries->list, &libraries->capacity,
                    sizeof(struct router_script *));
    base_hash_table_fini(&libraries->functions);
    *libraries = router_libraries_empty(allocator);
}

void router_libraries_read(struct router_libraries *libraries, struct router_scripts *scripts,
                           struct base_bytes row)
{
    /* The old set goes last, so that unchanged libraries stay loaded. */
    struct router_libraries old = *libraries;
    struct base_builder text = base_builder_empty(old.functions.allocator);
    struct rdb_input input = rdb_libraries_input(row);
    *libraries = router_libraries_empty(old.functions.allocator);
    while (libraries->count < RDB_LIBRARIES_MAX && rdb_library_next(&input, &text)) {
        struct router_script *script =
            router_scripts_load_library(scripts, base_builder_bytes(&text));
        router_libraries_add(libraries, script);
        router_script_release(script);
    }
    base_builder_fini(&text);
    router_libraries_clear(&old);
}

void router_libraries_write(const struct router_libraries *libraries, struct base_builder *out)
{
    for (size_t i = 0; i < libraries->count; i++)
        rdb_library_write(out,
                          base_builder_bytes(&router_script_library(libraries->list[i])->text));
}

static uint64_t hash_of(const struct router_function *function)
{
    return router_function_name_hash(base_builder_bytes(&function->name));
}

static struct base_bytes name_at(const struct router_libraries *libraries, size_t index)
{
    return base_builder_bytes(&router_script_library(libraries->list[index])->name);
}

void router_libraries_add(struct router_libraries *libraries, struct router_script *script)
{
    const struct router_library *library = router_script_library(script);
    libraries->list =
        base_array_reserve(libraries->functions.allocator, libraries->list, &libraries->capacity,
                           libraries->count + 1, sizeof(struct router_script *));
    size_t index = libraries->count++;
    for (; index > 0 && base_bytes_compare(name_at(libraries, index - 1),
                                           base_builder_bytes(&library->name)) > 0;
         index--)
        libraries->list[index] = libraries->list[index - 1];
    libraries->list[index] = router_script_hold(script);
    libraries->text_size += library->text.size;
    libraries->work += library->work;
    for (size_t i = 0; i < library->function_count; i++)
        base_hash_table_add(&libraries->functions, hash_of(&library->functions[i]),
                            base_hash_pointer(&library->functions[i]));
}

/* Returns libraries->count if no library has the name. */
static size_t index_of(const struct router_libraries *libraries, struct base_bytes name)
{
    size_t index = 0;
    while (index < libraries->count && !base_bytes_equal(name_at(libraries, index), name))
        index++;
    return index;
}

bool router_libraries_have(const struct router_libraries *libraries, struct base_bytes name)
{
    return index_of(libraries, name) < libraries->count;
}

bool router_libraries_remove(struct router_libraries *libraries, struct base_bytes name)
{
    size_t index = index_of(libraries, name);
    if (index == libraries->count)
        return false;
    const struct router_library *library = router_script_library(libraries->list[index]);
    for (size_t i = 0; i < library->function_count; i++) {
        bool is_removed =
            base_hash_table_remove(&libraries->functions, hash_of(&library->functions[i]),
                                   base_hash_pointer(&library->functions[i]));
        TORC_ASSERT(is_removed);
    }
    libraries->text_size -= library->text.size;
    libraries->work -= library->work;
    router_script_release(libraries->list[index]);
    memmove(libraries->list + index, libraries->list + index + 1,
            (--libraries->count - index) * sizeof(struct router_script *));
    return true;
}

const struct router_function *router_libraries_function(const struct router_libraries *libraries,
                                                        struct base_bytes name)
{
    struct base_hash_search search =
        base_hash_table_search(&libraries->functions, router_function_name_hash(name));
    while (base_hash_search_next(&search)) {
        if (router_function_is_called(search.item.pointer, name))
            return search.item.pointer;
    }
    return NULL;
}
