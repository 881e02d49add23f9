"""The responses that each driver must receive."""

import hashlib
import random
from dataclasses import dataclass

# The sizes of dcp's blocks, records and receives, and of the drivers' buffers.
BUFFER_SIZES = (512, *(kilobytes * 1024 for kilobytes in (2, 8, 16, 32, 64, 128, 256)))
# The other messages of a response and the records' headers fill less than this much of a buffer.
MAX_OVERHEAD = 200


@dataclass(frozen=True)
class Response:
    """Texts of the same width. They arrive as rows, lines of a copy, notifications, or one error."""

    kind: str
    count: int
    width: int

    def __str__(self) -> str:
        return f"{self.kind}, {self.count} of {self.width} bytes"

    @property
    def sql(self) -> str:
        texts = f"SELECT left(repeat(n || '.', {self.width // 2 + 1}), {self.width}) AS text"
        texts += f" FROM generate_series(1, {self.count}) n"
        return {
            "rows": texts,
            "copy": f"COPY ({texts}) TO STDOUT",
            "notifications": f"SELECT count(pg_notify('sweep', text)) FROM ({texts}) texts",
            "error": f"DO $$ BEGIN RAISE '%', ({texts}); END $$",
        }[self.kind]

    @property
    def digest(self) -> str:
        end = "\n" if self.kind == "copy" else ""
        texts = ((f"{number}." * self.width)[: self.width] + end for number in range(1, self.count + 1))
        return hashlib.sha256("".join(texts).encode()).hexdigest()


def list_responses(share: int, shares: int) -> list[Response]:
    """All shares together have a response that ends at each byte around each buffer's end."""
    widths = [size + offset for size in BUFFER_SIZES for offset in range(share - MAX_OVERHEAD, 10, shares)]
    responses = [Response("rows", 1, width) for width in widths]
    responses += [Response(kind, 1, width) for kind in ("copy", "error") for width in widths[::10]]
    # Short rows do not make a driver's buffer grow, so a record can exceed its free space.
    responses += [Response("rows", count, width) for width in (3000, 5000, 7000) for count in range(2, 45)]
    chance = random.Random(share)
    for kind, number in ("rows", 60), ("copy", 30), ("notifications", 12):
        for _ in range(number):
            width = chance.randint(100, 7999)
            responses.append(Response(kind, chance.randint(16_000, 200_000) // width, width))
    return [*responses, Response("rows", 2000, 1000), Response("copy", 2000, 1000)]
