"""Usage: old_system_calls.py PROGRAM [ARGUMENT...]

Runs a program as systemd 239 of RHEL 8 runs a unit with `SystemCallErrorNumber=EPERM`: the system calls
that came after Linux 4.17 are on none of its lists, so they fail as if they were forbidden.
"""

import ctypes
import errno
import os
import platform
import struct
import sys

FIRST_UNKNOWN = {"x86_64": 333, "aarch64": 292}[platform.machine()]
CLONE3, FACCESSAT2 = 435, 439
LOAD, IF_EQUAL, IF_AT_LEAST, RETURN = 0x20, 0x15, 0x35, 0x06
FAIL, ALLOW = 0x50000, 0x7FFF0000
SET_SECCOMP, SET_NO_NEW_PRIVS, MODE_FILTER = 22, 38, 2
RULES = [
    (LOAD, 0, 0, 0),
    # The glibc of RHEL 8 does not use this call. A newer one starts no thread if it is forbidden.
    (IF_EQUAL, 0, 1, CLONE3),
    (RETURN, 0, 0, FAIL | errno.ENOSYS),
    (IF_AT_LEAST, 0, 1, FIRST_UNKNOWN),
    (RETURN, 0, 0, FAIL | errno.EPERM),
    (RETURN, 0, 0, ALLOW),
]

libc = ctypes.CDLL(None, use_errno=True)
code = ctypes.create_string_buffer(b"".join(struct.pack("HBBI", *rule) for rule in RULES))
assert libc.prctl(SET_NO_NEW_PRIVS, *map(ctypes.c_ulong, [1, 0, 0, 0])) == 0
assert libc.prctl(SET_SECCOMP, ctypes.c_ulong(MODE_FILTER), struct.pack("HP", len(RULES), ctypes.addressof(code))) == 0
assert (libc.syscall(FACCESSAT2, 0, b"/", os.F_OK, 0), ctypes.get_errno()) == (-1, errno.EPERM)
os.execvp(sys.argv[1], sys.argv[1:])
