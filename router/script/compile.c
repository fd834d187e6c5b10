/* Compiles source text: for the cache, and for `load` and `loadstring` in scripts. */
#include <ctype.h>

#include "router/script/script_int.h"

/* The compiler cannot stop for other clients, so its input is limited. Its time grows with the
 * square of the length of a chain of jumps. */
enum { TEXT_SIZE_MAX = 1024 * 1024, JUMPS_MAX = 10000 };

/* Also counts words in comments and strings. */
static size_t count_jumps(struct base_bytes text)
{
    static const char words[][8] = {"and", "or", "elseif", "break"};
    size_t count = 0;
    for (size_t at = 0; at < text.size; at++) {
        struct base_bytes word = base_bytes_of(text.data + at, 0);
        for (; at < text.size && isalpha(text.data[at]); at++)
            word.size++;
        for (size_t i = 0; word.size > 0 && i < sizeof(words) / sizeof(words[0]); i++)
            count += base_bytes_equal(word, base_bytes_text(words[i]));
    }
    return count;
}

/* Pushes the function, or else an error message. */
static bool compile(lua_State *lua, struct base_bytes text, const char *name)
{
    if (text.size > TEXT_SIZE_MAX) {
        lua_pushfstring(lua, "script has more than %d bytes", TEXT_SIZE_MAX);
        return false;
    }
    if (count_jumps(text) > JUMPS_MAX) {
        lua_pushfstring(lua, "script has more than %d of 'and', 'or', 'elseif' and 'break'",
                        JUMPS_MAX);
        return false;
    }
    /* Bytecode can corrupt memory. Behind a blank, its first byte is a syntax error. */
    if (text.size > 0 && text.data[0] == (uint8_t)LUA_SIGNATURE[0])
        text = base_bytes_text(" " LUA_SIGNATURE);
    /* The parser does not protect the name from the collector (CVE-2025-49844). */
    lua_pushstring(lua, name);
    int status = luaL_loadbuffer(lua, (const char *)text.data, text.size, name);
    lua_remove(lua, -2);
    return status == 0;
}

static void *resize(void *context, void *old, size_t old_size, size_t size)
{
    const struct base_allocator *allocator = context;
    if (old == NULL && size == 0)
        return NULL;
    return allocator->resize(allocator->context, old, old_size, size);
}

static int write_piece(lua_State *lua, const void *data, size_t size, void *bytecode)
{
    (void)lua;
    base_builder_append(bytecode, base_bytes_of(data, size));
    return 0;
}

bool router_script_compile(struct base_bytes text, bool is_library, struct base_builder *bytecode,
                           struct base_builder *error)
{
    struct base_allocator allocator = *bytecode->allocator;
    lua_State *lua = lua_newstate(resize, &allocator);
    bool is_compiled = compile(lua, text, is_library ? "@user_function" : "@user_script");
    if (is_compiled) {
        lua_dump(lua, write_piece, bytecode);
    } else {
        base_builder_text(error, is_library ? "ERR Error compiling function: "
                                            : "ERR Error compiling script (new function): ");
        for (const char *at = lua_tostring(lua, -1); *at != '\0'; at++)
            *base_builder_grow(error, 1) = *at == '\r' || *at == '\n' ? ' ' : (uint8_t)*at;
    }
    lua_close(lua);
    return is_compiled;
}

/* Returns nil and the message on top of the stack to the script. */
static int return_failure(lua_State *lua)
{
    lua_pushnil(lua);
    lua_insert(lua, -2);
    return 2;
}

static int return_compiled(lua_State *lua, struct base_bytes text, const char *name)
{
    router_lua_spend(lua, 4 * text.size);
    return compile(lua, text, name) ? 1 : return_failure(lua);
}

static int load_string(lua_State *lua)
{
    struct base_bytes text = router_lua_check_bytes(lua, 1);
    return return_compiled(lua, text, luaL_optstring(lua, 2, (const char *)text.data));
}

/* Gathers all pieces first, so that no code of the script runs inside the parser. */
static int load_pieces(lua_State *lua)
{
    const char *name = luaL_optstring(lua, 2, "=(load)");
    luaL_checktype(lua, 1, LUA_TFUNCTION);
    luaL_Buffer text;
    luaL_buffinit(lua, &text);
    for (size_t size = 0; size <= TEXT_SIZE_MAX;) {
        router_lua_spend(lua, ROUTER_LUA_NUMBER_UNITS);
        lua_pushvalue(lua, 1);
        if (lua_pcall(lua, 0, 1, 0) != 0)
            return return_failure(lua);
        if (!lua_isnil(lua, -1) && !lua_isstring(lua, -1)) {
            luaL_where(lua, 1);
            lua_pushfstring(lua, "%sreader function must return a string", lua_tostring(lua, -1));
            return return_failure(lua);
        }
        if (lua_objlen(lua, -1) == 0) {
            lua_pop(lua, 1);
            break;
        }
        size += lua_objlen(lua, -1);
        luaL_addvalue(&text);
    }
    luaL_pushresult(&text);
    return return_compiled(lua, router_lua_check_bytes(lua, -1), name);
}

void router_lua_open_load(lua_State *lua)
{
    const luaL_Reg functions[] = {{"load", load_pieces}, {"loadstring", load_string}, {0}};
    luaL_register(lua, NULL, functions);
}
