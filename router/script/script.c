/* The cache of compiled scripts. */
#include "router/script/script.h"

#include <ctype.h>
#include <sha1.h>
#include <utlist.h>

#include "lib/base/assert.h"
#include "lib/base/hash.h"
#include "router/script/script_int.h"

struct router_scripts *router_scripts_new(const struct base_allocator *allocator,
                                          const struct router_scripts_config *config)
{
    struct router_scripts *scripts = base_alloc(allocator, sizeof(*scripts));
    *scripts = (struct router_scripts){.allocator = allocator,
                                       .config = *config,
                                       .version = "7.0.15",
                                       .by_sha = base_hash_table_empty(allocator)};
    return scripts;
}

void router_scripts_free(struct router_scripts *scripts)
{
    if (scripts == NULL)
        return;
    TORC_ASSERT(scripts->busy == NULL);
    TORC_ASSERT(scripts->libraries == NULL);
    router_scripts_flush(scripts);
    TORC_ASSERT(scripts->heap_size == 0);
    TORC_ASSERT(scripts->charged_size == 0);
    base_free(scripts->allocator, scripts, sizeof(*scripts));
}

void router_scripts_set_version(struct router_scripts *scripts, const char *version)
{
    if (strcmp(scripts->version, version) == 0)
        return;
    TORC_ASSERT(strlen(version) < sizeof(scripts->version));
    memcpy(scripts->version, version, strlen(version) + 1);
    scripts->version_changes++;
}

static size_t size_of(const struct router_script *script)
{
    return sizeof(*script) + script->bytecode.capacity + script->text.capacity;
}

static void drop_oldest(struct router_scripts *scripts)
{
    struct router_script *script = scripts->by_use;
    bool removed = base_hash_table_remove(&scripts->by_sha, base_hash(router_script_sha(script)),
                                          base_hash_pointer(script));
    TORC_ASSERT(removed);
    DL_DELETE(scripts->by_use, script);
    scripts->cache_size -= size_of(script);
    router_script_release(script);
}

void router_script_sha_write(struct base_bytes text, char at[ROUTER_SCRIPT_SHA_SIZE + 1])
{
    SHA1Data(text.size > 0 ? text.data : (const uint8_t *)"", text.size, at);
}

struct router_script *router_scripts_load(struct router_scripts *scripts, struct base_bytes text,
                                          struct base_builder *error)
{
    struct router_script made = {.scripts = scripts,
                                 .bytecode = base_builder_empty(scripts->allocator),
                                 .text = base_builder_empty(scripts->allocator)};
    if (text.size == 0)
        text = base_bytes_text("");
    router_script_sha_write(text, made.sha);
    struct router_script *script = router_scripts_find(scripts, router_script_sha(&made));
    if (script != NULL)
        return script;
    struct base_bytes body = text;
    if (!router_script_read_shebang(&body, error, &made.access) ||
        !router_script_compile(body, false /* is_library */, &made.bytecode, error))
        return NULL;
    base_builder_append(&made.text, text);

    scripts->cache_size += size_of(&made);
    while (scripts->cache_size > scripts->config.cache_size_max && scripts->by_use != NULL)
        drop_oldest(scripts);
    script = base_alloc(scripts->allocator, sizeof(*script));
    *script = made;
    script->reference_count = 2;
    script->serial = ++scripts->serial_last;
    base_hash_table_add(&scripts->by_sha, base_hash(router_script_sha(script)),
                        base_hash_pointer(script));
    DL_APPEND(scripts->by_use, script);
    return script;
}

static struct router_script *by_sha(const struct router_scripts *scripts, struct base_bytes sha)
{
    struct base_hash_search search = base_hash_table_search(&scripts->by_sha, base_hash(sha));
    while (base_hash_search_next(&search)) {
        if (base_bytes_equal(router_script_sha(search.item.pointer), sha))
            return search.item.pointer;
    }
    return NULL;
}

struct router_script *router_scripts_find(struct router_scripts *scripts, struct base_bytes sha)
{
    char lower[ROUTER_SCRIPT_SHA_SIZE];
    if (sha.size != sizeof(lower))
        return NULL;
    for (size_t i = 0; i < sizeof(lower); i++)
        lower[i] = (char)tolower(sha.data[i]);
    struct router_script *script = by_sha(scripts, base_bytes_of(lower, sizeof(lower)));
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
    base_hash_table_fini(&scripts->by_sha);
    router_vm_free_spares(scripts);
}

size_t router_scripts_count(const struct router_scripts *scripts)
{
    return scripts->by_sha.count;
}

size_t router_scripts_memory(const struct router_scripts *scripts)
{
    return scripts->cache_size + scripts->heap_size;
}

struct router_script *router_script_hold(struct router_script *script)
{
    script->reference_count++;
    return script;
}

void router_script_release(struct router_script *script)
{
    if (script == NULL || --script->reference_count > 0)
        return;
    if (script->library != NULL)
        router_library_free(script);
    base_builder_fini(&script->bytecode);
    base_builder_fini(&script->text);
    base_free(script->scripts->allocator, script, sizeof(*script));
}

struct base_bytes router_script_text(const struct router_script *script)
{
    return base_builder_bytes(&script->text);
}

struct base_bytes router_script_sha(const struct router_script *script)
{
    return base_bytes_of(script->sha, ROUTER_SCRIPT_SHA_SIZE);
}

enum router_script_access router_script_access(const struct router_script *script)
{
    return script->access;
}

struct router_script_note *router_script_note(struct router_script *script)
{
    return &script->note;
}
