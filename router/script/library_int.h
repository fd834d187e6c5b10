/*
 * router/script/library_int -- the libraries that scripts call, and what they share.
 *
 * A run may be dropped at any allocation and in any router_lua_spend, without unwinding. So a
 * library keeps memory only in Lua's values and in the scratch buffer.
 */
#ifndef TORC_ROUTER_SCRIPT_LIBRARY_INT_H
#define TORC_ROUTER_SCRIPT_LIBRARY_INT_H

#include <lua5.1/lauxlib.h>
#include <lua5.1/lua.h>

#include "lib/base/builder.h"

/* ---- slice.c ---- */

/* A unit of work is about one instruction of Lua, or 10 ns. */
enum {
    ROUTER_LUA_BYTES_PER_UNIT = 32, /* For bytes that are copied. */
    ROUTER_LUA_VALUE_UNITS = 8,     /* To read or write one value through Lua's interface. */
    ROUTER_LUA_NUMBER_UNITS = 32,   /* To print or parse a number. */
};

/* Counts work. May stop the run, collect garbage, or fail the run and never return. */
void router_lua_spend(lua_State *lua, size_t units);
/* The same for the instructions of one period of the hook. */
void router_lua_spend_period(lua_State *lua);
/* Tells the engine which coroutine runs from now on. */
void router_lua_switch_thread(lua_State *thread);
/* Collects all garbage, in slices. */
void router_lua_collect(lua_State *lua);

/* ---- library.c ---- */

/* Returns the run's scratch buffer, emptied. Its user must call no code of the script. */
struct base_builder *router_lua_scratch(lua_State *lua);
/* Appends to a buffer, and counts the work. */
void router_lua_append(lua_State *lua, struct base_builder *out, struct base_bytes bytes);
/* Pushes the scratch buffer as a string, and empties it. */
void router_lua_push_scratch(lua_State *lua);
void router_lua_push_bytes(lua_State *lua, struct base_bytes bytes);
/* Returns a string or number as bytes, with a NUL behind them. Raises an error for other types. */
struct base_bytes router_lua_check_bytes(lua_State *lua, int index);
/* Truncates. NaN and numbers out of range give INT64_MIN, as in Redis on x86-64. */
int64_t router_lua_integer_of(lua_Number number);
/* Returns the value of a two's complement number of 1 to 8 bytes. */
int64_t router_lua_signed_of(uint64_t bits, size_t size);
/* These convert from and to IEEE 754 with 4 or 8 bytes. */
lua_Number router_lua_float_of(uint64_t bits, size_t size);
uint64_t router_lua_float_bits(lua_Number number, size_t size);
/* Sets functions in the table on top of the stack. Each can call the function that it replaces
 * with router_lua_call_original, if that function has no upvalues. */
void router_lua_replace(lua_State *lua, const luaL_Reg *functions);
int router_lua_call_original(lua_State *lua);
/* Converts an argument to a number if it is a numeric string, and counts the work. */
void router_lua_parse_number(lua_State *lua, int index);
/* Replaces a function that takes many numbers, each of which may be a long string. */
int router_lua_call_with_numbers(lua_State *lua);
/* Sets a field of the table on top of the stack. */
void router_lua_set_text(lua_State *lua, const char *name, const char *text);

/* ---- readonly.c ---- */

/* Replaces the table on top of the stack by a read-only view of it. */
void router_lua_protect(lua_State *lua);
/* Raises an error if the value is such a view. */
void router_lua_check_writable(lua_State *lua, int index);

/* ---- json.c, json_encode.c, json_decode.c ---- */

enum { ROUTER_JSON_DEPTH_MAX = 2000 }; /* Protects the C stack, whatever the settings say. */
enum { ROUTER_JSON_OFF, ROUTER_JSON_ON, ROUTER_JSON_AS_NULL };

/* A table whose metatable has this field is encoded as an array, even if it is empty. */
#define ROUTER_JSON_ARRAY_MARK "__is_cjson_array"

struct router_json_settings {
    int sparse_convert, sparse_ratio, sparse_safe;
    int encode_depth_max, decode_depth_max;
    int encode_invalid_numbers, decode_invalid_numbers;
    int precision;
    int marks_arrays; /* Decoded arrays get a metatable with ROUTER_JSON_ARRAY_MARK. */
    int keep_buffer;  /* Has no effect. */
};

struct router_json_settings router_json_defaults(void);
/* These convert the only value on the stack, and push the result. */
void router_json_encode(lua_State *lua, const struct router_json_settings *settings);
void router_json_decode(lua_State *lua, const struct router_json_settings *settings);

/* ---- pattern.c ---- */

enum { ROUTER_CAPTURE_OPEN = -1, ROUTER_CAPTURE_POSITION = -2 };

struct router_pattern {
    lua_State *lua;
    const uint8_t *begin, *end; /* The subject. */
    size_t work;                /* Units that are not spent yet. */
    int depth, capture_count;
    struct router_capture {
        const uint8_t *begin;
        ptrdiff_t size; /* Or one of the two constants. */
    } captures[LUA_MAXCAPTURES];
};

/* Matches `pattern`, which ends with NUL, exactly at `at`. Returns the match's end, or NULL. */
const uint8_t *router_pattern_match(struct router_pattern *match, const uint8_t *at,
                                    const uint8_t *pattern);

/* ---- Each of these sets its functions in the table on top of the stack. ---- */

void router_lua_open_basic(lua_State *lua);
void router_lua_open_bit(lua_State *lua);
void router_lua_open_coroutine(lua_State *lua);
void router_lua_open_json(lua_State *lua);
void router_lua_open_load(lua_State *lua);
void router_lua_open_math(lua_State *lua);
void router_lua_open_msgpack(lua_State *lua);
void router_lua_open_readonly(lua_State *lua);
void router_lua_open_redis(lua_State *lua);
void router_lua_open_string(lua_State *lua);
void router_lua_open_struct(lua_State *lua);
void router_lua_open_table(lua_State *lua);

#endif /* TORC_ROUTER_SCRIPT_LIBRARY_INT_H */
