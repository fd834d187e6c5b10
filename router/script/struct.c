/* The table `struct`: packs values by a format, with the sizes and byte order of x86-64. */
#include <ctype.h>

#include "router/script/library_int.h"

enum { INTEGER_SIZE_MAX = 32, NATIVE_ALIGNMENT = 8 };

struct format {
    lua_State *lua;
    const char *at;
    bool is_big_endian;
    size_t alignment;
};

struct field {
    enum kind { SETTING, PADDING, SIGNED, UNSIGNED, FLOAT, CHARS, TERMINATED } kind;
    size_t size; /* 0 for a string whose size is not fixed. */
};

static struct format format_of(lua_State *lua)
{
    return (struct format){.lua = lua, .at = luaL_checkstring(lua, 1), .alignment = 1};
}

static size_t read_size(struct format *format, size_t otherwise)
{
    size_t size = isdigit((uint8_t)*format->at) ? 0 : otherwise;
    for (; isdigit((uint8_t)*format->at); format->at++) {
        size = 10 * size + (size_t)(*format->at - '0');
        if (size > INT_MAX)
            luaL_error(format->lua, "integral size overflow");
        router_lua_spend(format->lua, 1);
    }
    return size;
}

static void read_setting(struct format *format, char letter)
{
    if (letter == '<' || letter == '>') {
        format->is_big_endian = letter == '>';
    } else if (letter == '!') {
        format->alignment = read_size(format, NATIVE_ALIGNMENT);
        if (format->alignment == 0 || (format->alignment & (format->alignment - 1)) != 0)
            luaL_error(format->lua, "alignment %d is not a power of 2", (int)format->alignment);
    } else if (letter != ' ') {
        luaL_argerror(format->lua, 1,
                      lua_pushfstring(format->lua, "invalid format option '%c'", letter));
    }
}

static struct field read_field(struct format *format)
{
    static const struct {
        char letter;
        struct field field;
    } fixed[] = {
        {'b', {SIGNED, 1}}, {'B', {UNSIGNED, 1}}, {'h', {SIGNED, 2}},     {'H', {UNSIGNED, 2}},
        {'l', {SIGNED, 8}}, {'L', {UNSIGNED, 8}}, {'T', {UNSIGNED, 8}},   {'f', {FLOAT, 4}},
        {'d', {FLOAT, 8}},  {'x', {PADDING, 1}},  {'s', {TERMINATED, 0}},
    };
    router_lua_spend(format->lua, ROUTER_LUA_VALUE_UNITS);
    char letter = *format->at++;
    for (size_t i = 0; i < sizeof(fixed) / sizeof(fixed[0]); i++) {
        if (fixed[i].letter == letter)
            return fixed[i].field;
    }
    if (letter == 'c')
        return (struct field){CHARS, read_size(format, 1)};
    if (letter == 'i' || letter == 'I') {
        size_t size = read_size(format, 4);
        if (size > INTEGER_SIZE_MAX)
            luaL_error(format->lua, "integral size %d is larger than limit of %d", (int)size,
                       INTEGER_SIZE_MAX);
        return (struct field){letter == 'i' ? SIGNED : UNSIGNED, size};
    }
    read_setting(format, letter);
    return (struct field){SETTING, 0};
}

/* Returns the number of bytes that align a field at `offset`. */
static size_t gap_before(const struct format *format, struct field field, size_t offset)
{
    if (field.size == 0 || field.kind == CHARS)
        return 0;
    size_t unit = field.size < format->alignment ? field.size : format->alignment;
    return (unit - (offset & (unit - 1))) & (unit - 1);
}

/* Returns the offset in a field of the byte that is worth 256^rank. */
static size_t place_of(const struct format *format, struct field field, size_t rank)
{
    return format->is_big_endian ? field.size - 1 - rank : rank;
}

static void pack_number(const struct format *format, struct field field, lua_Number number,
                        struct base_builder *out)
{
    uint64_t bits;
    if (field.kind == FLOAT)
        bits = router_lua_float_bits(number, field.size);
    else if (number >= 0)
        bits = number < 0x1p64 ? (uint64_t)number : 0;
    else
        bits = (uint64_t)router_lua_integer_of(number);
    uint8_t bytes[INTEGER_SIZE_MAX];
    for (size_t rank = 0; rank < field.size; rank++, bits >>= 8)
        bytes[place_of(format, field, rank)] = (uint8_t)bits;
    base_builder_append(out, base_bytes_of(bytes, field.size));
}

