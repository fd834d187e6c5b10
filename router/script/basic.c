/* The basic functions that differ from stock Lua's. */
#include "router/script/library_int.h"

/* As in Redis, an error {err = text} is returned as its text. */
static int protected_call(lua_State *lua)
{
    luaL_checkany(lua, 1);
    lua_pushboolean(lua, true);
    lua_insert(lua, 1);
    if (lua_pcall(lua, lua_gettop(lua) - 2, LUA_MULTRET, 0) == 0)
        return lua_gettop(lua);
    router_lua_spend(lua, ROUTER_LUA_NUMBER_UNITS);
    lua_pushboolean(lua, false);
    lua_replace(lua, 1);
    if (lua_istable(lua, 2)) {
        lua_getfield(lua, 2, "err");
        if (lua_isstring(lua, 3))
            lua_replace(lua, 2);
    }
    return lua_gettop(lua);
}

/* Stock Lua's count overflows for large ranges (CVE-2025-46817). */
static int unpack(lua_State *lua)
{
    luaL_checktype(lua, 1, LUA_TTABLE);
    int64_t first = luaL_optint(lua, 2, 1);
    int64_t last = lua_isnoneornil(lua, 3) ? (int)lua_objlen(lua, 1) : luaL_checkint(lua, 3);
    int64_t count = last < first ? 0 : last - first + 1;
    if (count > LUAI_MAXCSTACK || !lua_checkstack(lua, (int)count))
        return luaL_error(lua, "too many results to unpack");
    for (int64_t i = first; i <= last; i++)
        lua_rawgeti(lua, 1, (int)i);
    router_lua_spend(lua, (size_t)count);
    return (int)count;
}

/* Ignores settings of the collector, because they would outlive the run. */
static int collect_garbage(lua_State *lua)
{
    enum { COLLECT, STEP, COUNT, STOP, RESTART, SET_PAUSE, SET_STEP };
    const char *const names[] = {"collect", "step",     "count",      "stop",
                                 "restart", "setpause", "setstepmul", NULL};
    int option = luaL_checkoption(lua, 1, "collect", names);
    if (option == COUNT)
        return router_lua_call_original(lua);
    if (option == COLLECT || option == STEP)
        router_lua_collect(lua);
    if (option == STEP)
        lua_pushboolean(lua, true);
    else
        lua_pushinteger(lua, option >= SET_PAUSE ? LUAI_GCPAUSE : 0);
    return 1;
}

static int to_number(lua_State *lua)
{
    if (lua_type(lua, 1) == LUA_TSTRING)
        router_lua_spend(lua, ROUTER_LUA_VALUE_UNITS + lua_objlen(lua, 1) / 4);
    return router_lua_call_original(lua);
}

void router_lua_open_basic(lua_State *lua)
{
    const luaL_Reg functions[] = {
        {"collectgarbage", collect_garbage},
        {"pcall", protected_call},
        {"tonumber", to_number},
        {"unpack", unpack},
        {0},
    };
    router_lua_replace(lua, functions);
}
