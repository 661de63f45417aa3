"""Finds the public items of `custos_client` in the JSON of rustdoc, across re-exports of other crates."""

import json
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

FORMAT_VERSION = 57
Json = Any
# The kind of an item and the path of its definition, which are the same in the JSON of every crate.
Key = tuple[str, ...]


def tagged(value: Json) -> tuple[str, Json]:
    """Splits a serialized Rust enum into its variant and its content."""
    return (value, None) if isinstance(value, str) else next(iter(value.items()))


class Crate:
    def __init__(self, file: Path) -> None:
        document = json.loads(file.read_bytes())
        if document["format_version"] != FORMAT_VERSION:
            raise ValueError(f"{file} has format {document['format_version']}, but this script reads {FORMAT_VERSION}")
        self.items = {
            it["id"]: Item(self, it["id"], it["name"], "non_exhaustive" in it["attrs"], *tagged(it["inner"]))
            for it in document["index"].values()
            if it["crate_id"] == 0
        }
        self.keys: dict[int, Key] = {int(id): (it["kind"], *it["path"]) for id, it in document["paths"].items()}
        self.ids = {key: id for id, key in self.keys.items() if id in self.items}


@dataclass
class Item:
    crate: Crate
    id: int
    name: str
    can_grow: bool
    kind: str
    body: Json

    def children(self, field: str = "items") -> list["Item"]:
        return [self.crate.items[id] for id in self.body[field]]


class Api:
    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.crates: dict[str, Crate] = {}
        self.items = list(self.walk("sdk", self.find(("module", "custos_client"))))
        self.paths = {item.crate.keys[item.id]: path for path, item in self.items}

    def find(self, key: Key) -> Item:
        name = key[1]
        if name not in self.crates:
            self.crates[name] = Crate(self.folder / f"{name}.json")
        crate = self.crates[name]
        return crate.items[crate.ids[key]]

    def walk(self, path: str, module: Item) -> Iterator[tuple[str, Item]]:
        for (name, _), item in sorted(self.members(module).items()):
            if item.kind == "module":
                yield from self.walk(f"{path}::{name}", item)
            else:
                yield f"{path}::{name}", item

    def members(self, module: Item) -> dict[tuple[str, str], Item]:
        """Returns the items by name and namespace. A named item hides one that `use …::*` brings."""
        globbed: dict[tuple[str, str], Item] = {}
        named = {}
        for item in module.children():
            name = item.name
            if item.kind == "use":
                use, name = item.body, item.body["name"]
                item = item.crate.items.get(use["id"]) or self.find(item.crate.keys[use["id"]])
                if use["is_glob"]:
                    globbed |= self.members(item)
                    continue
            named[name, {"function": "value", "constant": "value", "macro": "macro"}.get(item.kind, "type")] = item
        return globbed | named
