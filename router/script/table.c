/* The functions of `table`, with their loops cut into slices. A table of 31 entries can have a
 * length of 2^30, so the memory limit does not bound these loops. */
#include "router/script/library_int.h"

static int length_of_first(lua_State *lua)
{
    luaL_checktype(lua, 1, LUA_TTABLE);
    size_t length = lua_objlen(lua, 1);
    luaL_argcheck(lua, length < INT_MAX / 2, 1, "array too big");
    return (int)length;
}

static void move_item(lua_State *lua, int from, int to)
{
    enum { BATCH = 16 };
    lua_rawgeti(lua, 1, from);
    lua_rawseti(lua, 1, to);
    if (from % BATCH == 0)
        router_lua_spend(lua, 2 * BATCH);
}

static int insert_item(lua_State *lua)
{
    int end = length_of_first(lua) + 1, count = lua_gettop(lua);
    if (count != 2 && count != 3)
        return luaL_error(lua, "wrong number of arguments to 'insert'");
    int position = count == 3 ? luaL_checkint(lua, 2) : end;
    router_lua_check_writable(lua, 1);
    for (int i = end; i > position; i--)
        move_item(lua, i - 1, i);
    lua_rawseti(lua, 1, position);
    return 0;
}

static int remove_item(lua_State *lua)
{
    int last = length_of_first(lua), position = luaL_optint(lua, 2, last);
    if (position < 1 || position > last)
        return 0;
    lua_rawgeti(lua, 1, position);
    for (int i = position; i < last; i++)
        move_item(lua, i + 1, i);
    lua_pushnil(lua);
    lua_rawseti(lua, 1, last);
    return 1;
}

static int concat(lua_State *lua)
{
    struct base_bytes separator =
        lua_isnoneornil(lua, 2) ? base_bytes_text("") : router_lua_check_bytes(lua, 2);
    int length = length_of_first(lua);
    int64_t first = luaL_optint(lua, 3, 1), last = luaL_optint(lua, 4, length);
    struct base_builder *out = router_lua_scratch(lua);
    for (int64_t i = first; i <= last; i++) {
        lua_rawgeti(lua, 1, (int)i);
        if (!lua_isstring(lua, -1))
            return luaL_error(lua, "invalid value (%s) at index %d in table for 'concat'",
                              luaL_typename(lua, -1), (int)i);
        router_lua_append(lua, out, router_lua_check_bytes(lua, -1));
        lua_pop(lua, 1);
        if (i < last)
            router_lua_append(lua, out, separator);
    }
    router_lua_push_scratch(lua);
    return 1;
}

static int largest_index(lua_State *lua)
{
    lua_Number largest = 0;
    luaL_checktype(lua, 1, LUA_TTABLE);
    for (lua_pushnil(lua); lua_next(lua, 1); lua_pop(lua, 1)) {
        if (lua_type(lua, -2) == LUA_TNUMBER && lua_tonumber(lua, -2) > largest)
            largest = lua_tonumber(lua, -2);
        router_lua_spend(lua, ROUTER_LUA_VALUE_UNITS);
    }
    lua_pushnumber(lua, largest);
    return 1;
}

static void spend_on_pair(lua_State *lua)
{
    size_t size = 0;
    for (int i = 1; i <= 2; i++)
        size += lua_type(lua, i) == LUA_TSTRING ? lua_objlen(lua, i) : 0;
    router_lua_spend(lua, ROUTER_LUA_VALUE_UNITS + size / ROUTER_LUA_BYTES_PER_UNIT);
}

static int call_metered(lua_State *lua)
{
    spend_on_pair(lua);
    lua_pushvalue(lua, lua_upvalueindex(1));
    lua_insert(lua, 1);
    lua_call(lua, 2, 1);
    return 1;
}

/* The hook sees a callback only if it is written in Lua. */
static int with_callback(lua_State *lua)
{
    if (lua_iscfunction(lua, 2)) {
        lua_settop(lua, 2);
        lua_pushcclosure(lua, call_metered, 1);
    }
    return router_lua_call_original(lua);
}

static int is_less(lua_State *lua)
{
    spend_on_pair(lua);
    lua_pushboolean(lua, lua_lessthan(lua, 1, 2));
    return 1;
}

static int sort(lua_State *lua)
{
    length_of_first(lua);
    if (!lua_isnoneornil(lua, 2))
        return with_callback(lua);
    lua_settop(lua, 1);
    lua_pushcfunction(lua, is_less);
    return router_lua_call_original(lua);
}

void router_lua_open_table(lua_State *lua)
{
    const luaL_Reg functions[] = {
        {"concat", concat},
        {"foreach", with_callback},
        {"foreachi", with_callback},
        {"insert", insert_item},
        {"maxn", largest_index},
        {"remove", remove_item},
        {"sort", sort},
        {0},
    };
    router_lua_replace(lua, functions);
}
