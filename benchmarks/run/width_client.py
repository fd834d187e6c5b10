"""The Redis client of ./dev bench --width. One thread drives all connections."""

import re
import select
import socket
import time
from collections.abc import Callable, Generator, Iterable
from typing import Optional, Protocol, Union

from processes import Failure

TIMEOUT_SECONDS = 150
ARRAYS, ERROR = re.compile(rb"\n\*(\d+)"), re.compile(rb"\n-([^\r]*)")

Word = Union[str, bytes, float]
Command = tuple[Word, ...]
Step = Union[Command, list[Command]]  # The commands of a list go in one write.
Steps = Generator[Step, bytes, None]  # It gets the replies of each step.
Work = Union[Step, Steps]


class ErrorReply(Failure):
    """A store has answered a command with an error."""


class Stream(Protocol):
    """The part of a socket that a client uses."""

    def sendall(self, data: bytes, /) -> None: ...
    def recv(self, size: int, /) -> bytes: ...
    def fileno(self) -> int: ...
    def close(self) -> None: ...


def encoded(commands: Iterable[Command]) -> bytes:
    parts = []
    for command in commands:
        parts.append(b"*%d\r\n" % len(command))
        for word in command:
            data = word if isinstance(word, bytes) else str(word).encode()
            parts.append(b"$%d\r\n%b\r\n" % (len(data), data))
    return b"".join(parts)


def steps_of(work: Work) -> Steps:
    if isinstance(work, (tuple, list)):
        yield work
    else:
        yield from work


class Client:
    """Counts the lines of replies, since a parser would limit the rates. So only a lone bulk reply may be binary, and
    no value may begin with $, * or -."""

    def __init__(self, stream: Stream) -> None:
        self.stream = stream
        self.expect(0)

    def expect(self, replies: int) -> None:
        self.lines_left, self.is_lone, self.rest = replies, replies == 1, b"\n"
        self.bytes_left: Optional[int] = None  # A lone bulk reply is counted in bytes.
        self.parts: list[bytes] = []

    def send(self, step: Step) -> None:
        commands = [step] if isinstance(step, tuple) else step
        self.expect(len(commands))
        self.stream.sendall(encoded(commands))

    def receive(self) -> bool:
        """Returns True when all replies are there."""
        data = self.stream.recv(1 << 18)
        if not data:
            raise Failure("a server has closed the connection; --keep keeps its log")
        if self.is_lone and not self.parts and data[:1] == b"$" and data[1:2] != b"-":
            end = data.index(b"\r")
            self.bytes_left = end + 4 + int(data[1:end])
        self.parts.append(data)
        if self.bytes_left is not None:
            self.bytes_left -= len(data)
            return self.bytes_left == 0
        data = self.rest + data
        end = data.rindex(b"\n")
        data, self.rest = data[:end], data[end:]
        if error := ERROR.search(data):
            raise ErrorReply(error[1].decode(errors="replace"))
        announced = data.count(b"\n$") - data.count(b"\n$-") + sum(map(int, ARRAYS.findall(data)))
        self.lines_left += announced - data.count(b"\n")
        return self.lines_left == 0

    def wait(self) -> bytes:
        while not self.receive():
            pass
        return b"".join(self.parts)

    def call(self, step: Step) -> bytes:
        self.send(step)
        return self.wait()

    def do(self, work: Work) -> None:
        steps = steps_of(work)
        try:
            step = next(steps)
            while True:
                step = steps.send(self.call(step))
        except StopIteration:
            pass

    def load(self, commands: list[Command]) -> None:
        """Sends commands in pipelines that are short enough for every store."""
        count = 5 if commands and len(commands[0]) > 100 else 100
        for at in range(0, len(commands), count):
            self.call(commands[at : at + count])


class Clients:
    """The connections of one shape to one store."""

    def __init__(self, port: int) -> None:
        self.port = port
        self.opened: list[Client] = []

    def dial(self) -> Stream:
        stream = socket.create_connection(("127.0.0.1", self.port), timeout=TIMEOUT_SECONDS)
        stream.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        return stream

    def pause(self, seconds: float) -> None:
        time.sleep(seconds)

    def open(self) -> Client:
        self.opened.append(Client(self.dial()))
        return self.opened[-1]

    def close(self) -> None:
        for client in self.opened:
            client.stream.close()


def drive(clients: list[Client], next_work: Callable[[], Work], seconds: float) -> int:
    """Keeps all clients busy until the time is over. Returns the number of operations."""
    end, count = time.monotonic() + seconds, 0
    busy: dict[int, tuple[Client, Steps]] = {}

    def begin(client: Client) -> None:
        steps = steps_of(next_work())
        busy[client.stream.fileno()] = client, steps
        client.send(next(steps))

    with select.epoll() as poll:
        for client in clients:
            poll.register(client.stream.fileno(), select.EPOLLIN)
            begin(client)
        while busy:
            if not (events := poll.poll(TIMEOUT_SECONDS)):
                raise Failure(f"no reply within {TIMEOUT_SECONDS} s")
            for descriptor, _ in events:
                client, steps = busy[descriptor]
                if not client.receive():
                    continue
                try:
                    client.send(steps.send(b"".join(client.parts)))
                except StopIteration:
                    count += 1
                    del busy[descriptor]
                    if time.monotonic() < end:
                        begin(client)
                    else:
                        poll.unregister(descriptor)
    return count
