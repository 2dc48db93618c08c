"""The records of a history, and their JSON Lines format."""

import json
from dataclasses import dataclass, field
from pathlib import Path
from typing import Literal

Action = Literal["put", "get", "delete", "append", "items", "lock", "unlock", "identify", "order", "reread"]
# How a client uses connections, which decides the errors that it may see. README.md has the table.
Mode = Literal["fresh", "pooled", "pooler", "keepalive", "stream", "audit"]


@dataclass(frozen=True)
class Stage:
    """A period that lasts until the next stage starts."""

    stage: str
    start: float
    # How often the active version may change.
    switches: int = 0
    # Whether clients may see errors.
    faults: bool = False
    # Whether a version is stopped, which closes its streams.
    stops: bool = False
    # The only version that may serve new requests; None while clients move.
    version: str | None = None
    # The start on the wall clock, for finding operations in the nodes' logs.
    utc: str = ""


@dataclass
class Operation:
    """One request and its response."""

    client: str
    mode: Mode
    store: str
    action: Action
    key: str
    start: float
    end: float
    # What put, append or order wrote, which is unique in its store, or what get read.
    value: int | None = None
    items: list[int] | None = None
    # The result of lock or unlock.
    held: bool | None = None
    # See client.Client for these three.
    server: str | None = None
    revision: int | None = None
    response: str | None = None
    error: str | None = None

    @property
    def acknowledged(self) -> bool:
        return self.error is None


@dataclass
class History:
    """Stages and operations, each sorted by start time."""

    stages: list[Stage] = field(default_factory=list)
    operations: list[Operation] = field(default_factory=list)

    def periods(self) -> list[tuple[Stage, float]]:
        """Returns each stage with its end."""
        return list(zip(self.stages, [stage.start for stage in self.stages[1:]] + [float("inf")]))

    def by_key(self, *actions: Action) -> list[list[Operation]]:
        """Groups the operations with these actions by store and key."""
        groups: dict[tuple[str, str], list[Operation]] = {}
        for operation in self.operations:
            if operation.action in actions:
                groups.setdefault((operation.store, operation.key), []).append(operation)
        return list(groups.values())


def encode(record: Stage | Operation) -> str:
    return json.dumps({name: value for name, value in vars(record).items() if value is not None})


def load(path: Path) -> History:
    history = History()
    for number, line in enumerate(path.read_text(encoding="utf-8").splitlines(), 1):
        try:
            fields = json.loads(line)
            if "stage" in fields:
                history.stages.append(Stage(**fields))
            else:
                history.operations.append(Operation(**fields))
        except (TypeError, ValueError) as error:
            raise ValueError(f"{path}, line {number}, is not a stage or an operation: {error}") from error
    history.operations.sort(key=lambda operation: operation.start)
    return history
