/* The functions of `math` and `bit` that differ from the stock ones. */
#include <math.h>

#include "router/script/script_int.h"

/* The generator is POSIX's lrand48, so a seed gives the same numbers as in Redis. */
void router_lua_seed(struct router_script_run *run, uint32_t seed)
{
    run->random_state = (uint64_t)seed << 16 | 0x330e;
}

static double next_fraction(struct router_script_run *run)
{
    run->random_state = (run->random_state * 0x5deece66d + 11) & 0xffffffffffff;
    return (double)((run->random_state >> 17) % INT32_MAX) / INT32_MAX;
}

static int draw(lua_State *lua)
{
    double number = next_fraction(router_vm_of(lua)->run);
    int count = lua_gettop(lua);
    if (count > 2)
        return luaL_error(lua, "wrong number of arguments");
    if (count > 0) {
        double low = count == 2 ? luaL_checkint(lua, 1) : 1;
        double high = luaL_checkint(lua, count);
        luaL_argcheck(lua, low <= high, count, "interval is empty");
        number = low + floor(number * (high - low + 1));
    }
    lua_pushnumber(lua, number);
    return 1;
}

static int set_seed(lua_State *lua)
{
    router_lua_seed(router_vm_of(lua)->run, (uint32_t)luaL_checkinteger(lua, 1));
    return 0;
}

void router_lua_open_math(lua_State *lua)
{
    const luaL_Reg functions[] = {
        {"max", router_lua_call_with_numbers},
        {"min", router_lua_call_with_numbers},
        {"random", draw},
        {"randomseed", set_seed},
        {0},
    };
    router_lua_replace(lua, functions);
}

/* The stock function overruns its buffer for a width of -2^31 modulo 2^32 (CVE-2024-31449). */
static int to_hex(lua_State *lua)
{
    if (lua_isnumber(lua, 2)) {
        int32_t width = (int32_t)router_lua_integer_of(nearbyint(lua_tonumber(lua, 2)));
        lua_pushinteger(lua, width < -8 ? -8 : width);
        lua_replace(lua, 2);
    }
    return router_lua_call_original(lua);
}

void router_lua_open_bit(lua_State *lua)
{
    const luaL_Reg functions[] = {
        {"band", router_lua_call_with_numbers},
        {"bor", router_lua_call_with_numbers},
        {"bxor", router_lua_call_with_numbers},
        {"tohex", to_hex},
        {0},
    };
    router_lua_replace(lua, functions);
}
