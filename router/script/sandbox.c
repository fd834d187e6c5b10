/* Builds the globals of an interpreter. A script can change nothing that outlives its run. */
#include <lua5.1/lualib.h>

#include "router/script/script_int.h"

#define VALKEY_NAME "server" /* Valkey's second name for the table `redis`. */

int luaopen_bit(lua_State *lua);

static int refuse_unknown_global(lua_State *lua)
{
    if (!lua_isstring(lua, 2))
        return luaL_error(lua,
                          "Second argument to luaProtectedTableError must be a string or number");
    return luaL_error(lua, "Script attempted to access nonexistent global variable '%s'",
                      lua_tostring(lua, 2));
}

static void open_stock_libraries(lua_State *lua)
{
    const lua_CFunction openers[] = {luaopen_base, luaopen_table, luaopen_string, luaopen_math,
                                     luaopen_bit};
    for (size_t i = 0; i < sizeof(openers) / sizeof(openers[0]); i++) {
        lua_pushcfunction(lua, openers[i]);
        lua_call(lua, 0, 0);
    }
    /* These reach files, the environments of shared functions, and finalizers. */
    static const char removed[][9] = {"dofile",  "loadfile", "print",
                                      "getfenv", "setfenv",  "newproxy"};
    for (size_t i = 0; i < sizeof(removed) / sizeof(removed[0]); i++) {
        lua_pushnil(lua);
        lua_setglobal(lua, removed[i]);
    }
}

static void open_library(lua_State *lua, const char *name, void (*open)(lua_State *lua))
{
    luaL_findtable(lua, LUA_GLOBALSINDEX, name, 0);
    open(lua);
    router_lua_protect(lua);
    lua_setglobal(lua, name);
}

/* Pops a value and an index. From now on getmetatable(value) is a read-only {__index = index}. */
static void mask_metatable(lua_State *lua)
{
    lua_getmetatable(lua, -2);
    lua_createtable(lua, 0, 1);
    lua_pushvalue(lua, -3);
    lua_setfield(lua, -2, "__index");
    router_lua_protect(lua);
    lua_setfield(lua, -2, "__metatable");
    lua_pop(lua, 3);
}

/* From now on it is an error to read a missing field of the table on top of the stack. */
static void refuse_unknown_fields(lua_State *lua)
{
    lua_createtable(lua, 0, 1);
    lua_pushcfunction(lua, refuse_unknown_global);
    lua_setfield(lua, -2, "__index");
    lua_setmetatable(lua, -2);
}

void router_lua_open_library_globals(lua_State *lua, void (*open)(lua_State *lua))
{
    lua_newtable(lua);
    lua_newtable(lua);
    open(lua);
    refuse_unknown_fields(lua);
    router_lua_protect(lua);
    lua_pushvalue(lua, -1);
    lua_setfield(lua, -3, VALKEY_NAME);
    lua_setfield(lua, -2, "redis");
    refuse_unknown_fields(lua);
    lua_rawseti(lua, LUA_REGISTRYINDEX, ROUTER_VM_LIBRARY_GLOBALS);
}

static void protect_globals(lua_State *lua)
{
    lua_pushvalue(lua, LUA_GLOBALSINDEX);
    refuse_unknown_fields(lua);
    router_lua_protect(lua);
    lua_pushvalue(lua, -1);
    lua_setglobal(lua, "_G");
    lua_pushvalue(lua, -1);
    lua_replace(lua, LUA_GLOBALSINDEX);
    lua_pushcfunction(lua, refuse_unknown_global);
    mask_metatable(lua);
}

void router_lua_open_sandbox(lua_State *lua)
{
    open_stock_libraries(lua);
    lua_pushvalue(lua, LUA_GLOBALSINDEX);
    router_lua_open_basic(lua);
    router_lua_open_load(lua);
    router_lua_open_readonly(lua);
    lua_rawseti(lua, LUA_REGISTRYINDEX, ROUTER_VM_GLOBALS);

    open_library(lua, "bit", router_lua_open_bit);
    open_library(lua, "cjson", router_lua_open_json);
    open_library(lua, "cmsgpack", router_lua_open_msgpack);
    open_library(lua, "coroutine", router_lua_open_coroutine);
    open_library(lua, "math", router_lua_open_math);
    open_library(lua, "os", router_lua_open_os);
    open_library(lua, "redis", router_lua_open_redis);
    lua_getglobal(lua, "redis");
    lua_setglobal(lua, VALKEY_NAME);
    open_library(lua, "string", router_lua_open_string);
    open_library(lua, "struct", router_lua_open_struct);
    open_library(lua, "table", router_lua_open_table);

    lua_pushliteral(lua, "");
    lua_getglobal(lua, "string");
    mask_metatable(lua);
    protect_globals(lua);
}
