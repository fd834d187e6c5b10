#include "shard/store/driver/manifest.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "lib/base/bytes.h"

/* The file is a series of blocks. A record is: u32 checksum, u16 size, u8 kind, bytes. It never
 * crosses the end of a block. */
enum { BLOCK_SIZE = 32768, HEAD_SIZE = 7, SIZE_AT = 4, KIND_AT = 6, NAME_SIZE = 64 };

#define CRC32C_POLYNOMIAL UINT32_C(0x82f63b78)
#define CRC_MASK_DELTA    UINT32_C(0xa282ead8)

/* RocksDB stores the CRC-32C rotated, plus a constant. */
static uint32_t checksum(const uint8_t *bytes, size_t size)
{
    uint32_t crc = UINT32_MAX;
    for (size_t i = 0; i < size; i++) {
        crc ^= bytes[i];
        for (int bit = 0; bit < 8; bit++)
            crc = crc >> 1 ^ (crc & 1) * CRC32C_POLYNOMIAL;
    }
    crc = ~crc;
    return (crc >> 15 | crc << 17) + CRC_MASK_DELTA;
}

static enum torc_status status_of_errno(void)
{
    return errno == ENOENT || errno == EIO ? TORC_DAMAGED : TORC_IO;
}

enum torc_status store_manifest_find(const char *directory, char ret_path[PATH_MAX])
{
    char name[NAME_SIZE] = "";
    snprintf(ret_path, PATH_MAX, "%s/CURRENT", directory);
    int fd = open(ret_path, O_RDONLY | O_CLOEXEC);
    ssize_t size = fd < 0 ? -1 : read(fd, name, sizeof(name) - 1);
    enum torc_status status = size < 0 ? status_of_errno() : TORC_OK;
    if (fd >= 0)
        close(fd);
    if (status != TORC_OK)
        return status;
    if (strncmp(name, "MANIFEST-", strlen("MANIFEST-")) != 0 || name[size - 1] != '\n')
        return TORC_DAMAGED;
    name[size - 1] = '\0';
    snprintf(ret_path, PATH_MAX, "%s/%s", directory, name);
    return access(ret_path, F_OK) == 0 ? TORC_OK : status_of_errno();
}

static bool is_intact(const uint8_t *block, size_t size)
{
    for (size_t at = 0; size - at >= HEAD_SIZE;) {
        const uint8_t *record = block + at;
        size_t record_size = HEAD_SIZE + (size_t)base_get_le16(record + SIZE_AT);
        if (record_size > size - at)
            return record_size <= BLOCK_SIZE - at;
        if (checksum(record + KIND_AT, record_size - KIND_AT) != base_get_le32(record))
            return false;
        at += record_size;
    }
    return true;
}

enum torc_status store_manifest_verify(const char *path)
{
    uint8_t block[BLOCK_SIZE];
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return errno == EIO ? TORC_DAMAGED : TORC_IO;   /* RocksDB may have begun another file. */
    (void)posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED); /* The page cache would hide damage. */
    enum torc_status status = TORC_OK;
    for (ssize_t size = BLOCK_SIZE; status == TORC_OK && size == BLOCK_SIZE;) {
        size = read(fd, block, BLOCK_SIZE);
        status = size < 0                         ? status_of_errno()
                 : is_intact(block, (size_t)size) ? TORC_OK
                                                  : TORC_DAMAGED;
    }
    close(fd);
    return status;
}
