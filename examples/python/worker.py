"""A worker that runs one job after another, each under the lock "report".

At SIGTERM it finishes its job, and then exits. deploy/sidecar runs it in containers.
"""

import os
import signal
import time
from http.client import HTTPException

from holdfast import Hold, HoldError

SOCKET = os.environ["HOLDFAST_SOCKET"]
JOB_SECONDS = int(os.environ.get("JOB_SECONDS", "5"))
is_stopping = False


def stop(*_: object) -> None:
    global is_stopping
    is_stopping = True


def run_job() -> None:
    # The timeout lets a worker that waits notice its stop.
    with Hold(SOCKET, [{"lock": "report"}], timeout=2000) as hold:
        if is_stopping:
            return
        token = hold.tokens["report"]
        for step in range(1, JOB_SECONDS + 1):
            if not hold.is_certain():
                break  # leaving the block then raises HoldError
            note = ", and stops after this job" if is_stopping else ""
            print(f"works on step {step} of {JOB_SECONDS} with token {token}{note}")
            time.sleep(1)  # your work, which sends the token with its writes
    print(f"has finished the job with token {token}")


signal.signal(signal.SIGTERM, stop)
signal.signal(signal.SIGINT, stop)
while not is_stopping:
    try:
        run_job()
    except (HoldError, OSError, HTTPException) as error:
        # The lock was busy or was lost, or the sidecar is restarting.
        print(f"has no hold: {error}")
        time.sleep(1)
print("has stopped")
