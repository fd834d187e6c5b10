#include "lib/net/fields.h"

#include <string.h>

struct reader {
    const uint8_t *at, *end;
    size_t line;
    char name[NET_FIELD_SIZE];
    bool takes_dashes; /* The last name had no value on its line. */
    net_field_taker *take;
    void *context;
};

/* The next byte, or -1 at the end. */
static int peek(const struct reader *reader, size_t ahead)
{
    return ahead < (size_t)(reader->end - reader->at) ? reader->at[ahead] : -1;
}

static bool skip(struct reader *reader, int byte)
{
    bool found = peek(reader, 0) == byte;
    reader->at += found;
    return found;
}

/* Skips blanks and a comment. Returns whether the line ends there. */
static bool skip_blanks(struct reader *reader)
{
    while (skip(reader, ' ') || skip(reader, '\t') || skip(reader, '\r'))
        ;
    if (peek(reader, 0) == '#') {
        while (peek(reader, 0) != '\n' && peek(reader, 0) >= 0)
            reader->at++;
    }
    return peek(reader, 0) == '\n' || peek(reader, 0) < 0;
}

/* Skips to the next word, on whichever line. False: there is none. */
static bool skip_lines(struct reader *reader)
{
    while (skip_blanks(reader) && skip(reader, '\n'))
        reader->line++;
    return peek(reader, 0) >= 0;
}

/* Reads up to a blank or one of `stops`. The brackets of an IPv6 address stop nothing. */
static bool read_word(struct reader *reader, const char *stops, char word[NET_FIELD_SIZE])
{
    size_t size = 0;
    bool bracketed = false;
    for (int byte; (byte = peek(reader, 0)) > ' ' && byte < 0x7f; reader->at++) {
        if (!bracketed && strchr(stops, byte) != NULL)
            break;
        if (size + 1 == NET_FIELD_SIZE)
            return false;
        bracketed = byte == '[' || (bracketed && byte != ']');
        word[size++] = (char)byte;
    }
    word[size] = '\0';
    return size > 0;
}

static const char *read_value(struct reader *reader)
{
    char value[NET_FIELD_SIZE];
    int quote = skip(reader, '"') ? '"' : skip(reader, '\'') ? '\'' : 0;
    if (!read_word(reader, ",]\"'", value) || (quote != 0 && !skip(reader, quote)))
        return "expected a value of at most 255 characters, without blanks";
    return reader->take(reader->context, reader->name, value);
}

static const char *read_bracketed(struct reader *reader)
{
    while (skip_lines(reader) && !skip(reader, ']')) {
        const char *flaw = read_value(reader);
        if (flaw != NULL)
            return flaw;
        if (!skip_lines(reader) || (!skip(reader, ',') && peek(reader, 0) != ']'))
            return "expected a comma or ]";
    }
    return reader->at[-1] == ']' ? NULL : "expected ]";
}

static const char *read_line(struct reader *reader)
{
    if (reader->takes_dashes && peek(reader, 1) == ' ' && skip(reader, '-')) {
        skip_blanks(reader);
        return read_value(reader);
    }
    bool named = read_word(reader, ":", reader->name);
    if (named && strcmp(reader->name, "---") == 0)
        return NULL;
    if (!named || !skip(reader, ':'))
        return "expected NAME: VALUE";
    reader->takes_dashes = skip_blanks(reader);
    if (reader->takes_dashes)
        return NULL;
    return skip(reader, '[') ? read_bracketed(reader) : read_value(reader);
}

const char *net_fields_read(struct base_bytes text, net_field_taker *take, void *context,
                            size_t *ret_line)
{
    *ret_line = 1;
    if (text.size == 0)
        return NULL;
    struct reader reader = {
        .at = text.data, .end = text.data + text.size, .line = 1, .take = take, .context = context};
    const char *flaw = NULL;
    while (flaw == NULL && skip_lines(&reader)) {
        flaw = read_line(&reader);
        if (flaw == NULL && !skip_blanks(&reader))
            flaw = "expected the end of the line; a list is written as [A, B]";
    }
    *ret_line = reader.line;
    return flaw;
}
