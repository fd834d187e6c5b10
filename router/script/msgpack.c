/* The table `cmsgpack`: MessagePack without its binary and extension types, as in Redis. */
#include "router/script/library_int.h"

enum {
    PACK_DEPTH_MAX = 16, /* Deeper tables are packed as nil. */
    UNPACK_DEPTH_MAX = 2000,
};

/* First bytes. A FIX type has a number in its low bits. The wider forms of a type follow it. */
enum {
    FIX_MAP = 0x80,
    FIX_ARRAY = 0x90,
    FIX_STRING = 0xa0,
    NIL = 0xc0,
    NO = 0xc2,
    YES = 0xc3,
    FLOAT_32 = 0xca,
    FLOAT_64 = 0xcb,
    UNSIGNED_8 = 0xcc,
    SIGNED_8 = 0xd0,
    SIGNED_64 = 0xd3,
    STRING_8 = 0xd9,
    ARRAY_16 = 0xdc,
    MAP_16 = 0xde,
    FIX_NEGATIVE = 0xe0,
};

/* ---- Packing ---- */

static void pack_value(lua_State *lua, struct base_builder *out, int depth);

/* Writes a first byte, and the `size` low bytes of a number. */
static void put(struct base_builder *out, uint64_t type, size_t size, uint64_t number)
{
    uint8_t *at = base_builder_grow(out, 1 + size);
    at[0] = (uint8_t)type;
    for (size_t i = size; i > 0; i--, number >>= 8)
        at[i] = (uint8_t)number;
}

/* Uses the narrowest form, from `type` with `size` bytes on, in which `magnitude` fits. */
static void put_narrowest(struct base_builder *out, uint64_t type, size_t size, uint64_t magnitude,
                          uint64_t number)
{
    for (; size < 8 && magnitude >> (8 * size) != 0; size *= 2)
        type++;
    put(out, type, size, number);
}

static void pack_number(struct base_builder *out, lua_Number number)
{
    int64_t integer = router_lua_integer_of(number);
    uint64_t bits = (uint64_t)integer;
    if ((lua_Number)integer != number) {
        size_t size = (float)number == number ? 4 : 8;
        put(out, size == 4 ? FLOAT_32 : FLOAT_64, size, router_lua_float_bits(number, size));
    } else if (integer >= -32 && integer <= 127) {
        put(out, bits, 0, 0);
    } else if (integer > 0) {
        put_narrowest(out, UNSIGNED_8, 1, bits, bits);
    } else {
        put_narrowest(out, SIGNED_8, 1, ~bits << 1, bits);
    }
}

static void pack_string(lua_State *lua, struct base_builder *out, struct base_bytes text)
{
    if (text.size < 32)
        put(out, FIX_STRING + text.size, 0, 0);
    else
        put_narrowest(out, STRING_8, 1, text.size, text.size);
    router_lua_append(lua, out, text);
}

/* A table is an array if its keys are 1 to its count. */
static size_t count_entries(lua_State *lua, bool *ret_is_array)
{
    size_t count = 0, largest = 0;
    for (lua_pushnil(lua); lua_next(lua, -2); lua_pop(lua, 1)) {
        lua_Number key = lua_type(lua, -2) == LUA_TNUMBER ? lua_tonumber(lua, -2) : 0;
        size_t index = key >= 1 && key <= INT_MAX && key == (int)key ? (size_t)key : SIZE_MAX;
        largest = index > largest ? index : largest;
        count++;
        router_lua_spend(lua, ROUTER_LUA_VALUE_UNITS);
    }
    *ret_is_array = largest == count;
    return count;
}

static void pack_table(lua_State *lua, struct base_builder *out, int depth)
{
    luaL_checkstack(lua, 4, "table too deep");
    bool is_array;
    size_t count = count_entries(lua, &is_array);
    if (count < 16)
        put(out, (is_array ? FIX_ARRAY : FIX_MAP) + count, 0, 0);
    else
        put_narrowest(out, is_array ? ARRAY_16 : MAP_16, 2, count, count);
    if (is_array) {
        for (size_t i = 1; i <= count; i++) {
            lua_rawgeti(lua, -1, (int)i);
            pack_value(lua, out, depth);
        }
        return;
    }
    for (lua_pushnil(lua); lua_next(lua, -2);) {
        lua_pushvalue(lua, -2);
        pack_value(lua, out, depth);
        pack_value(lua, out, depth);
    }
}

/* Pops the value. */
static void pack_value(lua_State *lua, struct base_builder *out, int depth)
{
    int type = lua_type(lua, -1);
    router_lua_spend(lua, ROUTER_LUA_VALUE_UNITS);
    if (type == LUA_TSTRING)
        pack_string(lua, out, router_lua_check_bytes(lua, -1));
    else if (type == LUA_TNUMBER)
        pack_number(out, lua_tonumber(lua, -1));
    else if (type == LUA_TBOOLEAN)
        put(out, lua_toboolean(lua, -1) ? YES : NO, 0, 0);
    else if (type == LUA_TTABLE && depth < PACK_DEPTH_MAX)
        pack_table(lua, out, depth + 1);
    else
        put(out, NIL, 0, 0);
    lua_pop(lua, 1);
}

