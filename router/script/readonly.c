/*
 * Read-only tables, which stock Lua does not have.
 *
 * A script gets a view: an empty table whose metatable reads from the real table and refuses
 * writes. The registry maps each view to its real table. The functions that ignore metatables are
 * replaced, and none of them returns a real table.
 */
#include "router/script/library_int.h"

static const char refusal[] = "Attempt to modify a readonly table";

static int refuse_write(lua_State *lua)
{
    return luaL_error(lua, refusal);
}

void router_lua_protect(lua_State *lua)
{
    int real = lua_gettop(lua);
    lua_newtable(lua);
    lua_createtable(lua, 0, 2);
    lua_pushvalue(lua, real);
    lua_setfield(lua, -2, "__index");
    lua_pushcfunction(lua, refuse_write);
    lua_setfield(lua, -2, "__newindex");
    lua_setmetatable(lua, -2);

    lua_pushvalue(lua, -1);
    lua_pushvalue(lua, real);
    lua_rawset(lua, LUA_REGISTRYINDEX);
    lua_replace(lua, real);
}

/* Pushes the real table if the value is a view. */
static bool push_real(lua_State *lua, int index)
{
    if (!lua_istable(lua, index))
        return false;
    lua_pushvalue(lua, index);
    lua_rawget(lua, LUA_REGISTRYINDEX);
    if (lua_istable(lua, -1))
        return true;
    lua_pop(lua, 1);
    return false;
}

void router_lua_check_writable(lua_State *lua, int index)
{
    if (push_real(lua, index)) {
        lua_pushstring(lua, refusal);
        lua_error(lua);
    }
}

static int write_unless_view(lua_State *lua)
{
    router_lua_check_writable(lua, 1);
    return router_lua_call_original(lua);
}

static int read_through_view(lua_State *lua)
{
    if (push_real(lua, 1))
        lua_replace(lua, 1);
    return router_lua_call_original(lua);
}

static int get_metatable(lua_State *lua)
{
    if (!push_real(lua, 1))
        return router_lua_call_original(lua);
    if (!luaL_getmetafield(lua, 1, "__metatable"))
        lua_pushnil(lua);
    return 1;
}

void router_lua_open_readonly(lua_State *lua)
{
    const luaL_Reg functions[] = {
        {"getmetatable", get_metatable},     {"next", read_through_view},
        {"rawget", read_through_view},       {"rawset", write_unless_view},
        {"setmetatable", write_unless_view}, {0},
    };
    router_lua_replace(lua, functions);
    /* The upvalue of `pairs` is the iterator that it returns. */
    lua_getfield(lua, -1, "pairs");
    lua_getfield(lua, -2, "next");
    lua_setupvalue(lua, -2, 1);
    lua_pop(lua, 1);
}
