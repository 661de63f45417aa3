"""Writes the types, bounds and generic parameters of rustdoc's JSON as Rust."""

import re
from collections.abc import Iterable
from dataclasses import dataclass

from api import Api, Crate, Json, tagged

# The prelude, and what the head of a program imports.
IN_SCOPE = """
    Box Clone Copy Debug Default Eq Fn FnMut From Hash Into Iterator Option Ord PartialEq PartialOrd
    RefUnwindSafe Send Sized String Sync Unpin UnwindSafe Vec
""".split()
# The type of a released field that `custos_client` does not export. A program can only let the compiler infer it.
INFERRED = "custos_codec::proof_error::ProofError"
# Rustdoc gives the module that defines an item, which may be private. The first match here gives the public one.
# Other items are expected at the root of their crate, or in a top module of `std`.
PUBLIC_MODULES = {
    "futures_core::stream": "futures::stream",
    "http": "tonic::codegen::http",
    "http_body": "tonic::codegen",
    "prost::encoding": "prost::encoding",
    "serde_core": "serde",
    "tonic::body": "tonic::body",
    "tonic::client": "tonic::client",
    "tonic::codec": "tonic::codec",
    "tonic::codegen": "tonic::codegen",
    "tonic::server": "tonic::server",
    "tonic::service::interceptor": "tonic::service::interceptor",
    "tower_service": "tonic::codegen",
}


class NotExported(Exception):
    """An item of Custos has no path in `custos_client`."""


def angled(parts: Iterable[str]) -> str:
    text = ", ".join(parts)
    return text and f"<{text}>"


def tupled(parts: list[str]) -> str:
    return f"({parts[0]},)" if len(parts) == 1 else f"({', '.join(parts)})"


def static(text: str) -> str:
    """Makes the elided lifetimes `'static`."""
    return re.sub(r"&(?!')", "&'static ", text).replace("'_", "'static")


def identifier(name: str) -> str:
    return f"r#{name}" if name in ("final", "in", "match", "move", "override", "ref", "type", "use") else name


@dataclass
class Syntax:
    api: Api
    crate: Crate
    self_type: str = "Self"

    def name(self, id: int) -> str:
        key = self.crate.keys[id]
        _, crate, *modules, name = key
        if key in self.api.paths:
            return self.api.paths[key]
        defined = "::".join(key[1:])
        if defined == INFERRED:
            return "_"
        if crate.startswith("custos_"):
            raise NotExported(defined)
        if crate in ("alloc", "core", "std"):
            return name if name in IN_SCOPE or defined == "core::result::Result" else f"std::{modules[0]}::{name}"
        module = next((public for start, public in PUBLIC_MODULES.items() if defined.startswith(f"{start}::")), crate)
        return f"{module}::{name}"

    def path(self, path: Json, constraints: Iterable[str] = ()) -> str:
        name = self.name(path["id"])
        match path["args"]:
            case None:
                return name + angled(constraints)
            case {"parenthesized": it}:
                return f"{name}({', '.join(map(self.type, it['inputs']))}) -> {self.type(it['output'])}"
            case {"angle_bracketed": it}:
                own = [f"{each['name']} = {self.type(each['binding']['equality'])}" for each in it["constraints"]]
                return name + angled([*map(self.type, it["args"]), *own, *constraints])
        raise NotImplementedError(path)

    def type(self, type: Json) -> str:
        """Writes a type or another generic argument. `None` is the result of a function that has none."""
        match tagged(type or {"tuple": []}):
            case "generic", "Self":
                return self.self_type
            case ("generic" | "primitive" | "lifetime", str(name)) | ("const", {"expr": str(name)}):
                return name
            case "type", it:
                return self.type(it)
            case "resolved_path", it:
                return self.path(it)
            case "tuple", it:
                return tupled([*map(self.type, it)])
            case "slice", it:
                return f"[{self.type(it)}]"
            case "array", it:
                return f"[{self.type(it['type'])}; {it['len']}]"
            case "borrowed_ref", it:
                lifetime, target = f"{it['lifetime']} " if it["lifetime"] else "", self.type(it["type"])
                return f"&{lifetime}{'mut ' * it['is_mutable']}" + (f"({target})" if " + " in target else target)
            case "function_pointer", {"sig": it, "generic_params": []}:
                return f"fn({', '.join(self.type(each) for _, each in it['inputs'])}) -> {self.type(it['output'])}"
            case "impl_trait", it:
                return f"impl {self.bounds(it)}"
            case "dyn_trait", it:
                return "dyn " + " + ".join(filter(None, [*map(self.trait, it["traits"]), it["lifetime"]]))
            case "qualified_path", {"args": None} as it:
                owner = self.type(it["self_type"])
                return f"<{owner} as {self.path(it['trait'])}>::{it['name']}" if it["trait"]["path"] else f"{owner}::{it['name']}"
        raise NotImplementedError(type)

    def trait(self, bound: Json) -> str:
        lifetimes = angled(it["name"] for it in bound["generic_params"])
        modifier = "?" if bound.get("modifier") == "maybe" else ""
        return (lifetimes and f"for{lifetimes} ") + modifier + self.path(bound["trait"])

    def bounds(self, bounds: Json) -> str:
        return " + ".join(map(self.bound, bounds))

    def bound(self, bound: Json) -> str:
        match tagged(bound):
            case "trait_bound", it:
                return self.trait(it)
            case "outlives", str(lifetime):
                return lifetime
            case "use", captured:
                return f"use<{', '.join(tagged(it)[1] for it in captured)}>"
        raise NotImplementedError(bound)

    def parameters(self, generics: Json) -> list[str]:
        """Declares the generic parameters, except those that `impl Trait` stands for."""
        declared = []
        for parameter in generics["params"]:
            name, (kind, it) = parameter["name"], tagged(parameter["kind"])
            if kind == "const":
                declared.append(f"const {name}: {self.type(it['type'])}")
            elif not it.get("is_synthetic") and name != "'_":
                bounds = " + ".join(it["outlives"]) if kind == "lifetime" else self.bounds(it["bounds"])
                declared.append(f"{name}: {bounds}" if bounds else name)
        return declared

    def arguments(self, generics: Json) -> list[str]:
        return [it.removeprefix("const ").partition(":")[0] for it in self.parameters(generics)]

    def where(self, generics: Json, *more: str) -> str:
        predicates = [it["bound_predicate"] for it in generics["where_predicates"]]
        text = ", ".join([*(f"{self.type(it['type'])}: {self.bounds(it['bounds'])}" for it in predicates), *more])
        return text and f" where {text}"
