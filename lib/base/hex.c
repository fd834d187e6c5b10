#include "lib/base/hex.h"

bool base_hex_is_lower(struct base_bytes text, size_t digit_count)
{
    bool good = text.size == digit_count;
    for (size_t i = 0; good && i < text.size; i++)
        good = base_hex_digit(text.data[i]) >= 0 && (text.data[i] < 'A' || text.data[i] > 'F');
    return good;
}

bool base_hex_read(struct base_bytes text, size_t size, uint8_t *ret_bytes)
{
    bool good = text.size == 2 * size;
    for (size_t i = 0; good && i < text.size; i++)
        good = base_hex_digit(text.data[i]) >= 0;
    for (size_t i = 0; good && i < size; i++)
        ret_bytes[i] =
            (uint8_t)(16 * base_hex_digit(text.data[2 * i]) + base_hex_digit(text.data[2 * i + 1]));
    return good;
}

bool base_hex_read_u64(struct base_bytes text, uint64_t *ret_number)
{
    uint8_t bytes[sizeof(*ret_number)];
    if (!base_hex_read(text, sizeof(bytes), bytes))
        return false;
    *ret_number = base_get_be64(bytes);
    return true;
}

const char *base_hex_write(const uint8_t *bytes, size_t size, char *buffer)
{
    for (size_t i = 0; i < size; i++) {
        buffer[2 * i] = BASE_HEX_DIGITS[bytes[i] >> 4];
        buffer[2 * i + 1] = BASE_HEX_DIGITS[bytes[i] & 15];
    }
    buffer[2 * size] = '\0';
    return buffer;
}
