# SPDX-License-Identifier: Apache-2.0
"""`python bound_process.py PARENT PROGRAM ARGUMENT...` executes PROGRAM so that it receives SIGTERM when the parent thread exits.

This is a separate script because the child must call prctl itself, and running Python code between fork and exec can deadlock in a
multithreaded parent.
"""

import ctypes
import os
import signal
import sys

PR_SET_PDEATHSIG = 1

if __name__ == "__main__":
    if ctypes.CDLL(None, use_errno=True).prctl(PR_SET_PDEATHSIG, signal.SIGTERM) != 0:
        sys.exit(f"prctl: {os.strerror(ctypes.get_errno())}")
    # The parent may have exited before the prctl call.
    if os.getppid() == int(sys.argv[1]):
        os.execv(sys.argv[2], sys.argv[2:])
