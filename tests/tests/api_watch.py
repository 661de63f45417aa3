# Continues the examples of `docs/reference/api.md`. Kills their consumer while evidence is uploaded and changed.

import inspect, random, subprocess, sys, threading
from concurrent.futures import ThreadPoolExecutor

KILLS = 100 if "CUSTOS_TEST_LONG" in os.environ else 10
seed = int(os.environ.get("CUSTOS_TEST_SEED", random.getrandbits(32)))
print(f"seed: CUSTOS_TEST_SEED={seed}")
random.seed(seed)

# The consumer stops before its nth SQL statement, so that the kill hits every part of a transaction.
CONSUMER = inspect.getsource(consume) + """
import grpc, itertools, sqlite3, sys, time
from google.protobuf.json_format import MessageToJson
from custos.v1 import evidence_service_pb2, evidence_service_pb2_grpc, types_pb2

def trace(statement, count=itertools.count()):
    if next(count) == int(sys.argv[1]):
        print(statement.split()[0], flush=True)
        sys.stdin.read()

def connect(file, connect=sqlite3.connect):
    db = connect(file)
    db.set_trace_callback(trace)
    return db

sqlite3.connect = connect
files = (open(name, "rb").read() for name in ["ca.pem", "dev-user.key.pem", "dev-user.pem"])
channel = grpc.secure_channel("127.0.0.1:7400", grpc.ssl_channel_credentials(*files))
consume(evidence_service_pb2_grpc.EvidenceServiceStub(channel), "copy.db")
"""

copy = lambda: dict(consume(evidence, "copy.db", until_current=True).execute("SELECT id, changes FROM evidence"))
expected, done, content = copy(), threading.Event(), b"clip"


def write():
    while not done.wait(0.15):
        start.upload_key = os.urandom(32)
        expected[upload().evidence] = 0
        noted = random.choice(list(expected))
        evidence.CreateNote(evidence_service_pb2.CreateNoteRequest(request_id=str(uuid.uuid4()), evidence=noted, text="x"))
        expected[noted] += 1


with ThreadPoolExecutor() as pool:
    writer, killed_before = pool.submit(write), []
    try:
        for _ in range(KILLS):
            applied = sqlite3.connect("copy.db").execute("SELECT sum(1 + changes) FROM evidence").fetchone()[0]
            behind = len(expected) + sum(expected.values()) - applied
            command = [sys.executable, "-c", CONSUMER, str(random.randrange(3, 25 + 2 * behind))]
            with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as consumer:
                killed_before.append(consumer.stdout.readline().strip())
                consumer.kill()
            assert killed_before[-1], "the consumer has failed"
    finally:
        done.set()
    writer.result()
assert copy() == expected, "a change was missed or applied twice"
print(f"{len(expected)} items; killed before", {it: killed_before.count(it) for it in killed_before})


def code_of(call):
    try:
        call()
    except grpc.RpcError as error:
        return error.code().name


watch = lambda position="": evidence.WatchEvidence(evidence_service_pb2.WatchEvidenceRequest(position=position))
for position in ["x", "-1", "1.e..0", "9" * 100_000]:
    assert code_of(lambda: next(watch(position))) == "INVALID_ARGUMENT", position
streams = [watch() for _ in range(17)]
assert {code_of(it.next) for it in streams} == {None, "RESOURCE_EXHAUSTED"}

search = lambda **fields: evidence.SearchEvidence(evidence_service_pb2.SearchEvidenceRequest(page_size=1, **fields))
token = search().next_page_token
second = search(page_token=token).results
start.upload_key = os.urandom(32)
upload()
assert search(page_token=token).results == second, "an upload does not shift pages"
for other in [{"oldest_first": True}, {"filter": {"held": True}}]:
    assert code_of(lambda: search(page_token=token, **other)) == "INVALID_ARGUMENT", other

# At a normal exit, the finalizers of grpc can wait for threads that the interpreter has stopped.
sys.stdout.flush()
os._exit(0)
