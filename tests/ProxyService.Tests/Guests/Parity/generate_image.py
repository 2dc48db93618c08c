"""Writes a random OCI image that runs a probe. Usage: generate_image.py SEED PROBE FOLDER"""

import gzip
import hashlib
import io
import json
import random
import struct
import sys
import tarfile
from pathlib import Path
from tarfile import CHRTYPE, DIRTYPE, FIFOTYPE, LNKTYPE, REGTYPE, SYMTYPE

MEDIA_TYPE = "application/vnd.oci.image."
NAMES = ["a", "b", "dev", "proc", "tmp", "Köln", "latin\udce9", " two words ", "-rf", "a\\[b]?*", "new\nline", "k=v", "n" * 200]
USERS = ["", "web", "4242", "0:50", "web:staff", "1000", "4242:4343", "Mixed.Case"]
PASSWD = b"root:x:0:0::/root:/bin/sh\nweb:x:1000:1000::/home/web:/bin/sh\nMixed.Case:x:3000000:50::/srv:/bin/sh\n"
GROUP = b"root:x:0:\nweb:x:1000:\nstaff:x:50:web\naudio:x:29:root,web,Mixed.Case\n"
AREAS = ["srv", "run/app", "tmp/cache", "data/seed"]
# The mask contains a newline and a byte that is not UTF-8.
CAPABILITY = struct.pack("<5I", 0x02000001, 0x800A, 0, 0, 0).decode(errors="surrogateescape")
ATTRIBUTES = {"user.text": "a=b\nc", "user.binary": "\0\udcff", "security.capability": CAPABILITY}


class Layer:
    """A layer under construction. `tree` has the type of each path that is known to exist."""

    def __init__(self, rng: random.Random, tree: dict[str, bytes]) -> None:
        self.rng = rng
        self.tree = tree
        self.buffer = io.BytesIO()
        tar_format = rng.choice([tarfile.PAX_FORMAT, tarfile.PAX_FORMAT, tarfile.GNU_FORMAT])
        self.tar = tarfile.open(fileobj=self.buffer, mode="w", format=tar_format, encoding="utf-8")

    def add(self, path: str, kind: bytes = REGTYPE, data: bytes = b"", link: str = "", mode: int | None = 0o755) -> None:
        """Adds an entry; without a mode, with random metadata."""
        entry = tarfile.TarInfo(self.rng.choice(["", "./"]) + path)
        entry.type, entry.linkname, entry.size = kind, link, len(data)
        if mode is None:
            self.randomize(entry)
        else:
            entry.mode = mode
        self.tar.addfile(entry, io.BytesIO(data))
        if kind != DIRTYPE:
            self.forget_below(path)
        self.tree[path] = kind

    def randomize(self, entry: tarfile.TarInfo) -> None:
        entry.mode = self.rng.choice([0o755, 0o755, 0o750, 0o644, 0o555, 0o4755, 0o2775, 0o1777, 0])
        entry.uid, entry.gid = self.rng.choice([0, 1000, 3000000]), self.rng.choice([0, 29, 50, 3000000])
        entry.mtime = self.rng.randrange(1, 1500000000)
        records = {"mtime": f"{entry.mtime}.123456789"} if self.rng.random() < 0.3 else {}
        if entry.type in (REGTYPE, DIRTYPE):
            records |= {"SCHILY.xattr." + name: value for name, value in ATTRIBUTES.items() if self.rng.random() < 0.2}
        entry.pax_headers = records

    def forget_below(self, folder: str) -> None:
        for path in [path for path in self.tree if path.startswith(folder + "/")]:
            del self.tree[path]

    def change(self, action: str) -> None:
        """Adds, replaces or deletes something."""
        area = self.rng.choice(AREAS)
        known = [path for path in self.tree if path.startswith(area) and ".wh." not in path]
        folder = self.rng.choice([path for path in known if self.tree[path] == DIRTYPE])
        name = self.rng.choice(NAMES)
        path = f"{folder}/{name}"
        files = [other for other in known if self.tree[other] != DIRTYPE and not (other + "/").startswith(path + "/")]
        match action:
            case "folder":
                self.add(path, DIRTYPE, mode=None)
            case "symlink":
                self.add(path, SYMTYPE, link=self.rng.choice([*NAMES, "/srv", "../../../../../missing"]), mode=None)
            case "link" if files:
                self.add(path, LNKTYPE, link=self.rng.choice(files))
            case "fifo":
                self.add(path, FIFOTYPE, mode=None)
            case "whiteout":
                self.add(f"{folder}/.wh.{name}")
                self.forget_below(path)
                self.tree.pop(path, None)
            case "opaque":
                self.add(f"{folder}/.wh..wh..opq")
                self.forget_below(folder)
            case _:
                self.add(path, data=self.rng.randbytes(self.rng.choice([0, 1, 512, 3000])), mode=None)

    def finish(self) -> bytes:
        self.tar.close()
        return self.buffer.getvalue()


