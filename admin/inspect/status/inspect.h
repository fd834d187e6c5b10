/*
 * admin/inspect/status/inspect -- `key` shows one key, and `ring show` shows the ring.
 */
#ifndef TORC_ADMIN_INSPECT_STATUS_INSPECT_H
#define TORC_ADMIN_INSPECT_STATUS_INSPECT_H

int admin_key_main(int argc, char **argv);
int admin_ring_main(int argc, char **argv); /* In ring_show.c. */

#endif /* TORC_ADMIN_INSPECT_STATUS_INSPECT_H */
