"""Rejected requests as a Python client sees them. Runs after the examples of `docs/reference/api.md`."""

import importlib
import os
import re
import subprocess
import uuid

import grpc
from google.protobuf import json_format
from google.rpc import error_details_pb2
from grpc_status import rpc_status

read = lambda name: open(name, "rb").read()
credentials = grpc.ssl_channel_credentials(read("ca.pem"), read("dev-user.key.pem"), read("dev-user.pem"))
channel = grpc.secure_channel("127.0.0.1:7400", credentials)


def messages(service):
    return importlib.import_module("custos.v1." + re.sub("(?<!^)([A-Z])", r"_\1", service).lower() + "_pb2")


def expect(call, *expected):
    try:
        call()
    except grpc.RpcError as error:
        info = error_details_pb2.ErrorInfo()
        rpc_status.from_call(error).details[0].Unpack(info)
        found = (error.code().name, info.reason, info.metadata["field"])
        assert found == expected, f"{found}, not {expected}: {error.details()}"
        return
    raise AssertionError(f"not rejected with {expected}")


def call(method, request):
    service, name = method.split("/")
    module = messages(service)
    message = json_format.ParseDict(request, getattr(module, name + "Request")())
    stub = channel.unary_unary(
        "/custos.v1." + method,
        request_serializer=lambda it: it.SerializeToString(),
        response_deserializer=getattr(module, name + "Response").FromString)
    return stub(message)


new = lambda **fields: {"request_id": str(uuid.uuid4()), **fields}
case = dict(case_type="CASE_TYPE_PENALTY", org_unit="traffic", custodian="li.na",
            classification="CLASSIFICATION_ORDINARY")

for method, request, *expected in [
    ("CaseService/GetCase", {}, "INVALID_ARGUMENT", "FIELD_REQUIRED", "case"),
    ("CaseService/GetCase", {"case": "none"}, "NOT_FOUND", "NOT_FOUND", "case"),
    ("EvidenceService/GetEvidence", {"evidence": "none"}, "INVALID_ARGUMENT", "INVALID_VALUE", "evidence"),
    ("EvidenceService/GetEvidence", {"evidence": str(uuid.uuid4())}, "NOT_FOUND", "NOT_FOUND", "evidence"),
    ("EvidenceService/GetEvidence", {}, "INVALID_ARGUMENT", "FIELD_REQUIRED", "evidence"),
    ("EvidenceService/ListNotes", {"evidence": "none"}, "INVALID_ARGUMENT", "INVALID_VALUE", "evidence"),
    ("CaseService/GetCase", {"case": "x" * 50_000}, "NOT_FOUND", "NOT_FOUND", "case"),
    ("CaseService/ListCases", {"archive": 99}, "INVALID_ARGUMENT", "INVALID_VALUE", "archive"),
    ("CaseService/CreateCase", {}, "INVALID_ARGUMENT", "FIELD_REQUIRED", "request_id"),
    ("CaseService/ListCases", {"page_token": "none"}, "INVALID_ARGUMENT", "INVALID_VALUE", "page_token"),
    ("RetentionService/ListHolds", {"page_token": "none"}, "INVALID_ARGUMENT", "INVALID_VALUE", "page_token"),
    ("EvidenceService/ListEvidence", {"org_unit": "traffic"}, "INVALID_ARGUMENT", "INVALID_VALUE", "org_unit"),
    ("CustodyLogService/ListEntries", {"evidence": str(uuid.uuid4()), "record": "case/2026-0418"},
     "INVALID_ARGUMENT", "INVALID_VALUE", "record"),
    ("CaseService/CreateCase", new(case="2026-0418", **case), "ALREADY_EXISTS", "ALREADY_EXISTS", "case"),
    ("CaseService/CreateCase", new(**case), "INVALID_ARGUMENT", "FIELD_REQUIRED", "case"),
    *(("CaseService/CreateCase", new(**{"case": "2026-0419", **case, field: None}),
       "INVALID_ARGUMENT", "FIELD_REQUIRED", field) for field in ["case_type", "org_unit", "custodian"]),
    # The current revision is checked before the other rules.
    ("CaseService/UpdateCase", new(case="2026-0418", reason="none", etag="7"),
     "ABORTED", "REVISION_MISMATCH", "etag"),
    ("RetentionService/CreateHold", new(reason="HOLD_REASON_LITIGATION", target={"case": "none"}),
     "NOT_FOUND", "NOT_FOUND", "target"),
    ("CustodyLogService/ListEntries", {"record": "org_unit/traffic"}, "INVALID_ARGUMENT", "INVALID_VALUE", "record"),
    ("EvidenceService/ListNotes", {"evidence": str(uuid.uuid4())}, "NOT_FOUND", "NOT_FOUND", "evidence"),
    ("EvidenceService/CheckRecording", {}, "INVALID_ARGUMENT", "FIELD_REQUIRED", "recording"),
    ("DirectoryService/IssueCertificate", {}, "INVALID_ARGUMENT", "FIELD_REQUIRED", "name"),
    *(("DirectoryService/UpdateOrgUnit", new(org_unit={"id": "traffic", "title": "x"}, update_mask=mask, etag=etag), *rest)
      for mask, etag, *rest in [
          ("title", "", "INVALID_ARGUMENT", "FIELD_REQUIRED", "etag"),
          ("title", "1", "ABORTED", "REVISION_MISMATCH", "etag"),
          ("title", "9", "ABORTED", "REVISION_MISMATCH", "etag"),
          ("name", "2", "INVALID_ARGUMENT", "INVALID_VALUE", "update_mask")]),
]:
    expect(lambda: call(method, request), *expected)

# A partial update keeps the other fields, and its retry returns the first result, also after later changes.
evidence = call("EvidenceService/ListEvidence", {}).evidence[0]
update = lambda etag, **fields: new(evidence=evidence.id, etag=etag, reason="typo", descriptor=fields, update_mask=",".join(fields))
request = update(evidence.metadata.revision.etag, location="North Gate")
first = call("EvidenceService/UpdateEvidence", request)
second = call("EvidenceService/UpdateEvidence", update(first.metadata.revision.etag, note="seen"))
assert (second.metadata.descriptor.location, second.metadata.descriptor.note) == ("North Gate", "seen")
assert call("EvidenceService/UpdateEvidence", request) == first

custos = lambda *arguments: subprocess.run(["custos", *arguments], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True).stdout
assert "North Gate" in custos("show", evidence.id) and "North Gate" in custos("ls", "-l")
assert '"reason":"LEGAL_HOLD_ACTIVE"' in custos("dispose", "propose", evidence.id, "--reason", "old", "--json")

uploads = messages("UploadService")
start = uploads.UploadStart(upload_key=bytes(32), descriptor=messages("EvidenceService").Descriptor(kind=1))
upload = channel.stream_stream(
    "/custos.v1.UploadService/UploadEvidence",
    request_serializer=lambda it: it.SerializeToString(),
    response_deserializer=uploads.UploadEvidenceResponse.FromString)
expect(lambda: list(upload(iter([uploads.UploadEvidenceRequest(start=start)]))),
       "INVALID_ARGUMENT", "FIELD_REQUIRED", "finish")

# At a normal exit, the finalizers of grpc can wait for threads that the interpreter has stopped.
os._exit(0)