def add_base(layer: Layer, probe: bytes, has_accounts: bool) -> None:
    """A distroless system, and cases that every image has."""
    for folder in AREAS:
        layer.add(folder, DIRTYPE)
    layer.add("tmp", DIRTYPE, mode=0o1777)
    layer.add("private", DIRTYPE, mode=0o700)
    layer.add("bin", SYMTYPE, link="/usr/bin")
    layer.add("bin/probe", data=probe)
    layer.add("opt/probe", mode=0o644)
    layer.add("opt/dev/kept")
    layer.add("opt/device", CHRTYPE)
    layer.add("missing/.wh.file")
    layer.add("etc/hosts", mode=0o644)
    layer.add("etc/nsswitch.conf", data=b"passwd: compat\ngroup: compat\n")
    if has_accounts:
        layer.add("etc/passwd", data=PASSWD, mode=0o664)
        layer.add("opt/groups", data=GROUP)
        layer.add("etc/group", SYMTYPE, link="../opt/groups")


def digest(data: bytes) -> str:
    return "sha256:" + hashlib.sha256(data).hexdigest()


def write_image(folder: Path, process: dict[str, object], layers: list[bytes]) -> None:
    def blob(kind: str, data: bytes) -> dict[str, object]:
        (folder / "blobs" / digest(data).replace(":", "/")).write_bytes(data)
        return {"mediaType": MEDIA_TYPE + kind, "digest": digest(data), "size": len(data)}

    (folder / "blobs/sha256").mkdir(parents=True)
    rootfs = {"type": "layers", "diff_ids": [digest(layer) for layer in layers]}
    config = {"os": "linux", "architecture": "amd64", "config": process, "rootfs": rootfs}
    manifest = {
        "schemaVersion": 2,
        "config": blob("config.v1+json", json.dumps(config).encode()),
        "layers": [blob("layer.v1.tar+gzip", gzip.compress(layer, 1, mtime=0)) for layer in layers],
    }
    image = blob("manifest.v1+json", json.dumps(manifest).encode())
    image["annotations"] = {"org.opencontainers.image.ref.name": "latest"}
    (folder / "index.json").write_text(json.dumps({"schemaVersion": 2, "manifests": [image]}))
    (folder / "oci-layout").write_text('{"imageLayoutVersion": "1.0.0"}')


def main(seed: int, probe: Path, folder: Path) -> None:
    rng = random.Random(seed)
    user = USERS[seed % len(USERS)]
    tree: dict[str, bytes] = {}
    layers = [Layer(rng, tree) for _ in range(4)]
    add_base(layers[0], probe.read_bytes(), has_accounts=user not in ("0:50", "4242:4343"))
    for layer in layers:
        # Whiteouts come first, as the specification recommends. After later ones, umoci loses the times of folders.
        deletions = rng.choices(["whiteout", "opaque"], [15, 1], k=30)
        for action in deletions + rng.choices(["file", "folder", "symlink", "link", "fifo"], [12, 10, 4, 5, 1], k=70):
            layer.change(action)
    optional = ["LD_PRELOAD=/missing.so", "DOTNET_GCHeapHardLimit=1", "1st-name=a=b", "EMPTY=", "TEXT=ö\n$x"]
    process: dict[str, object] = {
        "User": user,
        "Entrypoint": [rng.choice(["probe", "/bin/probe"])],
        "Cmd": ["", "two words"],
        "Env": ["PATH=/opt:/bin", "discovery.type=single-node", *rng.sample(optional, 3)],
        "WorkingDir": ["", "/private", "/not/there", "/bin", "/data"][seed % 5],
        "Volumes": {"/data": {}},
    }
    write_image(folder, process, [layer.finish() for layer in layers])


if __name__ == "__main__":
    main(int(sys.argv[1]), Path(sys.argv[2]), Path(sys.argv[3]))
