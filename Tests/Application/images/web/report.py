"""The nightly job: it records the number of rows."""

import database

[count] = database.execute("INSERT INTO reports (rows) SELECT count(*) FROM rows RETURNING rows")
print(f"the shop has {count} rows")
