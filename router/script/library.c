/* Small functions that the libraries share. */
#include "router/script/script_int.h"

struct base_builder *router_lua_scratch(lua_State *lua)
{
    struct base_builder *scratch = &router_vm_of(lua)->scratch;
    base_builder_clear(scratch);
    return scratch;
}

void router_lua_append(lua_State *lua, struct base_builder *out, struct base_bytes bytes)
{
    base_builder_append(out, bytes);
    router_lua_spend(lua, 2 + bytes.size / ROUTER_LUA_BYTES_PER_UNIT);
}

void router_lua_push_scratch(lua_State *lua)
{
    struct base_builder *scratch = &router_vm_of(lua)->scratch;
    lua_pushlstring(lua, scratch->size > 0 ? (const char *)scratch->data : "", scratch->size);
    base_builder_clear(scratch);
}

void router_lua_push_bytes(lua_State *lua, struct base_bytes bytes)
{
    lua_pushlstring(lua, bytes.size > 0 ? (const char *)bytes.data : "", bytes.size);
    router_lua_spend(lua, ROUTER_LUA_VALUE_UNITS + bytes.size / ROUTER_LUA_BYTES_PER_UNIT);
}

struct base_bytes router_lua_check_bytes(lua_State *lua, int index)
{
    size_t size;
    const char *data = luaL_checklstring(lua, index, &size);
    return base_bytes_of(data, size);
}

int64_t router_lua_integer_of(lua_Number number)
{
    return number >= -0x1p63 && number < 0x1p63 ? (int64_t)number : INT64_MIN;
}

int64_t router_lua_signed_of(uint64_t bits, size_t size)
{
    uint64_t sign = (uint64_t)1 << (8 * size - 1);
    return (int64_t)((bits ^ sign) - sign);
}

union real {
    float narrow;
    uint32_t narrow_bits;
    double wide;
    uint64_t wide_bits;
};

lua_Number router_lua_float_of(uint64_t bits, size_t size)
{
    if (size == sizeof(float))
        return (union real){.narrow_bits = (uint32_t)bits}.narrow;
    return (union real){.wide_bits = bits}.wide;
}

uint64_t router_lua_float_bits(lua_Number number, size_t size)
{
    if (size == sizeof(float))
        return (union real){.narrow = (float)number}.narrow_bits;
    return (union real){.wide = number}.wide_bits;
}

void router_lua_replace(lua_State *lua, const luaL_Reg *functions)
{
    for (; functions->name != NULL; functions++) {
        lua_getfield(lua, -1, functions->name);
        lua_pushcclosure(lua, functions->func, 1);
        lua_setfield(lua, -2, functions->name);
    }
}

int router_lua_call_original(lua_State *lua)
{
    /* Without a frame of its own, the function's errors have the usual name and line. */
    return lua_tocfunction(lua, lua_upvalueindex(1))(lua);
}

void router_lua_parse_number(lua_State *lua, int index)
{
    if (lua_type(lua, index) != LUA_TSTRING)
        return;
    router_lua_spend(lua, ROUTER_LUA_VALUE_UNITS + lua_objlen(lua, index) / 4);
    if (lua_isnumber(lua, index)) {
        lua_pushnumber(lua, lua_tonumber(lua, index));
        lua_replace(lua, index);
    }
}

int router_lua_call_with_numbers(lua_State *lua)
{
    int count = lua_gettop(lua);
    router_lua_spend(lua, (size_t)count);
    for (int i = 1; i <= count; i++)
        router_lua_parse_number(lua, i);
    return router_lua_call_original(lua);
}

void router_lua_set_text(lua_State *lua, const char *name, const char *text)
{
    lua_pushstring(lua, text);
    lua_setfield(lua, -2, name);
}
