/* The table `cjson` and its settings. Debian's lua-cjson does not fit: it cannot be interrupted, it
 * takes memory from malloc without a limit, and it ends the process when malloc fails. */
#include "router/script/script_int.h"

static void set_functions(lua_State *lua);

struct router_json_settings router_json_defaults(void)
{
    return (struct router_json_settings){
        .sparse_ratio = 2,
        .sparse_safe = 10,
        .encode_depth_max = 1000,
        .decode_depth_max = 1000,
        .decode_invalid_numbers = ROUTER_JSON_ON,
        .precision = 14,
        .keep_buffer = ROUTER_JSON_ON,
    };
}

/* Also fills the arguments up with nil. */
static struct router_json_settings *settings_of(lua_State *lua, int arg_count)
{
    luaL_argcheck(lua, lua_gettop(lua) <= arg_count, arg_count + 1, "found too many arguments");
    lua_settop(lua, arg_count);
    return lua_touserdata(lua, lua_upvalueindex(1));
}

/* Changes a setting unless the argument is nil, and pushes the setting. */
static int number_setting(lua_State *lua, int index, int *setting, int min, int max)
{
    int value = luaL_optint(lua, index, *setting);
    if (value < min || value > max)
        luaL_argerror(lua, 1, lua_pushfstring(lua, "expected integer between %d and %d", min, max));
    *setting = value;
    lua_pushinteger(lua, value);
    return 1;
}

static int switch_setting(lua_State *lua, int *setting, int max)
{
    const char *const names[] = {"off", "on", max == ROUTER_JSON_AS_NULL ? "null" : NULL, NULL};
    *setting = lua_isboolean(lua, 1) ? lua_toboolean(lua, 1)
                                     : luaL_checkoption(lua, 1, names[*setting], names);
    if (*setting == ROUTER_JSON_AS_NULL)
        lua_pushliteral(lua, "null");
    else
        lua_pushboolean(lua, *setting);
    return 1;
}

static int encode_sparse_array(lua_State *lua)
{
    struct router_json_settings *settings = settings_of(lua, 3);
    switch_setting(lua, &settings->sparse_convert, ROUTER_JSON_ON);
    number_setting(lua, 2, &settings->sparse_ratio, 0, INT_MAX);
    number_setting(lua, 3, &settings->sparse_safe, 0, INT_MAX);
    return 3;
}

static int encode_max_depth(lua_State *lua)
{
    return number_setting(lua, 1, &settings_of(lua, 1)->encode_depth_max, 1, INT_MAX);
}

static int decode_max_depth(lua_State *lua)
{
    return number_setting(lua, 1, &settings_of(lua, 1)->decode_depth_max, 1, INT_MAX);
}

static int encode_number_precision(lua_State *lua)
{
    return number_setting(lua, 1, &settings_of(lua, 1)->precision, 1, 14);
}

static int encode_keep_buffer(lua_State *lua)
{
    return switch_setting(lua, &settings_of(lua, 1)->keep_buffer, ROUTER_JSON_ON);
}

static int encode_invalid_numbers(lua_State *lua)
{
    return switch_setting(lua, &settings_of(lua, 1)->encode_invalid_numbers, ROUTER_JSON_AS_NULL);
}

static int decode_invalid_numbers(lua_State *lua)
{
    return switch_setting(lua, &settings_of(lua, 1)->decode_invalid_numbers, ROUTER_JSON_ON);
}

static int decode_array_with_array_mt(lua_State *lua)
{
    return switch_setting(lua, &settings_of(lua, 1)->marks_arrays, ROUTER_JSON_ON);
}

static int encode(lua_State *lua)
{
    luaL_argcheck(lua, lua_gettop(lua) == 1, 1, "expected 1 argument");
    router_json_encode(lua, settings_of(lua, 1));
    return 1;
}

static int decode(lua_State *lua)
{
    luaL_argcheck(lua, lua_gettop(lua) == 1, 1, "expected 1 argument");
    router_json_decode(lua, settings_of(lua, 1));
    return 1;
}

static int new_library(lua_State *lua)
{
    lua_newtable(lua);
    struct router_json_settings *settings = lua_newuserdata(lua, sizeof(*settings));
    *settings = router_json_defaults();
    set_functions(lua);
    return 1;
}

/* Pops the settings, and fills the table below them. */
static void set_functions(lua_State *lua)
{
    const luaL_Reg functions[] = {
        {"decode", decode},
        {"decode_array_with_array_mt", decode_array_with_array_mt},
        {"decode_invalid_numbers", decode_invalid_numbers},
        {"decode_max_depth", decode_max_depth},
        {"encode", encode},
        {"encode_invalid_numbers", encode_invalid_numbers},
        {"encode_keep_buffer", encode_keep_buffer},
        {"encode_max_depth", encode_max_depth},
        {"encode_number_precision", encode_number_precision},
        {"encode_sparse_array", encode_sparse_array},
        {"new", new_library},
        {0},
    };
    luaL_openlib(lua, NULL, functions, 1 /* upvalue */);
    lua_pushlightuserdata(lua, NULL);
    lua_setfield(lua, -2, "null");
    router_lua_set_text(lua, "_NAME", "cjson");
    router_lua_set_text(lua, "_VERSION", "2.1.0");
}

void router_lua_open_json(lua_State *lua)
{
    lua_pushlightuserdata(lua, &router_vm_of(lua)->json);
    set_functions(lua);
}
