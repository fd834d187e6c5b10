#include "ring/usage.h"

/* A SET takes three nodes about six times the instructions that a GET takes one (tests/cost/instructions/figures.txt).
 * The weights of bytes are rough: they only have to keep large values from counting like small ones. A written
 * byte weighs more, since it also goes through the log and through compactions. */
enum {
    READS_PER_WRITE = 2, /* On each replica. */
    READ_BYTES_PER_READ = 2048,
    WRITTEN_BYTES_PER_READ = 512, /* On each replica. */
    FOLLOWERS = 2,
};

void ring_usage_add(struct ring_usage *sum, const struct ring_usage *other)
{
    sum->bytes += other->bytes;
    sum->keys += other->keys;
    sum->traffic.reads += other->traffic.reads;
    sum->traffic.writes += other->traffic.writes;
    sum->traffic.read_bytes += other->traffic.read_bytes;
    sum->traffic.written_bytes += other->traffic.written_bytes;
}

uint64_t ring_usage_follower_load(const struct ring_usage *usage)
{
    return usage->traffic.writes * READS_PER_WRITE +
           usage->traffic.written_bytes / WRITTEN_BYTES_PER_READ;
}

uint64_t ring_usage_leader_load(const struct ring_usage *usage)
{
    return ring_usage_follower_load(usage) + usage->traffic.reads +
           usage->traffic.read_bytes / READ_BYTES_PER_READ;
}

uint64_t ring_usage_load(const struct ring_usage *usage)
{
    return ring_usage_leader_load(usage) + FOLLOWERS * ring_usage_follower_load(usage);
}