static int pack(lua_State *lua)
{
    int count = lua_gettop(lua);
    luaL_argcheck(lua, count > 0, 0, "MessagePack pack needs input.");
    struct base_builder *out = router_lua_scratch(lua);
    for (int i = 1; i <= count; i++) {
        lua_pushvalue(lua, i);
        pack_value(lua, out, 0);
    }
    router_lua_push_scratch(lua);
    return 1;
}

/* ---- Unpacking ---- */

static void unpack_value(lua_State *lua, struct base_bytes *rest, int depth);

static struct base_bytes take(lua_State *lua, struct base_bytes *rest, size_t size)
{
    if (size > rest->size)
        luaL_error(lua, "Missing bytes in input.");
    struct base_bytes taken = base_bytes_of(rest->data, size);
    *rest = base_bytes_of(rest->data + size, rest->size - size);
    return taken;
}

static uint64_t take_number(lua_State *lua, struct base_bytes *rest, size_t size)
{
    struct base_bytes bytes = take(lua, rest, size);
    uint64_t number = 0;
    for (size_t i = 0; i < size; i++)
        number = number << 8 | bytes.data[i];
    return number;
}

static void unpack_table(lua_State *lua, struct base_bytes *rest, bool is_map, uint64_t count,
                         int depth)
{
    lua_newtable(lua);
    for (uint64_t i = 1; i <= count; i++) {
        if (is_map)
            unpack_value(lua, rest, depth + 1);
        else
            lua_pushnumber(lua, (lua_Number)i);
        unpack_value(lua, rest, depth + 1);
        lua_rawset(lua, -3);
    }
}

/* As in Redis, an unsigned number from 2^63 on becomes negative. */
static lua_Number unpack_number(lua_State *lua, struct base_bytes *rest, uint8_t type)
{
    size_t size = (size_t)1 << (type & 3);
    uint64_t bits = take_number(lua, rest, size);
    if (type <= FLOAT_64)
        return router_lua_float_of(bits, size);
    return (lua_Number)router_lua_signed_of(bits, type >= SIGNED_8 ? size : 8);
}

static void unpack_value(lua_State *lua, struct base_bytes *rest, int depth)
{
    if (depth > UNPACK_DEPTH_MAX || !lua_checkstack(lua, 4))
        luaL_error(lua, "stack overflow (too many return values at once; use unpack_one or "
                        "unpack_limit instead.)");
    router_lua_spend(lua, ROUTER_LUA_VALUE_UNITS);
    uint8_t type = take(lua, rest, 1).data[0];
    if (type < FIX_MAP || type >= FIX_NEGATIVE)
        lua_pushinteger(lua, router_lua_signed_of(type, 1));
    else if (type < FIX_STRING)
        unpack_table(lua, rest, type < FIX_ARRAY, type & 15, depth);
    else if (type < NIL)
        router_lua_push_bytes(lua, take(lua, rest, type & 31));
    else if (type == NIL)
        lua_pushnil(lua);
    else if (type == NO || type == YES)
        lua_pushboolean(lua, type == YES);
    else if (type >= FLOAT_32 && type <= SIGNED_64)
        lua_pushnumber(lua, unpack_number(lua, rest, type));
    else if (type >= ARRAY_16)
        unpack_table(lua, rest, type >= MAP_16, take_number(lua, rest, type & 1 ? 4 : 2), depth);
    else if (type >= STRING_8)
        router_lua_push_bytes(lua,
                              take(lua, rest, take_number(lua, rest, 1U << (type - STRING_8))));
    else
        luaL_error(lua, "Bad data format in input.");
}

/* Returns the next offset or -1, and up to `limit` values. If both numbers are 0, it returns all
 * values and no offset. */
static int unpack_some(lua_State *lua, lua_Integer limit, lua_Integer offset)
{
    struct base_bytes input = router_lua_check_bytes(lua, 1), rest = input;
    if (offset < 0 || limit < 0) /* Redis prints the size as the limit. */
        luaL_error(lua, "Invalid request to unpack with offset of %d and limit of %d.", (int)offset,
                   (int)input.size);
    if ((size_t)offset > input.size)
        luaL_error(lua, "Start offset %d greater than input length %d.", (int)offset,
                   (int)input.size);
    take(lua, &rest, (size_t)offset);
    lua_settop(lua, 1);
    bool is_all = limit == 0 && offset == 0;
    int count = 0;
    for (; rest.size > 0 && (is_all || count < limit); count++)
        unpack_value(lua, &rest, 0);
    lua_pushinteger(lua, rest.size == 0 ? -1 : rest.data - input.data);
    lua_replace(lua, 1);
    return is_all ? count : count + 1;
}

static int unpack_all(lua_State *lua)
{
    return unpack_some(lua, 0, 0);
}

static int unpack_one(lua_State *lua)
{
    return unpack_some(lua, 1, luaL_optinteger(lua, 2, 0));
}

static int unpack_limit(lua_State *lua)
{
    lua_Integer limit = luaL_checkinteger(lua, 2);
    return unpack_some(lua, limit, luaL_optinteger(lua, 3, 0));
}

void router_lua_open_msgpack(lua_State *lua)
{
    const luaL_Reg functions[] = {
        {"pack", pack},
        {"unpack", unpack_all},
        {"unpack_limit", unpack_limit},
        {"unpack_one", unpack_one},
        {0},
    };
    luaL_register(lua, NULL, functions);
    router_lua_set_text(lua, "_NAME", "cmsgpack");
    router_lua_set_text(lua, "_VERSION", "lua-cmsgpack 0.4.0");
}
