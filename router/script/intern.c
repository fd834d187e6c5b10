/*
 * Makes Lua's strings, with a hash of all their bytes. The linker sends Lua's calls of luaS_newlstr
 * here (lib/base/BUILD). Lua hashes a string nowhere else: tables and the collector use the stored hash.
 */
#include "lib/base/assert.h"
#include "lib/base/hash.h"
#include "router/script/script_int.h"

static_assert(LUA_VERSION_NUM == 501, "the structures below are those of Lua 5.1");

enum {
    /* The collector's two whites. One marks new objects, the other those that it will free. */
    WHITES = 3,
    /* Up to this size the hash is that of Redis, so that pairs() and cjson give the keys of a table
     * in the same order. That hash takes a step for each byte, which is too slow for large values. */
    REDIS_HASH_SIZE_MAX = 256,
};

/* Lua's TString. The bytes and a NUL follow it. */
struct string {
    struct string *next;
    uint8_t type, marks, keyword;
    uint32_t hash;
    size_t size;
};

/* The beginning of Lua's global_State. */
struct interpreter {
    struct string **buckets;
    uint32_t string_count;
    int bucket_count; /* A power of two. */
    lua_Alloc resize;
    void *resize_context;
    uint8_t white;
};

/* The beginning of lua_State. */
struct thread {
    void *next;
    uint8_t type, marks, status;
    void *top, *base;
    struct interpreter *interpreter;
};

/* Lua's own. The first counts the block for the collector. */
void *luaM_realloc_(lua_State *lua, void *block, size_t old_size, size_t size);
void luaS_resize(lua_State *lua, int bucket_count);

struct string *router_lua_intern(lua_State *lua, const char *text,
                                 size_t size) __asm__("__wrap_luaS_newlstr");

static struct interpreter *interpreter_of(lua_State *lua)
{
    return ((struct thread *)(void *)lua)->interpreter;
}

static uint32_t hash_of(struct base_bytes bytes)
{
    if (bytes.size > REDIS_HASH_SIZE_MAX)
        return (uint32_t)base_hash(bytes);
    uint32_t hash = (uint32_t)bytes.size;
    for (size_t i = bytes.size; i-- > 0;)
        hash ^= hash * 32 + hash / 4 + bytes.data[i];
    return hash;
}

static struct string **bucket_of(const struct interpreter *interpreter, uint32_t hash)
{
    return &interpreter->buckets[hash & (uint32_t)(interpreter->bucket_count - 1)];
}

static struct string *string_add(lua_State *lua, struct base_bytes bytes, uint32_t hash)
{
    struct interpreter *interpreter = interpreter_of(lua);
    struct string *string = luaM_realloc_(lua, NULL, 0, sizeof(*string) + bytes.size + 1);
    struct string **bucket = bucket_of(interpreter, hash);
    *string = (struct string){.next = *bucket,
                              .type = LUA_TSTRING,
                              .marks = interpreter->white & WHITES,
                              .hash = hash,
                              .size = bytes.size};
    char *text = (char *)(string + 1);
    if (bytes.size > 0)
        memcpy(text, bytes.data, bytes.size);
    text[bytes.size] = '\0';
    *bucket = string;
    if (++interpreter->string_count > (uint32_t)interpreter->bucket_count &&
        interpreter->bucket_count <= INT32_MAX / 2)
        luaS_resize(lua, 2 * interpreter->bucket_count);
    return string;
}

struct string *router_lua_intern(lua_State *lua, const char *text, size_t size)
{
    const struct interpreter *interpreter = interpreter_of(lua);
    struct base_bytes bytes = base_bytes_of(text, size);
    uint32_t hash = hash_of(bytes);
    struct string *string = *bucket_of(interpreter, hash);
    while (string != NULL && (string->hash != hash ||
                              !base_bytes_equal(base_bytes_of(string + 1, string->size), bytes)))
        string = string->next;
    if (string == NULL)
        return string_add(lua, bytes, hash);
    /* The collector may have found the string unused, and not freed it yet. It is in use again. */
    if ((string->marks & ~interpreter->white & WHITES) != 0)
        string->marks ^= WHITES;
    return string;
}

void router_lua_check_interning(lua_State *lua)
{
    static const char probe[] = "a string of which Lua itself would hash only some bytes";
    const struct interpreter *interpreter = interpreter_of(lua);
    void *context;
    TORC_ASSERT(lua_getallocf(lua, &context) == interpreter->resize);
    TORC_ASSERT(context == interpreter->resize_context);
    lua_pushstring(lua, probe);
    const struct string *string = (const struct string *)(const void *)lua_tostring(lua, -1) - 1;
    TORC_ASSERT(lua_objlen(lua, -1) == strlen(probe));
    TORC_ASSERT(string->hash == hash_of(base_bytes_text(probe)));
    lua_pop(lua, 1);
}
