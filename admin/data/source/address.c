#include "admin/data/source/address.h"

#include <curl/curl.h>
#include <errno.h>
#include <limits.h>
#include <openssl/evp.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "admin/cli/frame.h"
#include "admin/cli/report.h"
#include "lib/base/slice.h"
#include "lib/base/text.h"
#include "lib/base/whole_file.h"
#include "lib/net/address.h"
#include "router/tls/client.h"

enum { DEFAULT_PORT = 6379 };

#define FORM "redis://[USER@]HOST[:PORT], or rediss:// for TLS"

bool admin_source_is_address(const char *text)
{
    const char *colon = strchr(text, ':');
    return strstr(text, "://") != NULL ||
           (colon != NULL && strchr(colon, '@') != NULL && access(text, F_OK) != 0);
}

static bool host_read(const char *text, struct net_address *ret_address)
{
    return net_address_read(text, ret_address) && !ret_address->has_port &&
           ret_address->kind != NET_HOST_STAR;
}

static bool place_set(struct admin_source *source, bool is_tls, const char *host, uint64_t port)
{
    struct net_address address;
    char joined[NET_ADDRESS_TEXT_SIZE];
    if (!host_read(host, &address) || port == 0 || port > UINT16_MAX)
        return false;
    memcpy(source->host, address.host, sizeof(address.host));
    source->port = (uint16_t)port;
    ADMIN_STORE(source->name, "%s://%s", is_tls ? "rediss" : "redis",
                net_address_join(source->host, source->port, joined));
    return true;
}

bool admin_source_move(struct admin_source *source, const char *host, uint64_t port)
{
    bool is_other = !net_address_equal(host, source->host);
    if (!place_set(source, source->tls != NULL, host, port))
        return false;
    source->has_moved |= is_other;
    return true;
}

/* ---- The address. No message repeats a part of it: a mistyped password could be in any part. ---- */

/* Decodes %XX, since a user's name may have any characters. */
static bool user_read(struct base_bytes text, char user[ADMIN_SOURCE_USER_SIZE])
{
    int size = 0, expected = (int)text.size; /* libcurl lets a % without two digits pass. */
    char *plain = curl_easy_unescape(NULL, (const char *)text.data, expected, &size);
    bool good = plain != NULL && size > 0 && size < ADMIN_SOURCE_USER_SIZE;
    for (size_t i = 0; i < text.size; i++)
        expected -= text.data[i] == '%' ? 2 : 0;
    for (int i = 0; good && i < size; i++)
        good = (unsigned char)(user[i] = plain[i]) > ' ';
    curl_free(plain);
    return good && size == expected;
}

static bool place_read(struct admin_source *source, bool is_tls, struct base_bytes text)
{
    struct net_address address;
    return net_address_read_part((const char *)text.data, text.size, &address) &&
           place_set(source, is_tls, address.host, address.has_port ? address.port : DEFAULT_PORT);
}

static int address_read(struct admin_source *source, char *address, bool *ret_is_tls)
{
    char *scheme_end = strstr(address, "://");
    char *rest = scheme_end != NULL ? scheme_end + 3 : address;
    const char *at_sign = strrchr(rest, '@');
    if (strchr(rest, '?') != NULL ||
        (at_sign != NULL && memchr(rest, ':', (size_t)(at_sign - rest)) != NULL)) {
        memset(rest, 'x', strlen(rest));
        return admin_refuse(
            "the address must have no password and no parameters, because other users of this "
            "machine can read arguments. Write " FORM ", and give the password by "
            "--source-password-file, --source-ask-password or " ADMIN_SOURCE_PASSWORD_VARIABLE);
    }
    struct base_bytes text = base_bytes_text(address);
    *ret_is_tls = base_slice_skip(&text, "rediss://");
    if (!*ret_is_tls && !base_slice_skip(&text, "redis://"))
        return admin_refuse("the address must be " FORM);
    if (at_sign != NULL) {
        if (!user_read(base_bytes_of(rest, (size_t)(at_sign - rest)), source->user))
            return admin_refuse("the address has no valid user before its @; it must be " FORM);
        text = base_bytes_text(at_sign + 1);
    }
    if (!place_read(source, *ret_is_tls, base_slice_split(&text, '/')))
        return admin_refuse("the address has no valid host and port; it must be " FORM
                            ". Before a port, an IPv6 address stands in brackets");
    if (text.size > 0)
        return admin_refuse("the address must not name a database, because all databases are "
                            "imported; it must be " FORM);
    return 0;
}

/* ---- The password ---- */

static int password_set(struct admin_source *source, struct base_bytes text, const char *origin)
{
    if (text.size > 0 && text.data[text.size - 1] == '\n')
        text.size--;
    if (text.size == 0 || text.size >= sizeof(source->password) ||
        memchr(text.data, '\n', text.size) != NULL || memchr(text.data, '\0', text.size) != NULL)
        return admin_refuse("%s must give the password alone, as one line of 1 to %d bytes", origin,
                            ADMIN_SOURCE_PASSWORD_SIZE - 1);
    memcpy(source->password, text.data, text.size);
    source->password[text.size] = '\0';
    return 0;
}

