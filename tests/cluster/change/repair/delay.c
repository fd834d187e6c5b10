#include "tests/cluster/change/repair/delay.h"

#include <fcntl.h>
#include <linux/if_tun.h>
#include <net/if.h>
#include <poll.h>
#include <pthread.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "tests/cluster/lib/cluster.h"

enum { PACKETS_MAX = 8192, PACKET_SIZE_MAX = 1500, SECOND_NS = 1000000000 };

static struct packet {
    uint64_t due_ns;
    ssize_t size;
    uint8_t bytes[PACKET_SIZE_MAX];
} queue[PACKETS_MAX];
static uint64_t delay_ns;
static int fd;

static void *serve(void *unused)
{
    for (size_t first = 0, end = 0;;) {
        while (end - first < PACKETS_MAX) {
            struct packet *packet = &queue[end % PACKETS_MAX];
            packet->size = read(fd, packet->bytes, sizeof(packet->bytes));
            if (packet->size <= 0)
                break;
            packet->due_ns = cluster_now_ns() + delay_ns;
            end++;
        }
        uint64_t now_ns = cluster_now_ns();
        for (; first < end && queue[first % PACKETS_MAX].due_ns <= now_ns; first++) {
            const struct packet *packet = &queue[first % PACKETS_MAX];
            CLUSTER_CHECK(write(fd, packet->bytes, (size_t)packet->size) == packet->size);
        }
        uint64_t wait_ns = first < end ? queue[first % PACKETS_MAX].due_ns - now_ns : SECOND_NS;
        struct timespec wait = {(time_t)(wait_ns / SECOND_NS), (long)(wait_ns % SECOND_NS)};
        /* While the queue is full, further packets wait in the kernel. */
        struct pollfd device = {.fd = fd, .events = end - first < PACKETS_MAX ? POLLIN : 0};
        (void)ppoll(&device, 1, &wait, NULL);
    }
    return unused;
}

void delay_start(const char *device, unsigned delay_ms)
{
    struct ifreq request = {.ifr_flags = IFF_TUN | IFF_NO_PI};
    pthread_t thread;
    (void)snprintf(request.ifr_name, sizeof(request.ifr_name), "%s", device);
    fd = open("/dev/net/tun", O_RDWR | O_NONBLOCK | O_CLOEXEC);
    if (fd < 0 || ioctl(fd, TUNSETIFF, &request) != 0) {
        printf("SKIPPED: this system does not let the test make a TUN device\n");
        exit(0);
    }
    delay_ns = delay_ms * UINT64_C(1000000);
    CLUSTER_CHECK(pthread_create(&thread, NULL, serve, NULL) == 0);
}
