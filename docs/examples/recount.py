"""Recounts all figures of an export from its rows with DuckDB, and compares them with those of Custos.
The formulas are read from docs/reference/statistics.md.

    pip install duckdb && python3 recount.py export-2026
"""
import json, math, os, pathlib, re, sys

import duckdb

page = (pathlib.Path(__file__).resolve().parent.parent / "reference/statistics.md").read_text(encoding="utf-8")
os.chdir(sys.argv[1])
manifest = json.loads(pathlib.Path("export.json").read_text(encoding="utf-8"))
assert manifest["schema_version"] == 1
db = duckdb.connect()
db.execute("set timezone = 'UTC'")
for table in manifest["rows"]:
    db.execute(f"create table {table} as from '{table}.parquet'")
for name in ["since", "until", "as_of"]:
    db.execute(f"create macro {name}() as '{manifest[name]}'::timestamptz")
db.execute(re.search(r"```sql\n(.*?)```", page, re.S)[1])
counts = re.findall(r"^\| `([a-z-]+)` \|[^|]+\| `(\w+)` \| `([^|]+)` \|$", page, re.M)
rates = re.findall(r"^\| `([a-z-]+)`[^|`]* \| `([^|`]+)` \|$", page, re.M)

local = f"time + to_minutes({manifest['utc_offset_minutes']})"
several = "unnest(if(len({0}) > 0, {0}, ['']))"
keys = {
    "total": (None, "''"),
    "unit": ("units", several.format("units")),
    "officer": ("officers", several.format("officers")),
    "day": ("time", f"strftime({local}, '%Y-%m-%d')"),
    "month": ("time", f"strftime({local}, '%Y-%m')"),
}
for column in ["recorder", "station", "case_type", "case_state", "stage", "volume"]:
    keys[column.replace("_", "-")] = (column, f"coalesce({column}, '')")

exported = {row[:3]: row[3] for row in db.sql("select dimension, key, figure, value from statistics").fetchall()}
recounted = {}
for dimension, (column, key) in keys.items():
    groups = {}
    applies = {view: column is None or column in db.table(view).columns for _, view, _ in counts}
    for figure, view, formula in counts:
        if applies[view]:
            for group, value in db.sql(f"select key, {formula} from (select {key} as key, * from {view}) group by key").fetchall():
                groups.setdefault(group, {})[figure] = value or 0
    for group, found in groups.items():
        # A selection of units or officers has no rows for the others.
        if any(it["dimension"] == dimension for it in manifest["selectors"]) and (dimension, group, "items") not in exported:
            continue
        values = {figure: found.get(figure, 0) if applies[view] else None for figure, view, _ in counts}
        names = {figure.replace("-", "_"): value for figure, value in values.items()}
        for figure, formula in rates:
            try:
                values[figure] = eval(formula, {"__builtins__": {}}, names)
            except (TypeError, ZeroDivisionError):
                values[figure] = None
        weighted = [(values[it["figure"]], it["weight"]) for it in manifest["weights"] if values[it["figure"]] is not None]
        values["score"] = sum(rate * weight for rate, weight in weighted) / sum(w for _, w in weighted) if weighted else None
        recounted.update({(dimension, group, figure): value for figure, value in values.items()})


def is_equal(one, other):
    return one == other or (None not in (one, other) and math.isclose(one, other, rel_tol=1e-12, abs_tol=1e-12))


different = [it for it in sorted(exported.keys() | recounted.keys())
             if not is_equal(exported.get(it, math.nan), recounted.get(it, math.nan))]
for it in different[:20]:
    print(*it, "exported", exported.get(it, "nothing"), "recounted", recounted.get(it, "nothing"))
print(f"{len(recounted)} values of {len(counts) + len(rates) + 1} figures recounted, {len(different)} differ")
sys.exit(1 if different else 0)