/* The file may be a pipe. Messages leave its path out, in case the password itself was given for it. */
static int password_read(struct admin_source *source, const char *path)
{
    uint8_t text[2 * ADMIN_SOURCE_PASSWORD_SIZE];
    size_t size = 0;
    const char *flaw =
        !base_whole_file_read(path, text, sizeof(text) - 1, &size)
            ? strerror(errno)
            : base_text_read(base_bytes_of(text, size), BASE_TEXT_VALUES, text, &size);
    int code = flaw != NULL
                   ? admin_refuse("cannot read the file of --source-password-file: %s", flaw)
                   : password_set(source, base_bytes_of(text, size), "--source-password-file");
    explicit_bzero(text, sizeof(text));
    return code;
}

static int password_ask(struct admin_source *source)
{
    char line[ADMIN_SOURCE_PASSWORD_SIZE + 1] = "";
    if (!admin_has_terminal())
        return admin_refuse("--source-ask-password needs a terminal; use --source-password-file "
                            "or " ADMIN_SOURCE_PASSWORD_VARIABLE);
    struct admin_text prompt = admin_text("Password for %s: ", source->name);
    /* OpenSSL catches Ctrl-C, so that it can turn the echo on again, and then returns -2. */
    if (EVP_read_pw_string(line, sizeof(line) - 1, prompt.text, 0 /* verify */) == -2)
        (void)raise(SIGINT);
    int code = password_set(source, base_bytes_text(line), "you");
    explicit_bzero(line, sizeof(line));
    return code;
}

static int password_get(struct admin_source *source, const struct admin_source_options *options)
{
    const char *variable = getenv(ADMIN_SOURCE_PASSWORD_VARIABLE);
    if (options->password_file != NULL && options->asks_password)
        return admin_refuse("give either --source-password-file or --source-ask-password");
    if (options->password_file != NULL)
        return password_read(source, options->password_file);
    if (options->asks_password)
        return password_ask(source);
    if (variable != NULL && variable[0] != '\0')
        return password_set(source, base_bytes_text(variable), ADMIN_SOURCE_PASSWORD_VARIABLE);
    return 0;
}

/* ---- TLS ---- */

static int tls_load(struct admin_source *source, bool is_tls,
                    const struct admin_source_options *options)
{
    const struct tls_client_config config = {{"--source-ca", options->ca_cert_file},
                                             {"--source-cert", options->cert_file},
                                             {"--source-key", options->key_file}};
    const char *name = options->tls_name != NULL ? options->tls_name : source->host;
    if (!is_tls && (options->ca_cert_file != NULL || options->cert_file != NULL ||
                    options->key_file != NULL || options->tls_name != NULL))
        return admin_refuse("options for TLS are given, but redis:// does not use TLS; begin the "
                            "address with rediss://");
    if (!is_tls)
        return 0;
    if ((options->cert_file == NULL) != (options->key_file == NULL))
        return admin_refuse("--source-cert and --source-key belong together; give both");
    struct net_address address;
    if (!host_read(name, &address))
        return admin_refuse("--source-tls-name must be a host name or an IP address");
    ADMIN_STORE(source->tls_name, "%s", address.host);
    source->tls = tls_client_context_load(&config, admin_why);
    return source->tls != NULL ? 0 : admin_refuse("%s", admin_why);
}

int admin_source_open(struct admin_source *source, char *address,
                      const struct admin_source_options *options)
{
    bool is_tls = false;
    memset(source, 0, sizeof(*source));
    int code = address_read(source, address, &is_tls);
    if (code == 0)
        code = tls_load(source, is_tls, options);
    if (code == 0)
        code = password_get(source, options);
    if (code != 0)
        admin_source_close(source);
    return code;
}

void admin_source_close(struct admin_source *source)
{
    tls_client_context_free(source->tls);
    explicit_bzero(source, sizeof(*source));
}

static void option_write(const char *name, const char *value, FILE *out)
{
    fprintf(out, " %s ", name);
    admin_word_write(value, out);
}

/* False: there is no such file, or it was a pipe. */
static bool path_write(const char *name, const char *path, FILE *out)
{
    char absolute[PATH_MAX];
    struct stat facts;
    if (path == NULL || stat(path, &facts) != 0 || !S_ISREG(facts.st_mode))
        return false;
    if (path[0] != '/' && getcwd(absolute, sizeof(absolute)) != NULL) {
        ADMIN_APPEND(absolute, "/%s", path);
        path = absolute;
    }
    option_write(name, path, out);
    return true;
}

void admin_source_options_write(const struct admin_source_options *options, FILE *out)
{
    const char *variable = getenv(ADMIN_SOURCE_PASSWORD_VARIABLE);
    if (!path_write("--source-password-file", options->password_file, out) &&
        (options->password_file != NULL || options->asks_password ||
         (variable != NULL && variable[0] != '\0')))
        fputs(" --source-ask-password", out);
    (void)path_write("--source-ca", options->ca_cert_file, out);
    (void)path_write("--source-cert", options->cert_file, out);
    (void)path_write("--source-key", options->key_file, out);
    if (options->tls_name != NULL)
        option_write("--source-tls-name", options->tls_name, out);
}
