#include "lib/net/key.h"

#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include <zmq.h>

#include "lib/base/assert.h"
#include "lib/base/hex.h"
#include "lib/net/fields.h"
#include "lib/net/small_file.h"

enum { Z85_SIZE = 41 };

struct net_key_pair net_key_pair_new(void)
{
    struct net_key_pair pair;
    char public_half[Z85_SIZE], secret[Z85_SIZE];
    int failed = zmq_curve_keypair(public_half, secret);
    TORC_ASSERT(failed == 0); /* Otherwise libzmq was built without CURVE. */
    zmq_z85_decode(pair.public_half.bytes, public_half);
    zmq_z85_decode(pair.secret, secret);
    explicit_bzero(secret, sizeof(secret));
    return pair;
}

bool net_key_equal(const struct net_key *a, const struct net_key *b)
{
    return memcmp(a->bytes, b->bytes, NET_KEY_SIZE) == 0;
}

const char *net_key_text(const struct net_key *key, char buffer[NET_KEY_TEXT_SIZE])
{
    return base_hex_write(key->bytes, NET_KEY_SIZE, buffer);
}

bool net_key_read(const char *text, struct net_key *ret_key)
{
    return base_hex_read(base_bytes_text(text), NET_KEY_SIZE, ret_key->bytes);
}

struct reading {
    struct net_key_pair pair;
    bool has_public, has_secret;
};

static const char *take_field(void *context, const char *name, const char *value)
{
    struct reading *reading = context;
    bool is_secret = strcmp(name, "secret") == 0;
    bool *has = is_secret ? &reading->has_secret : &reading->has_public;
    if ((!is_secret && strcmp(name, "public") != 0) || *has)
        return "expected one line `public` and one line `secret`";
    *has = true;
    uint8_t *half = is_secret ? reading->pair.secret : reading->pair.public_half.bytes;
    return base_hex_read(base_bytes_text(value), NET_KEY_SIZE, half)
               ? NULL
               : "expected 64 hexadecimal digits";
}

static bool halves_match(const struct net_key_pair *pair)
{
    char public_half[Z85_SIZE], secret[Z85_SIZE];
    struct net_key derived;
    zmq_z85_encode(secret, pair->secret, NET_KEY_SIZE);
    bool done = zmq_curve_public(public_half, secret) == 0 &&
                zmq_z85_decode(derived.bytes, public_half) != NULL;
    explicit_bzero(secret, sizeof(secret));
    return done && net_key_equal(&derived, &pair->public_half);
}

bool net_key_pair_parse(struct base_bytes content, char error[NET_KEY_ERROR_SIZE],
                        struct net_key_pair *ret_pair)
{
    struct reading reading = {0};
    size_t line;
    const char *flaw = net_fields_read(content, take_field, &reading, &line);
    bool whole = reading.has_public && reading.has_secret;
    bool good = flaw == NULL && whole && halves_match(&reading.pair);
    if (good)
        *ret_pair = reading.pair;
    else if (flaw != NULL)
        snprintf(error, NET_KEY_ERROR_SIZE, "line %zu: %s", line, flaw);
    else
        snprintf(error, NET_KEY_ERROR_SIZE, "%s",
                 whole ? "its two halves do not belong together"
                       : "it lacks the line `public` or the line `secret`");
    explicit_bzero(&reading, sizeof(reading));
    return good;
}

enum torc_status net_key_file_read(const char *path, char error[NET_KEY_ERROR_SIZE],
                                   struct net_key_pair *ret_pair)
{
    struct net_small_file file;
    struct net_key_pair pair;
    char flaw[NET_KEY_ERROR_SIZE];
    enum torc_status status = net_small_file_read_text(path, error, &file);
    if (status != TORC_OK)
        return status;
    status = TORC_INVALID;
    if (!net_key_pair_parse(base_bytes_of(file.bytes, file.size), flaw, &pair)) {
        snprintf(error, NET_KEY_ERROR_SIZE, "%.200s is not a key file: %.200s", path, flaw);
    } else if ((file.mode & (S_IRWXG | S_IRWXO)) != 0) {
        snprintf(error, NET_KEY_ERROR_SIZE,
                 "%.200s holds a secret, but has mode %04o: run `chmod 600` on it", path,
                 (unsigned)file.mode);
    } else {
        *ret_pair = pair;
        status = TORC_OK;
    }
    explicit_bzero(&file, sizeof(file));
    explicit_bzero(&pair, sizeof(pair));
    return status;
}

enum torc_status net_key_file_write(const char *path, const struct net_key_pair *pair,
                                    char error[NET_KEY_ERROR_SIZE])
{
    char public_half[NET_KEY_TEXT_SIZE], secret[NET_KEY_TEXT_SIZE], text[4 * NET_KEY_TEXT_SIZE];
    snprintf(text, sizeof(text),
             "# A key of torc. Keep this file secret.\npublic: %s\nsecret: %s\n",
             net_key_text(&pair->public_half, public_half),
             base_hex_write(pair->secret, NET_KEY_SIZE, secret));
    enum torc_status status =
        net_small_file_make(path, base_bytes_of(text, strlen(text)), S_IRUSR | S_IWUSR, error);
    explicit_bzero(secret, sizeof(secret));
    explicit_bzero(text, sizeof(text));
    return status;
}