static int pack(lua_State *lua)
{
    struct format format = format_of(lua);
    struct base_builder *out = router_lua_scratch(lua);
    lua_pushnil(lua); /* Redis reports a missing value as nil. */
    for (int index = 2; *format.at != '\0';) {
        struct field field = read_field(&format);
        for (size_t gap = gap_before(&format, field, out->size); gap > 0; gap--)
            *base_builder_grow(out, 1) = 0;
        if (field.kind == CHARS || field.kind == TERMINATED) {
            struct base_bytes text = router_lua_check_bytes(lua, index++);
            luaL_argcheck(lua, text.size >= field.size, index, "string too short");
            router_lua_append(lua, out,
                              field.size > 0 ? base_bytes_of(text.data, field.size) : text);
        } else if (field.kind != SETTING && field.kind != PADDING) {
            router_lua_parse_number(lua, index);
            pack_number(&format, field, luaL_checknumber(lua, index++), out);
        }
        if (field.kind == PADDING || field.kind == TERMINATED)
            *base_builder_grow(out, 1) = 0;
    }
    router_lua_push_scratch(lua);
    return 1;
}

static lua_Number unpack_number(const struct format *format, struct field field, const uint8_t *at)
{
    size_t size = field.size < 8 ? field.size : 8;
    uint64_t bits = 0;
    for (size_t rank = 0; rank < size; rank++)
        bits |= (uint64_t)at[place_of(format, field, rank)] << (8 * rank);
    if (field.kind == FLOAT)
        return router_lua_float_of(bits, size);
    if (field.kind == SIGNED && size > 0)
        return (lua_Number)router_lua_signed_of(bits, size);
    return (lua_Number)bits;
}

/* Returns the number of bytes that the string takes. Results begin at index 3. */
static size_t unpack_string(lua_State *lua, struct field field, struct base_bytes rest)
{
    size_t size = field.size;
    if (field.kind == TERMINATED) {
        size = strlen((const char *)rest.data);
        if (size == rest.size)
            luaL_error(lua, "unfinished string in data");
    } else if (size == 0) {
        if (lua_gettop(lua) < 3 || !lua_isnumber(lua, -1))
            luaL_error(lua, "format 'c0' needs a previous size");
        size = (size_t)router_lua_integer_of(lua_tonumber(lua, -1));
        luaL_argcheck(lua, size <= rest.size, 2, "data string too short");
        lua_pop(lua, 1);
    }
    router_lua_push_bytes(lua, base_bytes_of(rest.data, size));
    return size + (field.kind == TERMINATED);
}

static int unpack(lua_State *lua)
{
    struct format format = format_of(lua);
    struct base_bytes input = router_lua_check_bytes(lua, 2);
    size_t position = (size_t)luaL_optinteger(lua, 3, 1), offset = position - 1;
    luaL_argcheck(lua, position > 0, 3, "offset must be 1 or greater");
    lua_settop(lua, 2);
    while (*format.at != '\0') {
        struct field field = read_field(&format);
        offset += gap_before(&format, field, offset);
        luaL_argcheck(lua, offset <= input.size && field.size <= input.size - offset, 2,
                      "data string too short");
        luaL_checkstack(lua, 2, "too many results");
        if (field.kind == CHARS || field.kind == TERMINATED)
            field.size =
                unpack_string(lua, field, base_bytes_of(input.data + offset, input.size - offset));
        else if (field.kind != SETTING && field.kind != PADDING)
            lua_pushnumber(lua, unpack_number(&format, field, input.data + offset));
        offset += field.size;
    }
    lua_pushinteger(lua, (lua_Integer)(offset + 1));
    return lua_gettop(lua) - 2;
}

static int packed_size(lua_State *lua)
{
    struct format format = format_of(lua);
    size_t size = 0;
    while (*format.at != '\0') {
        struct field field = read_field(&format);
        luaL_argcheck(lua, field.kind != TERMINATED, 1, "option 's' has no fixed size");
        luaL_argcheck(lua, field.kind != CHARS || field.size > 0, 1,
                      "option 'c0' has no fixed size");
        size += gap_before(&format, field, size) + field.size;
    }
    lua_pushnumber(lua, (lua_Number)size);
    return 1;
}

void router_lua_open_struct(lua_State *lua)
{
    const luaL_Reg functions[] = {{"pack", pack}, {"size", packed_size}, {"unpack", unpack}, {0}};
    luaL_register(lua, NULL, functions);
}
