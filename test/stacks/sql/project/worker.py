# Runs a recipe of the manual, which is in recipe.py of the working directory. Each line "ID CENTS" asks for one deposit,
# and gets its outcome. With the argument "unfenced", the fence does nothing.
import sys

import recipe

if "unfenced" in sys.argv:
    recipe.fence_transaction = lambda *_: None

print("ready", flush=True)
for line in sys.stdin:
    try:
        recipe.pay(*map(int, line.split()))
        print("done", flush=True)
    except Exception as error:
        print(f"{type(error).__name__}: {error}".replace("\n", " "), flush=True)
