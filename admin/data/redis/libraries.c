#include "admin/data/redis/libraries.h"

#include "router/script/script.h"

enum { LUA_MEMORY_MAX = 256 << 20 }; /* The most that a router gives its scripts by default. */

void admin_libraries_init(struct admin_libraries *libraries, const struct base_allocator *allocator)
{
    const struct base_builder empty = base_builder_empty(allocator);
    /* Without a clock, the verdict on a library does not depend on the load of this machine. */
    const struct router_scripts_config config = {.memory_max = LUA_MEMORY_MAX};
    *libraries = (struct admin_libraries){.row = empty,
                                          .scripts = router_scripts_new(allocator, &config),
                                          .functions = base_hash_table_empty(allocator),
                                          .refused_name = empty,
                                          .refusal = empty};
}

void admin_libraries_fini(struct admin_libraries *libraries)
{
    for (size_t i = 0; i < libraries->count; i++)
        router_script_release(libraries->taken[i]);
    router_scripts_free(libraries->scripts);
    base_hash_table_fini(&libraries->functions);
    base_builder_fini(&libraries->row);
    base_builder_fini(&libraries->refused_name);
    base_builder_fini(&libraries->refusal);
}

/* Returns the library that was taken with this name, or NULL. */
static const struct router_library *namesake_of(const struct admin_libraries *libraries,
                                                struct base_bytes name)
{
    for (size_t i = 0; i < libraries->count; i++) {
        const struct router_library *library = router_script_library(libraries->taken[i]);
        if (base_bytes_equal(base_builder_bytes(&library->name), name))
            return library;
    }
    return NULL;
}

static bool repeats_a_function(const struct admin_libraries *libraries,
                               const struct router_library *library)
{
    for (size_t i = 0; i < library->function_count; i++) {
        struct base_bytes name = base_builder_bytes(&library->functions[i].name);
        struct base_hash_search search =
            base_hash_table_search(&libraries->functions, router_function_name_hash(name));
        while (base_hash_search_next(&search)) {
            if (router_function_is_called(search.item.pointer, name))
                return true;
        }
    }
    return false;
}

/* Returns NULL, or why a library that loads cannot join the others. */
static const char *take(struct admin_libraries *libraries, struct router_script *script,
                        size_t row_size_max)
{
    const struct router_library *library = router_script_library(script);
    const struct router_library *namesake =
        namesake_of(libraries, base_builder_bytes(&library->name));
    struct base_bytes text = base_builder_bytes(&library->text);
    if (namesake != NULL) /* The interpreter loads a text only once. */
        return namesake == library ? NULL : "another library has its name";
    if (repeats_a_function(libraries, library))
        return "another library has a function of the same name";
    size_t row_size = libraries->row.size;
    rdb_library_write(&libraries->row, text);
    if (libraries->count == RDB_LIBRARIES_MAX || libraries->row.size > row_size_max ||
        libraries->text_size + text.size > RDB_LIBRARIES_SIZE_MAX) {
        libraries->row.size = row_size;
        return "the libraries are too many or too large";
    }
    for (size_t i = 0; i < library->function_count; i++) {
        struct router_function *function = &library->functions[i];
        base_hash_table_add(&libraries->functions,
                            router_function_name_hash(base_builder_bytes(&function->name)),
                            base_hash_pointer(function));
    }
    libraries->taken[libraries->count++] = router_script_hold(script);
    libraries->text_size += text.size;
    return NULL;
}

bool admin_libraries_add(struct admin_libraries *libraries, struct base_bytes text,
                         size_t row_size_max)
{
    struct router_script *script = router_scripts_load_library(libraries->scripts, text);
    const struct router_library *library = router_script_library(script);
    const char *flaw = library->failure.size == 0 ? take(libraries, script, row_size_max) : NULL;
    libraries->refused_name.size = libraries->refusal.size = 0;
    base_builder_append(&libraries->refused_name, base_builder_bytes(&library->name));
    base_builder_append(&libraries->refusal, flaw != NULL ? base_bytes_text(flaw)
                                                          : base_builder_bytes(&library->failure));
    router_script_release(script);
    return libraries->refusal.size == 0;
}
