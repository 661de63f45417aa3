"""Changes single bytes of the golden package. The Python verifier must detect each change."""

import pathlib
import random
import shutil
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "docs/verifiers"))
from verify import Invalid, verify

golden = pathlib.Path(shutil.copytree(ROOT / "crates/verify/tests/golden", "golden"))
keys = (golden / "keys").read_text()
verify(str(golden / "package"), keys, [(golden / "witness").read_text().strip()], str(golden / "authority.pem"))
verify(str(golden / "receipt"), keys)

files = sorted(it for it in (golden / "package").rglob("*") if it.is_file())
seed = random.randrange(2**32)
print("seed", seed)
random.seed(seed)
for _ in range(int(sys.argv[1])):
    path = random.choice(files)
    original = path.read_bytes()
    changed, at = bytearray(original), random.randrange(len(original))
    changed[at] ^= random.randrange(1, 256)
    path.write_bytes(changed)
    try:
        verify(str(golden / "package"), keys)
        sys.exit(f"byte {at} of {path} was changed unnoticed")
    except Invalid:
        path.write_bytes(original)
