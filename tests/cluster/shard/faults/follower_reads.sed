# Plants the bug FOLLOWER_READS (lib/base/mutant.h) in shard/leader, for tests only: a replica that
# does not lead answers reads from its own state. If it knows of no leader, it names itself. It also
# reports its time, so that a router asks it. The recorded histories must reveal this
# (follower_reads_test.c).
s/request.flags == WIRE_REQUEST_STALE &&$/(request.flags == WIRE_REQUEST_STALE || (!leads \&\& request.op_count == 1 \&\& request.ops.data[0] == WIRE_OP_GET)) \&\&/
# The replica has never heard a leader since its start, so it does not know how old its state is.
s/info.fresh_at_ms == 0/false/
s/^    return info.leader_node;$/    return info.leader_node != 0 ? info.leader_node :\
        consensus_members_find(shard_group_members(service->group), shard_group_replica(service->group))->node;/
s/return shard_service_leads(service) ? service_next_stamp(service, clocks, now_ms) : 0;/return service_next_stamp(service, clocks, now_ms);/
