/* cjson.decode. As in Redis, the text ends at its first NUL. */
#include <ctype.h>
#include <stdlib.h>

#include "lib/base/hex.h"
#include "router/script/library_int.h"

/* The first six are in the order of `punctuation`. */
enum token {
    OBJECT_BEGIN,
    OBJECT_END,
    ARRAY_BEGIN,
    ARRAY_END,
    COLON,
    COMMA,
    STRING,
    NUMBER,
    BOOLEAN,
    NOTHING,
    END,
    INVALID
};
static const char punctuation[] = "{}[]:,";
static const char token_names[][12] = {"T_OBJ_BEGIN", "T_OBJ_END", "T_ARR_BEGIN", "T_ARR_END",
                                       "T_COLON",     "T_COMMA",   "T_STRING",    "T_NUMBER",
                                       "T_BOOLEAN",   "T_NULL",    "T_END"};

struct decoder {
    lua_State *lua;
    const struct router_json_settings *settings;
    const char *text, *at;
    enum token token; /* The last one. If it has a value, that is on the stack. */
    const char *token_at;
    const char *problem; /* For INVALID. */
};

static void read_value(struct decoder *decoder, int depth);

static enum token invalid(struct decoder *decoder, const char *problem)
{
    decoder->token_at = decoder->at;
    decoder->problem = problem;
    return INVALID;
}

/* Reads an escape with "u" and four hex digits. -1: there is none. */
static int32_t code_unit_at(const char *at)
{
    if (at[0] != '\\' || at[1] != 'u')
        return -1;
    int32_t unit = 0;
    for (int i = 2; i < 6; i++) {
        int digit = base_hex_digit((uint8_t)at[i]);
        if (digit < 0)
            return -1;
        unit = 16 * unit + digit;
    }
    return unit;
}

/* Converts one character from UTF-16 to UTF-8. */
static bool read_unicode(struct decoder *decoder, struct base_builder *out)
{
    enum { HIGH = 0xd800, LOW = 0xdc00, LOW_END = 0xe000, ESCAPE_SIZE = 6 };
    int32_t code = code_unit_at(decoder->at);
    if (code < 0 || (code >= LOW && code < LOW_END))
        return false;
    if (code >= HIGH && code < LOW) {
        int32_t low = code_unit_at(decoder->at + ESCAPE_SIZE);
        if (low < LOW || low >= LOW_END)
            return false;
        code = 0x10000 + ((code - HIGH) << 10) + (low - LOW);
        decoder->at += ESCAPE_SIZE;
    }
    decoder->at += ESCAPE_SIZE;

    static const uint8_t leads[] = {0, 0xc0, 0xe0, 0xf0};
    int last = (code >= 0x80) + (code >= 0x800) + (code >= 0x10000);
    uint8_t *bytes = base_builder_grow(out, (size_t)last + 1);
    for (int i = last; i > 0; i--, code >>= 6)
        bytes[i] = (uint8_t)(0x80 | (code & 0x3f));
    bytes[0] = (uint8_t)(leads[last] | code);
    return true;
}

static enum token read_string(struct decoder *decoder)
{
    static const char bytes[] = "\"\\/\b\f\n\r\t", names[] = "\"\\/bfnrt";
    struct base_builder *out = router_lua_scratch(decoder->lua);
    for (decoder->at++;;) {
        size_t size = strcspn(decoder->at, "\"\\");
        router_lua_append(decoder->lua, out, base_bytes_of(decoder->at, size));
        decoder->at += size;
        if (*decoder->at == '"')
            break;
        if (*decoder->at == '\0')
            return invalid(decoder, "unexpected end of string");
        const char *name = memchr(names, decoder->at[1], sizeof(names) - 1);
        if (name != NULL) {
            *base_builder_grow(out, 1) = (uint8_t)bytes[name - names];
            decoder->at += 2;
        } else if (decoder->at[1] != 'u') {
            return invalid(decoder, "invalid escape code");
        } else if (!read_unicode(decoder, out)) {
            return invalid(decoder, "invalid unicode escape code");
        }
    }
    decoder->at++;
    router_lua_push_scratch(decoder->lua);
    return STRING;
}

static bool begins_in_any_case(const char *at, const char *word)
{
    for (; *word != '\0' && tolower((uint8_t)*at) == *word; at++)
        word++;
    return *word == '\0';
}

/* Whether the text begins like a number that C allows and JSON does not. */
static bool is_extension(const char *at)
{
    const char *digits = at + (*at == '-');
    return *at == '+' || (digits[0] == '0' && isdigit((uint8_t)digits[1])) ||
           begins_in_any_case(digits, "0x") || begins_in_any_case(digits, "inf") ||
           begins_in_any_case(digits, "nan");
}

