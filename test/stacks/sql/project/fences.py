# Runs one fenced transaction for each line of JSON, and prints its outcome. Arguments: the dialect and the address.
import json, sqlite3, sys
from urllib.parse import urlparse

import psycopg, pymysql
from holdfast import fence_transaction

dialect, url = sys.argv[1:]


def connect(autocommit=False, mappings=False):
    if dialect == "sqlite":
        db = sqlite3.connect(url, isolation_level=None if autocommit else "DEFERRED")
        db.row_factory = sqlite3.Row if mappings else None
        return db
    if dialect == "postgresql":
        return psycopg.connect(url, autocommit=autocommit, row_factory=psycopg.rows.dict_row if mappings else None)
    rows = pymysql.cursors.DictCursor if mappings else pymysql.cursors.Cursor
    address = {"host": "127.0.0.1", "port": urlparse(url).port, "user": "root", "database": "shop"}
    return pymysql.connect(**address, autocommit=autocommit, cursorclass=rows, ssl_disabled=True)


def commit(resource, token, table="holdfast_fences", before=(), overtaken=False, **options):
    db = connect(**options)
    try:
        cursor = db.cursor()
        for statement in before:
            cursor.execute(statement)
        if overtaken:
            commit(resource, token)
        fence_transaction(cursor, dialect, resource, token, table)
        db.commit()
    finally:
        db.close()


for line in sys.stdin:
    try:
        commit(**json.loads(line))
        print("admitted", flush=True)
    except Exception as error:
        print(f"{type(error).__name__} {getattr(error, 'sqlstate', '')}: {error}".replace("\n", " "), flush=True)
