# Takes locks with examples/python/holdfast.py, and prints for how long each hold is certain. Usage: worker.py SOCKET SEED
import http.client, json, os, random, sys, time
from holdfast import Hold, HoldError, now

random.seed(sys.argv[2])


def note(kind, **fields):
    os.write(1, (json.dumps({"kind": kind, "at": time.monotonic() * 1000, **fields}) + "\n").encode())


while True:
    names = random.choice([["one"], ["other"], ["one", "other"]])
    try:
        with Hold(sys.argv[1], [{"lock": name} for name in names], ttl=random.choice([1000, 3000]), timeout=5000) as hold:
            try:
                for _ in range(random.choice([1] * 12 + [5, 5, 40])):
                    # The test's clock is read first, so a pause in between only shortens the claim.
                    until = time.monotonic()
                    until += hold.certain_until - now()
                    if not hold.is_certain():
                        break
                    note("certain", tokens=hold.tokens, until=until * 1000)
                    hold.lost.wait(0.03)
            finally:
                note("ended", tokens=hold.tokens)
    except (HoldError, OSError, http.client.HTTPException):
        time.sleep(0.1)
