"""The record of a run: one line of JSON per order."""

import json
from dataclasses import asdict, dataclass
from typing import Literal


@dataclass(frozen=True)
class Stage:
    name: str
    # The only version that may serve new requests; None while clients move.
    version: str | None = None
    tolerate: Literal["nothing", "disconnect", "errors"] = "nothing"


@dataclass(frozen=True)
class Order:
    item: str
    client: str
    is_stream: bool
    started_in: Stage
    finished_in: Stage
    # For finding the order in the nodes' logs.
    started_at: str
    milliseconds: int
    version: str | None
    error: str | None

    def to_json(self) -> str:
        return json.dumps(asdict(self))

    @staticmethod
    def from_json(line: str) -> "Order":
        fields = json.loads(line)
        return Order(**fields | {name: Stage(**fields[name]) for name in ("started_in", "finished_in")})
