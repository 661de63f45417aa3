"""Footage is attributed and filed in a cluster outside development mode. The dispatch system and the station's report follow docs/reference/filing.md."""

import json
import os
import uuid
from datetime import UTC, datetime
from pathlib import Path

from production import call, custos, custos_program, expect, failure, issue, issues, leave, proto, rejected, run, setup, sign, start, until

filing, station = (proto(f"v1.{it}_service") for it in ("filing", "station"))


def text(seconds: int) -> str:
    return datetime.fromtimestamp(issued + seconds, UTC).strftime("%Y-%m-%dT%H:%M:%S.000Z")


def dock(seconds: int, recorder: str = "CAM-1") -> str:
    Path(f"{seconds}.mp4").write_bytes(os.urandom(1000))
    return custos("dock", f"put {seconds}.mp4 --recorder {recorder} --captured-at {text(seconds)}")["evidence_id"]


def case_of(evidence: str) -> str | None:
    return custos("li", f"show {evidence}")["metadata"]["case"]


def the_holder_finds_and_watches() -> None:
    for who, recorder, search in ("chen", "CAM-1", "--officer chen"), ("aide", "CAM-2", ""):
        evidence = dock(5, recorder)
        assert custos(who, f"find {search}")["evidence_id"] == evidence
        custos(who, f"get {evidence} --scope view -o seen --force")
        rejected("own evidence", "zhao", f"get {evidence} --scope view -o seen --force")


def a_custodian_signs_a_list() -> None:
    early, doubtful = dock(10), dock(35)
    rows = [("chen", 0, 40, "C-1"), ("chen", 30, 50, "C-2"), ("chen", 0, 9, "C-9"), *(("sun", -3600 * it, 60 - 3600 * it, "C-2") for it in range(150))]
    lines = ["警号;开始时间;结束时间;案号", *(f"{who};{text(first)};{text(last)};{case}" for who, first, last, case in rows)]
    Path("list.csv").write_text("\r\n".join(lines), "gb18030")
    rejected("may not sign dispatch lists", "chen", "dispatch import list.csv")
    for options, expected in (["--dry-run"], (152, 0, 0)), ([], (152, 0, 2)), ([], (0, 152, 0)):
        output = run(custos_program, "--config", "keys/li.toml", "--json", "dispatch", "import", "list.csv", *options, code=3).stdout
        summary = json.loads(output.splitlines()[-1])
        assert (summary["added"], summary["same"], summary["filed"], summary["rejected"]) == (*expected, 1), summary
    late = dock(20)
    assert [case_of(it) for it in (early, doubtful, late)] == ["C-1", None, "C-1"]
    expect(doubtful, json.dumps(custos("li", "tasks --list doubtful-matches")))
    expect("rule DR1", json.dumps(custos("li", f"log show {late}")))
    custos("zhao", f"get {late} --scope view -o seen --force")
    custos("li", "dispatch withdraw DR2 --reason wrong")
    assert case_of(doubtful) == "C-1"

    grant = custos("li", f"grant apply --evidence {early} --scope copy --purpose court")["id"]
    custos("wu", f"grant approve {grant} --reason needed")
    custos("li", f"export {early} --grant {grant} -o package")
    Path("keys.txt").write_text(run(custos_program, "--config", "keys/zheng.toml", "log", "keys").stdout)
    custos("zheng", "verify package --keys keys.txt")


def an_integration_needs_two_administrators() -> None:
    line = {"officer": "chen", "case": "C-2"}
    signed = {"command": "create_dispatch_rules", "source": None, "lines": [line | {"from": text(60), "until": text(90), "stage": None, "reference": None}]}

    def send(signature: str | None) -> str:
        sent = line | {"from": {"seconds": issued + 60}, "until": {"seconds": issued + 90}}
        request = filing.CreateDispatchRulesRequest(request_id=str(uuid.uuid4()), lines=[sent])
        return failure(call("cad", "v1.FilingService/CreateDispatchRules", request, signature))

    change = custos("ann", "dispatch allow cad")["id"]
    expect("two administrators", send(sign("cad", signed)))
    custos("bob", f"approve {change} --yes")
    expect("custos-signature", send(None))
    expect("accepted", send(sign("cad", signed)))
    assert case_of(dock(70)) == "C-2"
    custos("ann", "dispatch disallow cad")
    assert case_of(dock(80)) is None


def a_station_falls_silent() -> None:
    report = {"version": "9.9", "interval_seconds": 1, "waiting_files": 3, "problems": [{"kind": "card-full", "subject": "CAM-1"}]}
    expect("accepted", failure(call("dock", "v1.StationService/ReportStation", station.ReportStationRequest(report=report))))
    assert custos("ann", "station show dock")["health"]["problems"][0]["subject"] == "CAM-1"
    assert custos("ops", "station ls")["health"]["report"]["waiting_files"] == 3


start()
setup()
custos("ann", "unit add east --title East --parent city")
for name, role, unit in ("aide", "auxiliary", "east"), ("cad", "integration", "city"):
    custos("ann", f"person add {issue(name, role)} --role {role} --unit {unit}")
    custos("ann", f"key add keys/{name}.pem")
custos("bob", "approve --all --yes")
custos("li", "case open C-2 --case-type penalty --unit city --custodian li")
for serial, holder in ("CAM-1", "chen"), ("CAM-2", "aide"):
    custos("li", f"recorder add {serial} --unit city")
    changed = custos("li", f"recorder issue {serial} --to {holder}")["changed_at"]
issued = int(datetime.fromisoformat(changed).timestamp())
for step in a_station_falls_silent, the_holder_finds_and_watches, a_custodian_signs_a_list, an_integration_needs_two_administrators:
    step()
    print("ok", step.__name__, flush=True)
until(lambda: "station-silent" in issues())
assert custos("ann", "station ls")["health"]["state"] == "silent"
leave()
