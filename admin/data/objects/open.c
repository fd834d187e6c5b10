#include "admin/data/objects/open.h"

#include <errno.h>
#include <libgen.h>
#include <string.h>
#include <unistd.h>

#include "admin/cli/text.h"
#include "admin/data/objects/s3.h"

bool admin_objects_is_remote(const char *location)
{
    size_t scheme_size = strcspn(location, ":/");
    return scheme_size > 0 && strncmp(location + scheme_size, "://", 3) == 0;
}

struct admin_objects *admin_objects_open(const char *location, bool may_create,
                                         struct admin_error *failure)
{
    if (!admin_objects_is_remote(location))
        return admin_objects_directory(location, may_create, failure);
    return admin_objects_s3(location, ADMIN_S3_TIMES, failure);
}

struct admin_objects *admin_objects_try(const char *location)
{
    return admin_objects_open(location, false /* may_create */, NULL /* failure */);
}

bool admin_objects_could_write(const char *location)
{
    struct admin_text path = admin_text("%s/", location); /* With the slash, a plain file fails. */
    return admin_objects_is_remote(location) || access(path.text, W_OK | X_OK) == 0 ||
           (errno == ENOENT && access(dirname(path.text), W_OK | X_OK) == 0);
}