static enum token read_number(struct decoder *decoder)
{
    bool is_numeric = *decoder->at == '-' || isdigit((uint8_t)*decoder->at);
    bool is_allowed = is_extension(decoder->at)
                          ? decoder->settings->decode_invalid_numbers == ROUTER_JSON_ON
                          : is_numeric;
    if (!is_allowed)
        return invalid(decoder, is_numeric ? "invalid number" : "invalid token");
    char *end;
    lua_pushnumber(decoder->lua, strtod(decoder->at, &end));
    if (end == decoder->at)
        return invalid(decoder, "invalid number");
    decoder->at = end;
    return NUMBER;
}

static bool skip_word(struct decoder *decoder, const char *word)
{
    if (strncmp(decoder->at, word, strlen(word)) != 0)
        return false;
    decoder->at += strlen(word);
    return true;
}

static enum token read_token(struct decoder *decoder)
{
    char first = *decoder->at;
    if (first == '\0')
        return END;
    if (first == '"')
        return read_string(decoder);
    const char *mark = strchr(punctuation, first);
    if (mark != NULL) {
        decoder->at++;
        return (enum token)(mark - punctuation);
    }
    if (skip_word(decoder, "true") || skip_word(decoder, "false")) {
        lua_pushboolean(decoder->lua, first == 't');
        return BOOLEAN;
    }
    if (skip_word(decoder, "null")) {
        lua_pushlightuserdata(decoder->lua, NULL);
        return NOTHING;
    }
    return read_number(decoder);
}

static enum token advance(struct decoder *decoder)
{
    const char *begin = decoder->at;
    decoder->at += strspn(decoder->at, " \t\r\n");
    decoder->token_at = decoder->at;
    decoder->token = read_token(decoder);
    router_lua_spend(decoder->lua, ROUTER_LUA_VALUE_UNITS + (size_t)(decoder->at - begin) / 16);
    return decoder->token;
}

static void expect(const struct decoder *decoder, bool condition, const char *expected)
{
    if (!condition)
        luaL_error(decoder->lua, "Expected %s but found %s at character %d", expected,
                   decoder->token == INVALID ? decoder->problem : token_names[decoder->token],
                   (int)(decoder->token_at - decoder->text + 1));
}

static void read_table(struct decoder *decoder, enum token close, int depth)
{
    lua_State *lua = decoder->lua;
    if (depth > decoder->settings->decode_depth_max || depth > ROUTER_JSON_DEPTH_MAX ||
        !lua_checkstack(lua, 8))
        luaL_error(lua, "Found too many nested data structures (%d) at character %d", depth,
                   (int)(decoder->at - decoder->text));
    lua_newtable(lua);
    if (close == ARRAY_END && decoder->settings->marks_arrays) {
        lua_createtable(lua, 0, 1);
        lua_pushboolean(lua, true);
        lua_setfield(lua, -2, ROUTER_JSON_ARRAY_MARK);
        lua_setmetatable(lua, -2);
    }
    if (advance(decoder) == close)
        return;
    for (int index = 1;; index++) {
        if (close == OBJECT_END) {
            expect(decoder, decoder->token == STRING, "object key string");
            expect(decoder, advance(decoder) == COLON, "colon");
            advance(decoder);
            read_value(decoder, depth);
            lua_rawset(lua, -3);
        } else {
            read_value(decoder, depth);
            lua_rawseti(lua, -2, index);
        }
        if (advance(decoder) == close)
            return;
        expect(decoder, decoder->token == COMMA,
               close == OBJECT_END ? "comma or object end" : "comma or array end");
        advance(decoder);
    }
}

/* Completes the value that begins with the last token. */
static void read_value(struct decoder *decoder, int depth)
{
    if (decoder->token == OBJECT_BEGIN)
        read_table(decoder, OBJECT_END, depth + 1);
    else if (decoder->token == ARRAY_BEGIN)
        read_table(decoder, ARRAY_END, depth + 1);
    else
        expect(decoder, decoder->token >= STRING && decoder->token <= NOTHING, "value");
}

void router_json_decode(lua_State *lua, const struct router_json_settings *settings)
{
    size_t size;
    const char *text = luaL_checklstring(lua, 1, &size);
    if (size >= 2 && memchr(text, '\0', 2) != NULL)
        luaL_error(lua, "JSON parser does not support UTF-16 or UTF-32");
    struct decoder decoder = {.lua = lua, .settings = settings, .text = text, .at = text};
    advance(&decoder);
    read_value(&decoder, 0);
    expect(&decoder, advance(&decoder) == END, "the end");
}
