"""The bulk data: 8 MB that each load replaces.

A part has one hash tag. Each load makes a few other parts large, which gives automatic balancing work.
"""

import random
import time
import zlib
from typing import Any

from tests.trial.clients import patiently
from tests.trial.record import Catalog
from tests.trial.sites import World

PATTERN = "catalog:*"
PARTS = [[f"catalog:{{{part}}}:{i}" for i in range(50)] for part in range(80)]
LARGE_PARTS, LARGE_SIZE, SMALL_SIZE = 8, 12000, 900


def checksum(values: list[bytes]) -> int:
    return zlib.crc32(b",".join(value or b"" for value in values))


def load(world: World, seed: int) -> None:
    def write(client: Any) -> list[int]:
        dice, checksums = random.Random(seed), []
        large = dice.sample(PARTS, LARGE_PARTS)
        for keys in PARTS:
            values = [dice.randbytes(LARGE_SIZE if keys in large else SMALL_SIZE) for _ in keys]
            pipeline = client.pipeline(transaction=False)
            for key, value in zip(keys, values):
                pipeline.set(key, value)
            pipeline.execute()
            checksums.append(checksum(values))
        return checksums

    world.record.add(Catalog(time.time(), "written", patiently(world, write)))


def read(world: World, action: str = "read") -> None:
    checksums = patiently(world, lambda client: [checksum(client.mget(keys)) for keys in PARTS])
    world.record.add(Catalog(time.time(), action, checksums))


def delete_half(world: World, seed: int) -> None:
    parts = random.Random(seed).sample(PARTS, len(PARTS) // 2)
    patiently(world, lambda client: [client.delete(*keys) for keys in parts])
