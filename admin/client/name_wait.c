#include "admin/client/name_wait.h"

#include <strings.h>

#include "admin/cli/frame.h"
#include "lib/net/address.h"

enum { PAUSE_MS = 100, REMINDER_MS = 30000 };

static uint64_t allowed_ms;

void admin_name_wait_allow(uint64_t timeout_ms)
{
    allowed_ms = timeout_ms;
}

struct admin_wait admin_name_wait_begin(void)
{
    struct admin_wait wait = admin_wait_for(admin_is_dry_run ? 0 : allowed_ms, PAUSE_MS);
    wait.reminder_ms = REMINDER_MS;
    wait.is_interruptible = true;
    return wait;
}

bool admin_name_may_change(const char *address)
{
    struct net_address read;
    return net_address_is_peer(address) && net_address_read(address, &read) &&
           read.kind == NET_HOST_NAME && strcasecmp(read.host, "localhost") != 0;
}

bool admin_name_may_cure(const char *address, enum admin_failure failure)
{
    return !admin_failure_is_of_key(failure) && admin_name_may_change(address);
}
