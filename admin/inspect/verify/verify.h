/*
 * admin/inspect/verify/verify -- `verify`: walks over all keys and checks that each is in one shard, the owner of
 * its vnode. Also checks that the replicas of each shard have the same state.
 */
#ifndef TORC_ADMIN_INSPECT_VERIFY_VERIFY_H
#define TORC_ADMIN_INSPECT_VERIFY_VERIFY_H

int admin_verify_main(int argc, char **argv);

#endif /* TORC_ADMIN_INSPECT_VERIFY_VERIFY_H */
