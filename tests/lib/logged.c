#include "tests/lib/logged.h"

#include <criterion/criterion.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "lib/base/log.h"

static int fd = -1;

void logged_begin(void)
{
    if (fd >= 0)
        close(fd);
    fd = memfd_create("log", MFD_CLOEXEC);
    cr_assert_geq(fd, 0);
    base_log_open(BASE_LOG_INFO, fd);
}

const char *logged_text(void)
{
    static char text[1 << 16];
    ssize_t size = pread(fd, text, sizeof(text), 0);
    cr_assert(size >= 0 && (size_t)size < sizeof(text));
    text[size] = '\0';
    return text;
}

unsigned logged_count(const char *text)
{
    unsigned count = 0;
    for (const char *at = logged_text(); (at = strstr(at, text)) != NULL; at++)
        count++;
    return count;
}
