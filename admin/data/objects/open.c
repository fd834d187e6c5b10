#include "admin/data/objects/open.h"

#include <string.h>

#include "admin/data/objects/s3.h"

bool admin_objects_is_remote(const char *location)
{
    size_t scheme_size = strcspn(location, ":/");
    return scheme_size > 0 && strncmp(location + scheme_size, "://", 3) == 0;
}

struct admin_objects *admin_objects_open(const char *location, bool may_create,
                                         char failure[ADMIN_OBJECTS_FAILURE_SIZE])
{
    if (!admin_objects_is_remote(location))
        return admin_objects_directory(location, may_create, failure);
    return admin_objects_s3(location, ADMIN_S3_TIMES, failure);
}
