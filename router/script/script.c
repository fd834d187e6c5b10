/* The cache of compiled scripts. */
#include "router/script/script.h"

#include <ctype.h>
#include <sha1.h>
#include <utlist.h>

#define uthash_malloc(size)       base_alloc(scripts->allocator, size)
#define uthash_free(memory, size) base_free(scripts->allocator, memory, size)

#include "base/assert.h"
#include "router/script/script_int.h"

struct router_scripts *router_scripts_new(const struct base_allocator *allocator,
                                          const struct router_scripts_config *config)
{
    struct router_scripts *scripts = base_alloc(allocator, sizeof(*scripts));
    *scripts = (struct router_scripts){.allocator = allocator, .config = *config};
    return scripts;
}

void router_scripts_free(struct router_scripts *scripts)
{
    if (scripts == NULL)
        return;
    TORC_ASSERT(scripts->busy == NULL);
    router_scripts_flush(scripts);
    TORC_ASSERT(scripts->heap_size == 0);
    TORC_ASSERT(scripts->charged_size == 0);
    base_free(scripts->allocator, scripts, sizeof(*scripts));
}

static size_t size_of(const struct router_script *script)
{
    return sizeof(*script) + script->bytecode.capacity;
}

static void drop_oldest(struct router_scripts *scripts)
{
    struct router_script *script = scripts->by_use;
    TORC_ASSERT(scripts->by_sha != NULL);
    HASH_DEL(scripts->by_sha, script);
    DL_DELETE(scripts->by_use, script);
    scripts->cache_size -= size_of(script);
    router_script_release(script);
}

struct router_script *router_scripts_load(struct router_scripts *scripts, struct base_bytes text,
                                          struct base_builder *error)
{
    struct router_script made = {.scripts = scripts,
                                 .bytecode = base_builder_empty(scripts->allocator)};
    if (text.size == 0)
        text = base_bytes_text("");
    SHA1Data(text.data, text.size, made.sha);
    struct router_script *script = router_scripts_find(scripts, router_script_sha(&made));
    if (script != NULL)
        return script;
    if (!router_script_read_shebang(&text, error, &made.access) ||
        !router_script_compile(text, &made.bytecode, error))
        return NULL;

    scripts->cache_size += size_of(&made);
    while (scripts->cache_size > scripts->config.cache_size_max && scripts->by_use != NULL)
        drop_oldest(scripts);
    script = base_alloc(scripts->allocator, sizeof(*script));
    *script = made;
    script->reference_count = 2;
    script->serial = ++scripts->serial_last;
    HASH_ADD(hh, scripts->by_sha, sha, ROUTER_SCRIPT_SHA_SIZE, script);
    DL_APPEND(scripts->by_use, script);
    return script;
}

struct router_script *router_scripts_find(struct router_scripts *scripts, struct base_bytes sha)
{
    char lower[ROUTER_SCRIPT_SHA_SIZE];
    if (sha.size != sizeof(lower))
        return NULL;
    for (size_t i = 0; i < sizeof(lower); i++)
        lower[i] = (char)tolower(sha.data[i]);
    struct router_script *script;
    HASH_FIND(hh, scripts->by_sha, lower, sizeof(lower), script);
    if (script == NULL)
        return NULL;
    DL_DELETE(scripts->by_use, script);
    DL_APPEND(scripts->by_use, script);
    script->reference_count++;
    return script;
}

void router_scripts_flush(struct router_scripts *scripts)
{
    while (scripts->by_use != NULL)
        drop_oldest(scripts);
    router_vm_free_spares(scripts);
}

size_t router_scripts_count(const struct router_scripts *scripts)
{
    return HASH_COUNT(scripts->by_sha);
}

size_t router_scripts_memory(const struct router_scripts *scripts)
{
    return scripts->cache_size + scripts->heap_size;
}

void router_script_release(struct router_script *script)
{
    if (script == NULL || --script->reference_count > 0)
        return;
    base_builder_fini(&script->bytecode);
    base_free(script->scripts->allocator, script, sizeof(*script));
}

struct base_bytes router_script_sha(const struct router_script *script)
{
    return base_bytes_of(script->sha, ROUTER_SCRIPT_SHA_SIZE);
}

enum router_script_access router_script_access(const struct router_script *script)
{
    return script->access;
}
