#include "admin/data/points/names.h"

#include "lib/base/assert.h"
#include "lib/base/hex.h"

enum { FOLDER_POINTS = 1000, FOLDER_DIGITS = 9, NUMBER_DIGITS = 12, HEX_DIGITS = 16 };

/* Appends the text, and then the number with exactly so many digits. */
static void append(struct admin_history_name *name, const char *text, uint64_t number,
                   unsigned digits)
{
    unsigned radix = digits == HEX_DIGITS ? 16 : 10;
    size_t at = strlen(name->text), size = strlen(text);
    TORC_ASSERT(at + size + digits < sizeof(name->text));
    memcpy(name->text + at, text, size + 1);
    name->text[at + size + digits] = '\0';
    for (unsigned i = digits; i > 0; i--, number /= radix)
        name->text[at + size + i - 1] = BASE_HEX_DIGITS[number % radix];
    TORC_ASSERT(number == 0);
}

/* The opposite. Moves *name behind the number. */
static bool take(const char **name, const char *text, uint64_t *ret_number, unsigned digits)
{
    unsigned radix = digits == HEX_DIGITS ? 16 : 10;
    for (; *text != '\0'; text++, (*name)++) {
        if (**name != *text)
            return false;
    }
    *ret_number = 0;
    for (unsigned i = 0; i < digits; i++, (*name)++) {
        const char *digit = memchr(BASE_HEX_DIGITS, **name, radix);
        if (digit == NULL)
            return false;
        *ret_number = *ret_number * radix + (uint64_t)base_hex_digit((uint8_t)*digit);
    }
    return true;
}

static struct admin_history_name numbered(const char *top, uint64_t number)
{
    struct admin_history_name name = {""};
    append(&name, top, number / FOLDER_POINTS, FOLDER_DIGITS);
    append(&name, "/", number, NUMBER_DIGITS);
    return name;
}

static bool numbered_take(const char **name, const char *top, uint64_t *ret_number)
{
    uint64_t folder;
    return take(name, top, &folder, FOLDER_DIGITS) && take(name, "/", ret_number, NUMBER_DIGITS) &&
           *ret_number > 0 && folder == *ret_number / FOLDER_POINTS;
}

struct admin_history_name admin_history_point_name(uint64_t number)
{
    return numbered(ADMIN_HISTORY_POINTS, number);
}

struct admin_history_name admin_history_object_name(const struct admin_history_object *object)
{
    struct admin_history_name name = numbered(ADMIN_HISTORY_ROWS, object->point);
    append(&name, "-", object->cut, HEX_DIGITS);
    append(&name, "-", object->stream, HEX_DIGITS);
    append(&name, "-", object->offset, HEX_DIGITS);
    return name;
}

struct admin_history_name admin_history_kept_name(struct admin_history_kept kept)
{
    struct admin_history_name name = {""};
    append(&name, ADMIN_HISTORY_KEPT, kept.oldest, NUMBER_DIGITS);
    append(&name, "-", kept.floor, NUMBER_DIGITS);
    return name;
}

bool admin_history_point_name_read(const char *name, uint64_t *ret_number)
{
    uint64_t number;
    if (!numbered_take(&name, ADMIN_HISTORY_POINTS, &number) || *name != '\0')
        return false;
    *ret_number = number;
    return true;
}

bool admin_history_object_name_read(const char *name, struct admin_history_object *ret_object)
{
    struct admin_history_object object = {.size = 0};
    if (!numbered_take(&name, ADMIN_HISTORY_ROWS, &object.point) ||
        !take(&name, "-", &object.cut, HEX_DIGITS) ||
        !take(&name, "-", &object.stream, HEX_DIGITS) ||
        !take(&name, "-", &object.offset, HEX_DIGITS) || *name != '\0')
        return false;
    *ret_object = object;
    return true;
}

bool admin_history_kept_name_read(const char *name, struct admin_history_kept *ret_kept)
{
    struct admin_history_kept kept;
    if (!take(&name, ADMIN_HISTORY_KEPT, &kept.oldest, NUMBER_DIGITS) ||
        !take(&name, "-", &kept.floor, NUMBER_DIGITS) || *name != '\0' || kept.floor == 0 ||
        kept.floor > kept.oldest)
        return false;
    *ret_kept = kept;
    return true;
}

bool admin_history_folder_name_read(const char *name, uint64_t *ret_first)
{
    uint64_t folder;
    if (!take(&name, ADMIN_HISTORY_POINTS, &folder, FOLDER_DIGITS) || name[0] != '/' ||
        name[1] != '\0')
        return false;
    *ret_first = folder * FOLDER_POINTS;
    return true;
}
